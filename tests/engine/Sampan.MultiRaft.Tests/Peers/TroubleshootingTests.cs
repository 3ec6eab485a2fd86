using Sampan.Model;
using Sampan.TestSupport;

namespace Sampan.MultiRaft.Tests.Peers;

/// <summary>
/// Tests that docs/operate/troubleshooting.md explains refusals that servers of one release cannot cause.
/// </summary>
public sealed class TroubleshootingTests
{
    private readonly TestStore _one = new(1, incarnation: 100);
    private readonly TestStore _two = new(2, incarnation: 100);

    public TroubleshootingTests()
    {
        var stores = (TestStore[])[_one, _two];
        _one.Commit(new GroupId(1), Configuration.Of(
            stores.Select(store => new Member(
                new ReplicaId(store.Id.Value), store.Id, store.Incarnation, Member.DefaultPriority)),
            []));
    }

    [Fact]
    public void An_outdated_release_is_refused_until_it_is_upgraded()
    {
        var other = _two.Table.View.Greet(_one.Id);
        var reply = new Reply();
        _one.Table.Decide(other with { Protocol = 1, ProtocolMin = 1 }, reply);
        TroubleshootingPage.Explains("uses version", "upgrade all members to version 0.4 first", reply.Reason);
        Assert.True(_one.Meet(_two));
    }

    [Fact]
    public void An_unknown_store_is_refused_until_its_address_or_data_directory_is_correct()
    {
        var reply = _one.Ask(new TestStore(4, incarnation: 100));
        TroubleshootingPage.Explains("does not know store", "correct its address or data directory", reply.Reason);
        Assert.True(_one.Meet(_two));
    }
}
