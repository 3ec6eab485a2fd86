using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Peers;

namespace Sampan.MultiRaft.Tests.Peers;

/// <summary>
/// Tests that a store that is neither a member nor in the settings learns only a reason and leaves no data on the disk
/// (I-39), and that this excludes no legitimate store.
/// </summary>
public sealed class UnknownPeerTests
{
    private static readonly GroupId _group = new(1);

    private readonly TestStore _one = new(1, incarnation: 100);
    private readonly TestStore _two = new(2, incarnation: 100);
    private readonly TestStore _four = new(4, incarnation: 100);

    [Fact]
    public void A_store_that_nobody_named_is_refused_and_not_recorded()
    {
        _one.Commit(_group, Bound(_one, _two));
        Assert.Contains("does not know store 4", _one.Ask(_four).Reason, StringComparison.Ordinal);
        Assert.Equal(0, _one.UnderWay);
        Assert.False(_one.Table.View.Accepts(_four.Id, out _));
        Assert.Equal(default, _one.Table.View.Introduce(_four.Id).RecordedReceiver);
    }

    [Fact]
    public void An_empty_founder_that_has_accepted_a_recovered_store_is_not_excluded_by_it()
    {
        var wiped = new TestStore(2, incarnation: 200, listed: 1) { MayBeReadmitted = true };
        wiped.Restart();
        _one.Recover(_group, generation: 1);
        Assert.True(wiped.Ask(_one).IsAccepted);

        wiped.Bootstrap(_group, Configuration.Of([new(new(1), _one.Id), new(new(2), wiped.Id)], []));
        wiped.Ask(_one);

        Assert.DoesNotContain("is excluded", wiped.Table.Explain());
    }

    [Fact]
    public void Strangers_without_number_leave_room_for_everybody()
    {
        _one.Commit(_group, Bound(_one, _two));
        for (var id = 10UL; id < 5_000; id++)
        {
            Assert.False(_one.Ask(new TestStore(id, incarnation: 100)).IsAccepted);
        }

        Assert.Equal(0, _one.UnderWay);
        Assert.True(_one.Meet(_two));
        // Only the last refused stores are remembered. An active one tries again.
        Assert.Equal(default, _one.Table.View.NewcomerAt(new StoreId(10)).Incarnation);
        Assert.NotEqual(default, _one.Table.View.NewcomerAt(new StoreId(4_999)).Incarnation);
        _one.Ask(_four);
        Assert.Equal(_four.Incarnation, _one.Table.View.NewcomerAt(_four.Id).Incarnation);
    }

