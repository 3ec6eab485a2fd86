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
    public void A_server_with_the_certificate_of_another_host_cannot_become_an_added_member()
    {
        var (one, added) = (new TestStore(1, incarnation: 100), new TestStore(3, incarnation: 100));
        one.Bootstrap(new GroupId(1), Configuration.Of([new(new(1), one.Id), new(new(3), added.Id)], []));
        var stranger = new TestStore(3, incarnation: 666).Table.View.Greet(one.Id);
        var reply = new Reply();
        one.Table.Decide(stranger with { HasForeignCertificate = true }, reply);
        TroubleshootingPage.Explains("is not valid for the host that", "correct its certificate", reply.Reason);
        Assert.Equal(0, one.UnderWay);
        Assert.True(one.Meet(added));
    }

    [Fact]
    public void A_member_that_has_moved_is_accepted_with_the_certificate_of_its_new_host()
    {
        var reply = new Reply();
        _one.Table.Decide(_two.Table.View.Greet(_one.Id) with { HasForeignCertificate = true }, reply);
        _one.PersistAll();
        Assert.True(reply.IsAccepted);
    }

    [Fact]
    public void An_unknown_store_is_refused_until_its_address_or_data_directory_is_correct()
    {
        var reply = _one.Ask(new TestStore(4, incarnation: 100));
        TroubleshootingPage.Explains("does not know store", "correct its address or data directory", reply.Reason);
        Assert.True(_one.Meet(_two));
    }
}
