using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Peers;
using Sampan.TestSupport;

namespace Sampan.MultiRaft.Tests.Peers;

/// <summary>
/// Tests that an excluded store never comes back, that an empty store may join the recovered one, and that two
/// recoveries never become one cluster (I-36).
/// </summary>
/// <remarks>
/// Stores 1 to 3 have a group. Store 1 was recovered if a test does this. Store 4 has an empty directory.
/// </remarks>
public sealed class RecoveryStateTests
{
    private static readonly GroupId _group = new(1);

    private readonly TestStore _one = new(1, incarnation: 100, 1, 2, 3, 4, 5);
    private readonly TestStore _two = new(2, incarnation: 100, 1, 2, 3, 4, 5);
    private readonly TestStore _three = new(3, incarnation: 100, 1, 2, 3, 4, 5);
    private readonly TestStore _four = new(4, incarnation: 100, 1, 2, 3, 4, 5);

    /// <summary>All members of the group were connected, and the group has had a leader.</summary>
    public RecoveryStateTests()
    {
        foreach (var store in (TestStore[])[_one, _two, _three])
        {
            store.Commit(_group, Bound(_one, _two, _three));
        }

        Assert.True(_one.Meet(_two) && _one.Meet(_three) && _two.Meet(_three));
    }

    [Fact]
    public void Members_of_the_majority_that_was_given_up_are_refused_on_either_side()
    {
        _one.Recover(_group, generation: 1);
        Assert.Equal(1UL, _one.Table.Introduce(_two.Id).RecoveryGeneration);
        Assert.Contains(
            "store 2 has recovery generation 0, store 1 has 1", _one.Ask(_two).Reason, StringComparison.Ordinal);
        TroubleshootingPage.Explains(
            "belongs to the majority that", "see [The majority is lost for good]", _one.Ask(_two).Reason);
        Assert.Contains(
            "store 1 has recovery generation 1, store 2 only 0", _two.Ask(_one).Reason, StringComparison.Ordinal);
        Assert.Equal(0, _one.UnderWay + _two.UnderWay);
        Assert.True(_one.Table.View.MayAct(_group));
    }

    [Fact]
    public void A_store_that_hears_of_the_recovery_takes_no_part_as_long_as_it_runs()
    {
        _one.Recover(_group, generation: 1);
        Assert.True(_two.Table.View.MayAct(_group));
        _two.Ask(_one);
        Assert.False(_two.Table.View.MayAct(_group));
        Assert.False(_two.Table.View.MayCreate);
        Assert.StartsWith("store 2 is excluded from the cluster: ", _two.Table.Explain(), StringComparison.Ordinal);
        Assert.Equal(_two.Table.Explain(), _two.Table.View.Fenced);

        // The recovery may have been a mistake, which ends when the recovered store is stopped.
        _two.Restart();
        Assert.True(_two.Table.View.MayAct(_group));
        Assert.Null(_two.Table.View.Fenced);
    }

    /// <summary>Otherwise, the empty store would join the excluded side.</summary>
    [Fact]
    public void Nobody_joins_a_store_that_was_given_up()
    {
        _one.Recover(_group, generation: 1);
        _two.Ask(_one);
        Assert.Equal(_two.Table.View.Fenced, _two.Ask(_four).Reason);
        _four.Ask(_two);
        _four.PersistAll();
        Assert.True(_one.Meet(_four));
        Assert.Equal(1UL, _four.Table.Introduce(_one.Id).RecoveryGeneration);
    }

