using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Peers;

namespace Sampan.MultiRaft.Tests.Peers;

/// <summary>A store stops if it has lost its disk or is a second process, and no other store does.</summary>
public sealed class ImpostorTests
{
    private static readonly GroupId _group = new(1);
    private static readonly TestStore _lost = new(1, incarnation: 50);

    private readonly TestStore _here = new(1, incarnation: 100);
    private readonly TestStore _peer = new(2, incarnation: 100);

    [Fact]
    public void A_readmitted_store_is_not_stopped_by_a_member_that_was_removed_before()
    {
        _peer.Commit(_group, Bound(_lost, _peer));
        _here.Bootstrap(_group, Bound(_here));
        _here.Table.Removed(_group);
        _here.Commit(_group, Bound(_here), replica: 7);

        Assert.False(_here.Ask(_peer).IsAccepted);
        Assert.Null(_here.Table.View.Fenced);
    }

    [Fact]
    public void A_store_with_a_group_of_its_own_waits_for_its_readmission_to_another_one()
    {
        _peer.Commit(_group, Bound(_lost, _peer));
        _here.Bootstrap(new GroupId(9), Bound(_here));

        _here.Ask(_peer);
        Assert.Null(_here.Table.View.Fenced);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_founder_that_is_not_active_keeps_waiting(bool isServer)
    {
        _here.MemberList = isServer ? _group : null;
        _here.Restart();
        _peer.Commit(_group, Bound(_lost, _peer));
        _here.Bootstrap(_group, Configuration.Of([new(new(1), _here.Id), new(new(2), _peer.Id)], []));

        _here.Ask(_peer);
        Assert.Equal((false, true), (_here.Table.View.IsImpostor, _here.Table.View.IsWaiting(_group)));
    }

    /// <summary>All founders have lost their disks, or were restored again, but an added member has not.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_active_member_of_several_stops_for_a_member_of_its_earlier_history(bool isRestored)
    {
        var third = new TestStore(3, incarnation: 100);
        _here.MemberList = _group;
        _here.Restart();
        if (!isRestored)
        {
            _here.Bootstrap(_group, Bound(_here, third));
        }

        _here.Commit(_group, Bound(_here, third));
        _peer.Commit(_group, Bound(_lost, _peer));

        _here.Ask(_peer);
        Assert.True(_here.Table.View.IsImpostor);
    }

    [Fact]
    public void A_hello_for_the_former_member_at_this_address_stops_no_member_with_peers()
    {
        var (former, third) = (new TestStore(4, incarnation: 100), new TestStore(3, incarnation: 100));
        _here.MemberList = _group;
        _here.Restart();
        _here.Bootstrap(_group, Bound(_here, third));
        _peer.Commit(_group, Bound(former, _peer));

        _here.Table.Decide(_peer.Table.View.Greet(former.Id), new Reply());
        Assert.Null(_here.Table.View.Fenced);
    }

    /// <summary>The peer runs an earlier release, or dials the member that is to replace the founder.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_only_founder_of_a_server_stops_for_any_peer_with_data(bool hasData)
    {
        _here.MemberList = _group;
        _here.Restart();
        _here.Bootstrap(_group, Bound(_here));
        if (hasData)
        {
            _peer.Commit(_group, Bound(_peer));
        }

        _here.Ask(_peer);
        Assert.Equal(hasData, _here.Table.View.IsImpostor);
    }

    [Fact]
    public void A_second_process_is_told_to_stop_only_after_the_first_one_has_kept_answering()
    {
        var copy = ConnectAndCopy();
        var reply = _here.Ask(copy);
        for (var tick = 0; tick <= PeerRules.ProcessTicks; tick++)
        {
            Assert.Null(reply.IsAccepted);
            _peer.Table.Tick();
            _peer.Deliver(_here);
            _here.Table.Tick();
        }

        Assert.False(reply.IsAccepted);
        var shown = Assert.IsType<Handshake>(reply.Shown);
        _peer.Table.Decide(shown, new Reply());
        copy.Table.Decide(shown, new Reply());
        Assert.Equal((false, true), (_peer.Table.View.IsImpostor, copy.Table.View.IsImpostor));
    }

    [Fact]
    public void A_restarted_store_is_accepted_although_the_last_messages_of_its_former_process_arrive()
    {
        var reply = _here.Ask(ConnectAndCopy());
        for (var message = 0; message < 20; message++)
        {
            _peer.Table.Tick();
            _peer.Deliver(_here);
        }

        for (var tick = 0; tick <= PeerRules.ProcessTicks; tick++)
        {
            Assert.Null(reply.IsAccepted);
            _here.Table.Tick();
        }

        Assert.True(reply.IsAccepted);
        Assert.True(_here.Table.TryTakeDisconnection(out var closed));
        Assert.Equal(_peer.Boot, closed.Boot);
    }

    [Fact]
    public void A_restarted_store_is_accepted_as_soon_as_its_former_connection_is_closed()
    {
        var reply = _here.Ask(ConnectAndCopy());
        _here.Table.Lost(new StoreConnection(_peer.Id, _peer.Boot, Number: 1));

        Assert.True(reply.IsAccepted);
    }

    private static Configuration Bound(params TestStore[] stores) => Configuration.Of(
        stores.Select(store => new Member(new(store.Id.Value), store.Id, store.Incarnation, Member.DefaultPriority)),
        []);

    // Connects both stores, and returns another process with the directory of the peer.
    private TestStore ConnectAndCopy()
    {
        var copy = new TestStore(2, incarnation: 100);
        copy.Restart();
        foreach (var store in new[] { _here, _peer, copy })
        {
            store.Commit(_group, Bound(_here, _peer));
        }

        Assert.True(_here.Meet(_peer));
        _here.Open(_peer);
        return copy;
    }
}
