using Sampan.Model;
using Sampan.MultiRaft.Groups;
using Sampan.MultiRaft.Peers;

namespace Sampan.MultiRaft.Tests;

/// <summary>Purpose: a leader completes a stored configuration that has no addresses.</summary>
public sealed class MemberUpdatesTests
{
    [Fact]
    public void A_leader_adds_the_addresses_that_the_stores_report()
    {
        Member[] members =
        [
            .. new ulong[] { 1, 2 }.Select(id => new Member(
                new ReplicaId(id), new StoreId(id), new Incarnation(id, id), Member.DefaultPriority)),
        ];
        RecordedStore[] known =
        [
            .. members.Select(member => new RecordedStore(member.Store, member.Incarnation) { Address = "host:1" }),
        ];
        Assert.False(MemberUpdates.IsComplete(Configuration.Of(members, []), known, out var updates));
        Assert.Equal(["host:1", "host:1"], updates[0].Select(update => update.Member.Address));
    }
}