    [Fact]
    public void A_configuration_that_is_not_committed_speaks_too()
    {
        _one.Table.Found(recoveryGeneration: 7);
        Assert.Equal(7UL, _one.Table.Introduce(_two.Id).RecoveryGeneration);
        Assert.Contains("store 1 has 7", _one.Ask(_two).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_store_that_holds_nothing_joins_for_good()
    {
        _one.Recover(_group, generation: 1);
        Assert.False(_four.Table.View.MayCreate);
        Assert.True(_one.Meet(_four));
        Assert.True(_four.Table.View.MayCreate);
        var record = Assert.Single(_four.Durable, kept => kept.Kind == StoreRecordKind.RecoveryGeneration);
        Assert.Equal((1UL, _one.Incarnation), (record.RecoveryGeneration, record.Incarnation));
        Assert.Contains("it belongs to the majority", _four.Ask(_two).Reason, StringComparison.Ordinal);

        // It now has a replica, but may not have received its configuration yet.
        _four.Restart();
        _four.Table.Found(recoveryGeneration: 0);
        Assert.True(_one.Meet(_four));
        Assert.Contains("it belongs to the majority", _four.Ask(_two).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Who_holds_nothing_goes_with_a_later_recovery_but_not_back()
    {
        _one.Recover(_group, generation: 1);
        Assert.True(_one.Meet(_four));
        _one.Recover(_group, generation: 2);
        _four.Restart();
        Assert.Contains("it belongs to the majority", _four.Ask(_two).Reason, StringComparison.Ordinal);
        Assert.True(_one.Meet(_four));
        Assert.Equal(2UL, _four.Table.Introduce(_one.Id).RecoveryGeneration);
    }

    /// <summary>A record that was not durable when the process ended is written again.</summary>
    [Fact]
    public void Joining_is_repeated_after_a_crash()
    {
        _one.Recover(_group, generation: 1);
        _four.Ask(_one);
        _four.PersistAll();
        var stream = new StoreConnection(_one.Id, _one.Boot, Number: 1);
        _four.Table.Introduced(stream, _one.Table.Introduce(_four.Id));
        Assert.Equal(1, _four.UnderWay);
        Assert.True(_four.Table.View.MayCreate);
        _four.Restart();
        Assert.False(_four.Table.View.MayCreate);
        Assert.True(_one.Meet(_four));
        Assert.Contains(_four.Durable, kept => kept.Kind == StoreRecordKind.RecoveryGeneration);
    }

    [Fact]
    public void Two_that_hold_nothing_learn_from_each_other_what_the_first_one_joined()
    {
        var five = new TestStore(5, incarnation: 100, 1, 2, 3, 4, 5);
        Assert.True(_four.Meet(five));
        Assert.False(_four.Table.View.MayCreate || five.Table.View.MayCreate);
        _one.Recover(_group, generation: 1);
        Assert.True(_one.Meet(_four));
        _four.Exchange(five);
        Assert.True(five.Table.View.MayCreate);
        Assert.True(_one.Meet(five));
    }

    [Fact]
    public void Two_that_met_before_they_joined_different_sides_part()
    {
        var five = new TestStore(5, incarnation: 100, 1, 2, 3, 4, 5);
        Assert.True(_four.Meet(five));
        Assert.True(_two.Meet(five));
        _one.Recover(_group, generation: 1);
        Assert.True(_one.Meet(_four));
        _four.Exchange(five);
        Assert.Contains("store 5 is excluded from the cluster", five.Table.View.Fenced, StringComparison.Ordinal);
        Assert.Null(_four.Table.View.Fenced);
        Assert.False(five.Table.View.MayTalk(new Member(new ReplicaId(4), _four.Id, _four.Incarnation, 1)));
    }

    [Fact]
    public void Two_recoveries_are_two_clusters()
    {
        _one.Recover(_group, generation: 1);
        _two.Recover(_group, generation: 1);
        foreach (var refused in (Reply[])[_one.Ask(_two), _two.Ask(_one)])
        {
            Assert.Contains("from different runs of `recover`", refused.Reason, StringComparison.Ordinal);
        }

        Assert.Null(_one.Table.View.Fenced);
        Assert.Null(_two.Table.View.Fenced);
    }

    /// <summary>The record of an excluded store no longer protects anything, because the store returns empty.</summary>
    [Fact]
    public void A_store_that_was_given_up_may_come_back_with_an_empty_directory()
    {
        _one.Recover(_group, generation: 1);
        _one.Commit(_group, new Configuration(
            [new ReplicaId(1)],
            [],
            [new ReplicaId(20)],
            [],
            autoLeave: false,
            [
                new Member(new ReplicaId(1), _one.Id, _one.Incarnation, Member.DefaultPriority),
                new Member(new ReplicaId(20), _two.Id),
            ],
            recoveryGeneration: 1));
        Assert.DoesNotContain(_one.Table.View.Recorded, known => known.Store == _two.Id);
        var emptied = new TestStore(2, incarnation: 200, 1, 2, 3, 4, 5);
        Assert.True(_one.Meet(emptied));
        Assert.Contains(new RecordedStore(_two.Id, emptied.Incarnation), _one.Table.View.Recorded);
    }

    /// <summary>
    /// Four empty directories are bootstrapped with the initial settings. These would be enough to activate each other.
    /// </summary>
    [Fact]
    public void A_new_beginning_beside_the_recovered_store_ends_when_they_meet()
    {
        _one.Recover(_group, generation: 1);
        var anew = Enumerable.Range(2, 4)
            .Select(id => new TestStore((ulong)id, incarnation: 200, 1, 2, 3, 4, 5)).ToArray();
        var initial = Configuration.Of(
            Enumerable.Range(1, 5).Select(id => new Member(new ReplicaId((ulong)id), new StoreId((ulong)id))), []);
        foreach (var store in anew)
        {
            store.Bootstrap(_group, initial);
            Assert.Contains("it belongs to the majority", _one.Ask(store).Reason, StringComparison.Ordinal);
            store.Ask(_one);
            Assert.False(store.Table.View.MayAct(_group));
        }
    }

    [Theory]
    [InlineData(true, "readmit store")]
    [InlineData(false, "empty its data directory")]
    public void A_group_from_before_a_recovery_waits_only_if_a_readmission_can_replace_it(bool waits, string remedy)
    {
        var wiped = new TestStore(2, incarnation: 200, 1, 2, 3) { MayBeReadmitted = waits };
        wiped.Restart();
        _one.Recover(_group, generation: 1);
        Assert.True(_one.Meet(wiped));

        wiped.Bootstrap(_group, Configuration.Of([new(new(1), _one.Id), new(new(2), wiped.Id)], []));

        Assert.Equal(waits, wiped.Table.View.IsWaiting(_group));
        Assert.Contains(remedy, wiped.Table.View.FencedOf(_group));
    }

    /// <summary>
    /// Two empty stores connect to the recovered store first, and only then bootstrap the group again with the initial
    /// settings. All stores know and record each other, so the two would be a second majority.
    /// </summary>
    [Fact]
    public void A_group_that_is_begun_anew_after_joining_a_recovery_takes_no_part()
    {
        _one.Recover(_group, generation: 1);
        TestStore[] anew = [new(2, incarnation: 200, 1, 2, 3, 4, 5), new(3, incarnation: 200, 1, 2, 3, 4, 5)];
        Assert.True(_one.Meet(anew[0]) && _one.Meet(anew[1]) && anew[0].Meet(anew[1]));
        var initial = Configuration.Of(
            Enumerable.Range(1, 3).Select(id => new Member(new ReplicaId((ulong)id), new StoreId((ulong)id))), []);
        foreach (var store in anew)
        {
            store.Bootstrap(_group, initial);
        }

        foreach (var _ in (int[])[1, 2])
        {
            _one.Exchange(anew[0]);
            _one.Exchange(anew[1]);
            anew[0].Exchange(anew[1]);
            Assert.All(anew, store => Assert.False(store.Table.View.MayAct(_group)));
            Assert.Contains(
                "recovery generation 0, but the store has 1",
                anew[0].Table.View.FencedOf(_group),
                StringComparison.Ordinal);
            Assert.Equal(anew[0].Table.View.FencedOf(_group), anew[0].Table.Explain());
            TroubleshootingPage.Explains(
                "recovery generation 0", "The majority is lost for good", anew[0].Table.Explain() ?? string.Empty);
            Array.ForEach(anew, store => store.Restart());
            Assert.True(_one.Meet(anew[0]) && _one.Meet(anew[1]) && anew[0].Meet(anew[1]));
        }

        // Other groups are not affected.
        Assert.True(anew[0].Table.View.MayAct(new GroupId(2)));
        Assert.Null(anew[0].Table.View.Fenced);
        anew[0].Table.Removed(_group);
        Assert.Null(anew[0].Table.View.FencedOf(_group));
    }

    /// <summary>
    /// The store was accepted because it was empty, and bootstraps the group before it receives more information. The
    /// store that stops accepting it must send the reason.
    /// </summary>
    [Fact]
    public void A_group_that_is_begun_between_a_handshake_and_the_first_facts_takes_no_part()
    {
        _one.Recover(_group, generation: 1);
        var anew = new TestStore(2, incarnation: 200, 1, 2, 3, 4, 5);
        _one.Ask(anew);
        anew.Ask(_one);
        _one.PersistAll();
        anew.PersistAll();
        anew.Bootstrap(_group, Bound(_one, anew));

        // Information that was sent before the other side had accepted may be lost, so it is sent again.
        while (_one.Table.TryTakeHelloUpdate(out var _))
        {
        }

        anew.Deliver(_one);
        _one.Deliver(anew);
        Assert.StartsWith("store 2 is excluded from the cluster: ", anew.Table.View.Fenced, StringComparison.Ordinal);

        // There is no answer to this.
        anew.Deliver(_one);
        Assert.False(_one.Table.TryTakeHelloUpdate(out _));
        Assert.Null(_one.Table.View.Fenced);
    }

    private static Configuration Bound(params TestStore[] stores) => Configuration.Of(
        stores.Select(store => new Member(
            new ReplicaId(store.Id.Value), store.Id, store.Incarnation, Member.DefaultPriority)),
        []);
}