    /// <summary>A refused store can be anything, so it must not learn anything useful.</summary>
    [Fact]
    public void A_refusal_tells_no_secret()
    {
        _one.Bootstrap(_group, Unbound(1, 2));
        Assert.True(_one.Meet(_two));
        _one.Commit(new GroupId(2), Bound(_one, new TestStore(3, incarnation: 0xABCDEF)));
        var facts = new TestStore(2, incarnation: 200).Table.View.Greet(_one.Id);
        Handshake[] strange =
        [
            facts, facts with { ClusterId = 77 }, facts with { Store = new StoreId(3) }, facts with { Store = _one.Id },
            facts with { Store = new StoreId(9) }, facts with { Protocol = 1 }, facts with { RecoveryGeneration = 1 },
        ];
        foreach (var other in strange)
        {
            var reply = new Reply();
            _one.Table.Decide(other, reply);
            Assert.False(reply.IsAccepted);
            Assert.DoesNotContain($"{_one.Incarnation}", reply.Reason, StringComparison.Ordinal);
            Assert.DoesNotContain($"{_two.Incarnation}", reply.Reason, StringComparison.Ordinal);
            Assert.DoesNotContain("abcdef", reply.Reason, StringComparison.OrdinalIgnoreCase);
            Assert.DoesNotContain($"{1:x16}", reply.Reason, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_handshake_says_that_the_true_receiver_is_known_and_not_who_it_is()
    {
        _one.Bootstrap(_group, Unbound(1, 2));
        Assert.Equal(0UL, _one.Table.View.Greet(_two.Id).Acquaintance);
        Assert.True(_one.Meet(_two));
        var greeting = _one.Table.View.Greet(_two.Id);
        Assert.Equal(default, greeting.RecordedReceiver);
        Assert.NotEqual(0UL, greeting.Acquaintance);
        Assert.True(MembershipProof.IsShown(greeting, _two.Incarnation));
        Assert.False(MembershipProof.IsShown(greeting, new Incarnation(200, 2)));
        // No other store and no other process run can use the same proof.
        Assert.False(MembershipProof.IsShown(greeting with { Store = _four.Id }, _two.Incarnation));
        Assert.False(MembershipProof.IsShown(greeting with { Incarnation = _four.Incarnation }, _two.Incarnation));
        Assert.False(MembershipProof.IsShown(greeting with { Boot = _four.Boot }, _two.Incarnation));
    }

    /// <summary>A member lags: its newest configuration contains none of the stores that now lead the group.</summary>
    [Fact]
    public void A_member_that_lags_accepts_a_store_that_knows_it()
    {
        _one.Commit(_group, Bound(_one, _two));
        _four.Commit(_group, Bound(_one, _four));
        Assert.True(_one.Meet(_four));
        Assert.True(_one.Table.View.Accepts(_four.Id, out var standing));
        Assert.True(standing.KnowsUs);
        Assert.DoesNotContain(_one.Durable, record => record.Peer == _four.Id);

        // After it has caught up, it records the store, like every store in a configuration.
        _one.Append(_group, Bound(_one, _four));
        _one.PersistAll();
        Assert.Contains(_one.Durable, record => record.Peer == _four.Id && record.Incarnation == _four.Incarnation);
    }

    /// <summary>C14: another store must tell a removed member about its removal.</summary>
    [Fact]
    public void A_member_that_was_removed_while_it_was_away_is_accepted()
    {
        _one.Commit(_group, Bound(_one, _two));
        Assert.True(_one.Meet(_two));
        var three = new TestStore(3, incarnation: 100);
        _one.Commit(_group, Bound(_one, three));
        _two.Commit(_group, Bound(_one, _two));
        _one.Restart();
        Assert.True(_one.Ask(_two).IsAccepted);
        three.Commit(_group, Bound(_one, three));
        Assert.False(three.Ask(_two).IsAccepted);
    }

    [Fact]
    public void A_store_without_a_replica_accepts_all_stores_and_records_those_that_a_configuration_names()
    {
        var joining = new TestStore(4, incarnation: 100, listed: [2]);
        var nine = new TestStore(9, incarnation: 100);
        Assert.True(joining.Ask(_one).IsAccepted);
        Assert.True(joining.Ask(nine).IsAccepted);
        Assert.Equal(0, joining.UnderWay);
        joining.Append(_group, Bound(_one, joining));
        Assert.Equal(1, joining.UnderWay);

        // Now something depends on the identity of other stores. The settings still name store 2.
        Assert.True(joining.Table.TryTakeDisconnection(out var disconnection));
        Assert.Equal(nine.Id, disconnection.Store);
        Assert.False(joining.Ask(nine).IsAccepted);
        Assert.True(joining.Ask(_two).IsAccepted);
        Assert.Equal(1, joining.UnderWay);
    }

    /// <summary>A leader can add a store that has only tried to connect to a follower.</summary>
    [Fact]
    public void A_store_that_tried_to_connect_is_known_to_the_other_members_too()
    {
        _one.Commit(_group, Bound(_one, _two));
        _two.Commit(_group, Bound(_one, _two));
        Assert.True(_one.Meet(_two));
        _one.Open(_two);
        var hello = _four.Table.View.Greet(_one.Id) with { Address = "four:1" };
        _one.Table.Decide(hello, new Reply());
        _one.Exchange(_two);

        var known = _two.Table.View.NewcomerAt(_four.Id);
        Assert.Equal((_four.Incarnation, "four:1"), (known.Incarnation, known.Address));
        Assert.Empty(_two.Table.View.Contacts);

        // It no longer runs, so it may have another data directory now.
        for (var i = 0; i < 20; i++)
        {
            _one.Table.Tick();
        }

        Assert.Empty(_one.Table.View.Contacts);
    }

    [Fact]
    public void The_address_that_a_store_reports_comes_before_that_of_its_configurations()
    {
        var own = new Member(new ReplicaId(1), _one.Id, _one.Incarnation, 1);
        var recorded = new Member(new ReplicaId(2), _two.Id, _two.Incarnation, 1) { Address = "old:1" };
        _one.Commit(_group, Configuration.Of([own, recorded], []));
        Assert.Equal(["old:1"], _one.Table.View.Addresses[_two.Id]);

        var reply = new Reply();
        _one.Table.Decide(_two.Table.View.Greet(_one.Id) with { Address = "new:1" }, reply);

        Assert.True(reply.IsAccepted);
        Assert.Equal(["new:1", "old:1"], _one.Table.View.Addresses[_two.Id]);
        _one.Table.Removed(_group);
        _one.Commit(new GroupId(2), Bound(_one));
        Assert.Empty(_one.Table.View.Addresses);
    }

    /// <summary>
    /// Before the bootstrap there is no configuration. Earlier connections count as soon as there is one.
    /// </summary>
    [Fact]
    public void Stores_that_met_before_their_bootstrap_are_recorded_with_it()
    {
        TestStore[] stores = [new(1, 100, 2, 3), new(2, 100, 1, 3), new(3, 100, 1, 2)];
        foreach (var store in stores)
        {
            Array.ForEach(stores, other => Assert.True(store == other || store.Ask(other).IsAccepted == true));
            Assert.Equal(0, store.UnderWay);
        }

        Array.ForEach(stores, store => store.Bootstrap(_group, Unbound(1, 2, 3)));
        Array.ForEach(stores, store => store.PersistAll());
        stores[0].Exchange(stores[1]);
        stores[0].Exchange(stores[2]);
        Assert.True(stores[0].Table.View.MayAct(_group));
        Assert.Equal(3, stores[0].Table.View.Recorded.Count);
    }

    /// <summary>
    /// Its stream would stay open without use, so it is closed (I-47). The store may connect again.
    /// </summary>
    [Fact]
    public void Who_is_named_no_more_is_let_go()
    {
        var three = new TestStore(3, incarnation: 100);
        _one.Commit(_group, Bound(_one, _two));
        _one.Append(_group, Bound(_one, _two, three));
        Assert.True(_one.Ask(three).IsAccepted);
        _one.Append(_group, Bound(_one, _two));
        Assert.True(_one.Table.TryTakeDisconnection(out var dismissal));
        Assert.Equal((three.Id, three.Boot), (dismissal.Store, dismissal.Boot));
        Assert.False(_one.Table.View.Accepts(three.Id, out _));

        // A stream that was accepted before but opens later is closed, too.
        _one.Table.Opened(new StoreConnection(three.Id, three.Boot, 1));
        Assert.True(_one.Table.TryTakeDisconnection(out _));
        Assert.False(_one.Table.TryTakeDisconnection(out _));
    }

    private static Configuration Unbound(params ulong[] stores) =>
        Configuration.Of(stores.Select(id => new Member(new ReplicaId(id), new StoreId(id))), []);

    private static Configuration Bound(params TestStore[] stores) => Configuration.Of(
        stores.Select(store => new Member(
            new ReplicaId(store.Id.Value), store.Id, store.Incarnation, Member.DefaultPriority)),
        []);
}
