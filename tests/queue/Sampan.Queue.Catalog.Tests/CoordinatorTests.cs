using System.Text;
using System.Text.Json;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using static Sampan.Queue.Catalog.Tests.TestCatalog;

namespace Sampan.Queue.Catalog.Tests;

public sealed class CoordinatorTests
{
    private readonly TestCatalog _catalog = new();

    [Fact]
    public void A_member_learns_its_partitions_only_after_the_catalog_has_stored_them()
    {
        var joined = _catalog.AnswerTo(_catalog.Join(NewConsumer()));
        Assert.Equal((1, joined.MemberId, "range"), (joined.Generation, joined.Leader, joined.Protocol));

        var sync = _catalog.Sync(joined);
        Assert.True(_catalog.IsWaiting(sync));
        _catalog.Save();

        Assert.Equal(joined.MemberId, Encoding.UTF8.GetString(_catalog.AnswerTo(sync).Assignment.Span));
        Assert.Equal(GroupPhase.Stable, _catalog.Coordinator.GetPhase(Group));
    }

    [Theory]
    [InlineData(3_000, 3_000)]
    [InlineData(RebalanceMs, RebalanceMs - 2_000)]
    public void Only_the_first_rebalance_waits_for_further_consumers(int delayMs, int waitMs)
    {
        _catalog.InitialDelay = TimeSpan.FromMilliseconds(delayMs);
        var first = _catalog.Join(NewConsumer());
        _catalog.Advance(2_000);
        var second = _catalog.Join(NewConsumer());
        _catalog.Advance(waitMs - 1);
        Assert.True(_catalog.IsWaiting(first));

        _catalog.Advance(1);
        Assert.Equal((1, 2), (_catalog.AnswerTo(first).Generation, _catalog.AnswerTo(first).Members.Count));

        var third = _catalog.Join(NewConsumer());
        _catalog.Join(NewConsumer(_catalog.AnswerTo(first).MemberId));
        _catalog.Join(NewConsumer(_catalog.AnswerTo(second).MemberId));
        Assert.Equal(2, _catalog.AnswerTo(third).Generation);
    }

    [Fact]
    public void A_new_member_waits_until_the_others_have_committed_and_joined_again()
    {
        var (first, second) = _catalog.StartTwo();
        var third = _catalog.Join(NewConsumer());

        Assert.Equal(ConsumerError.RebalanceInProgress, _catalog.Heartbeat(first));
        Assert.Equal(ConsumerError.None, _catalog.Coordinator.CheckCommit(ClaimOf(first), _catalog.Now));
        var again = _catalog.Join(NewConsumer(first.MemberId));
        Assert.True(_catalog.IsWaiting(third));
        _catalog.Join(NewConsumer(second.MemberId));

        Assert.Equal(3, _catalog.AnswerTo(again).Members.Count);
        Assert.Empty(_catalog.AnswerTo(third).Members);
        Assert.Equal(first.Generation + 1, _catalog.AnswerTo(third).Generation);
        Assert.Equal(ConsumerError.IllegalGeneration, _catalog.Coordinator.CheckCommit(ClaimOf(first), _catalog.Now));
        Assert.Equal(
            ConsumerError.RebalanceInProgress,
            _catalog.Coordinator.CheckCommit(ClaimOf(_catalog.AnswerTo(third)), _catalog.Now));
    }

    [Fact]
    public void Each_rebalance_and_each_expulsion_has_an_event_with_its_reason()
    {
        var (first, second) = _catalog.StartTwo();
        var events = _catalog.Coordinator.Output.Events;
        events.Clear();

        var join = _catalog.Join(NewConsumer(first.MemberId, topic: "returns"));
        while (_catalog.IsWaiting(join))
        {
            _catalog.Heartbeat(second);
            _catalog.Advance(1000);
        }

        _catalog.Sync(_catalog.AnswerTo(join));
        _catalog.Save();
        _catalog.Join(NewConsumer(first.MemberId, topic: "returns"));
        _catalog.Leave(ClaimOf(first));

        Assert.Equal(
            [
                "RebalanceBegan app-0-1: changed its subscription",
                "Expelled app-0-2: delayed a rebalance for 60000 ms (max.poll.interval.ms)",
                "RebalanceEnded : generation 3, members: 1",
                "RebalanceBegan app-0-1: asked for a new assignment",
                "RebalanceBegan app-0-1: left",
            ],
            events.Select(one => $"{one.Kind} {one.Consumer?.Id}: {one.Detail}"));
    }

    [Fact]
    public void A_silent_member_is_removed_after_its_session_timeout()
    {
        var (first, second) = _catalog.StartTwo();
        _catalog.Advance(SessionMs - 1);
        Assert.Equal(ConsumerError.None, _catalog.Heartbeat(second));

        _catalog.Advance(1);

        Assert.Equal(ConsumerError.UnknownMemberId, _catalog.Heartbeat(first));
        Assert.Equal(ConsumerError.RebalanceInProgress, _catalog.Heartbeat(second));
        Assert.Equal(second.MemberId, _catalog.AnswerTo(_catalog.Join(NewConsumer(second.MemberId))).Leader);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_that_only_sends_heartbeats_delays_a_rebalance_until_its_timeout(bool joins)
    {
        var (first, second) = _catalog.StartTwo();
        var waiting = _catalog.Join(NewConsumer(second.MemberId, topic: "other"));
        if (joins)
        {
            first = _catalog.AnswerTo(_catalog.Join(NewConsumer(first.MemberId)));
            waiting = _catalog.Sync(_catalog.AnswerTo(waiting));
        }

        for (var elapsedMs = 0; elapsedMs < RebalanceMs; elapsedMs += SessionMs / 2)
        {
            Assert.True(_catalog.IsWaiting(waiting));
            _catalog.Heartbeat(first);
            _catalog.Advance(SessionMs / 2);
        }

        Assert.Equal(joins ? ConsumerError.RebalanceInProgress : ConsumerError.None, _catalog.AnswerTo(waiting).Error);
        Assert.Equal(ConsumerError.UnknownMemberId, _catalog.Heartbeat(first));
    }

    [Fact]
    public void After_a_change_of_leaders_members_continue_with_their_whole_session_timeout()
    {
        var (first, second) = _catalog.StartTwo();
        _catalog.Advance(SessionMs - 1);

        _catalog.ChangeLeader();
        _catalog.Advance(SessionMs - 1);

        Assert.Equal(ConsumerError.None, _catalog.Heartbeat(first));
        var synced = _catalog.AnswerTo(_catalog.Sync(second));
        Assert.Equal(second.MemberId, Encoding.UTF8.GetString(synced.Assignment.Span));
    }

    [Fact]
    public void A_save_that_a_rebalance_has_overtaken_gives_no_member_its_partitions()
    {
        var first = _catalog.AnswerTo(_catalog.Join(NewConsumer()));
        var earlier = _catalog.Sync(first);
        var overtaken = Assert.Single(_catalog.Coordinator.Output.Saves);
        _catalog.Join(NewConsumer());
        var later = _catalog.Sync(_catalog.AnswerTo(_catalog.Join(NewConsumer(first.MemberId))));

        _catalog.Coordinator.Saved(overtaken, _catalog.Now);

        Assert.Equal(ConsumerError.RebalanceInProgress, _catalog.AnswerTo(earlier).Error);
        Assert.True(_catalog.IsWaiting(later));
        Assert.False(_catalog.Coordinator.IsLatest(overtaken));
        _catalog.Save();
        Assert.False(_catalog.Apply(overtaken));
        Assert.Equal(2, _catalog.State.Consumers.Groups[Group].Membership.Members.Length);
    }

    [Fact]
    public void A_retried_join_causes_no_rebalance_but_a_join_of_the_member_that_assigns_does()
    {
        var (first, second) = _catalog.StartTwo();

        Assert.Equal(second.Generation, _catalog.AnswerTo(_catalog.Join(NewConsumer(second.MemberId))).Generation);
        Assert.Equal(ConsumerError.None, _catalog.Heartbeat(first));
        _catalog.Join(NewConsumer(first.MemberId));
        Assert.Equal(ConsumerError.RebalanceInProgress, _catalog.Heartbeat(second));
    }

    [Fact]
    public void An_offered_ID_is_valid_for_one_session_timeout()
    {
        var unused = _catalog.AnswerTo(_catalog.Join(NewConsumer(), getsIdFirst: true));
        var used = _catalog.AnswerTo(_catalog.Join(NewConsumer(), getsIdFirst: true));
        Assert.Equal(ConsumerError.MemberIdRequired, used.Error);
        Assert.Single(_catalog.AnswerTo(_catalog.Join(NewConsumer(used.MemberId))).Members);

        _catalog.Advance(SessionMs);

        var late = _catalog.AnswerTo(_catalog.Join(NewConsumer(unused.MemberId)));
        Assert.Equal(ConsumerError.UnknownMemberId, late.Error);
    }

    [Fact]
    public void A_restarted_static_member_keeps_its_partitions_and_fences_the_former_process()
    {
        var (first, second) = _catalog.StartTwo(firstInstance: "pod-0");

        var join = _catalog.Join(
            NewConsumer(instance: "pod-0") with { Protocols = [new("range", [.. Subscription("orders"), 9])] });
        Assert.True(_catalog.IsWaiting(join));
        _catalog.Save();

        var restarted = _catalog.AnswerTo(join);
        Assert.Equal((restarted.MemberId, first.MemberId), (restarted.Leader, restarted.FormerLeader));
        Assert.Equal(ConsumerError.FencedInstanceId, _catalog.Heartbeat(first, "pod-0"));
        _catalog.ChangeLeader();
        Assert.Equal(ConsumerError.None, _catalog.Heartbeat(second));
        var synced = _catalog.AnswerTo(_catalog.Sync(restarted));
        Assert.Equal(first.MemberId, Encoding.UTF8.GetString(synced.Assignment.Span));
    }

    [Fact]
    public void A_static_member_whose_ID_was_never_stored_joins_again_instead_of_being_fenced()
    {
        var (_, second) = _catalog.StartTwo(firstInstance: "pod-0");
        var join = _catalog.Join(NewConsumer(instance: "pod-0", topic: "other"));
        _catalog.Join(NewConsumer(second.MemberId));
        var restarted = _catalog.AnswerTo(join);
        Assert.Equal(second.Generation + 1, restarted.Generation);

        _catalog.ChangeLeader();

        Assert.Equal(ConsumerError.UnknownMemberId, _catalog.Heartbeat(restarted, "pod-0"));
    }

    [Fact]
    public void The_last_member_has_left_when_the_group_can_be_deleted()
    {
        var (first, second) = _catalog.StartTwo(firstInstance: "pod-0");
        Assert.Equal(ConsumerError.None, _catalog.AnswerTo(_catalog.Leave(new(Group, -1, "", "pod-0"))).Error);
        Assert.Equal(ConsumerError.UnknownMemberId, _catalog.AnswerTo(_catalog.Leave(ClaimOf(first))).Error);
        var leave = _catalog.Leave(ClaimOf(second));
        Assert.True(_catalog.IsWaiting(leave));
        Assert.Equal(ConsumerError.NonEmptyGroup, _catalog.Apply(new DeleteConsumerGroup(Group)).Error);

        _catalog.Save();

        Assert.Equal(ConsumerError.None, _catalog.AnswerTo(leave).Error);
        _catalog.Coordinator.Forget(Group, _catalog.Apply(new DeleteConsumerGroup(Group)).Revision);
        Assert.Equal(1, _catalog.AnswerTo(_catalog.Join(NewConsumer())).Generation);
    }

    [Fact]
    public void Members_use_the_common_protocol_that_most_prefer()
    {
        ConsumerProtocol range = new("range", []), sticky = new("sticky", []), own = new("own", []);
        var first = NewConsumer() with { Protocols = [own, range, sticky] };
        var id = _catalog.AnswerTo(_catalog.Join(first)).MemberId;
        _catalog.Join(NewConsumer() with { Protocols = [sticky, range] });
        _catalog.Join(NewConsumer() with { Protocols = [sticky, range] });

        Assert.Equal("sticky", _catalog.AnswerTo(_catalog.Join(first with { Id = id })).Protocol);
        var refused = _catalog.AnswerTo(_catalog.Join(NewConsumer() with { Protocols = [own] }));
        Assert.Equal(ConsumerError.InconsistentGroupProtocol, refused.Error);
    }

    [Fact]
    public void Refused_joins_do_not_disturb_the_members()
    {
        var (first, _) = _catalog.StartTwo();
        var large = NewConsumer() with { Protocols = [new("range", new byte[ConsumerLimits.GroupBytesMax])] };

        (long Ticket, ConsumerError Error)[] cases =
        [
            (_catalog.Join(NewConsumer(), group: "a\u001b[2J"), ConsumerError.InvalidGroupId),
            (_catalog.Join(NewConsumer() with { SessionTimeoutMs = 999 }), ConsumerError.InvalidSessionTimeout),
            (_catalog.Join(NewConsumer() with { Protocols = [] }), ConsumerError.InconsistentGroupProtocol),
            (_catalog.Join(NewConsumer(), type: "connect"), ConsumerError.InconsistentGroupProtocol),
            (_catalog.Join(NewConsumer("invented")), ConsumerError.UnknownMemberId),
            (_catalog.Join(large), ConsumerError.GroupMaxSizeReached),
        ];

        Assert.All(cases, one => Assert.Equal(one.Error, _catalog.AnswerTo(one.Ticket).Error));
        Assert.Equal(ConsumerError.None, _catalog.Heartbeat(first));
    }

    [Fact]
    public void Assignments_that_do_not_fit_in_a_log_entry_are_refused()
    {
        var joined = _catalog.AnswerTo(_catalog.Join(NewConsumer()));

        var sync = _catalog.Sync(joined, paddingBytes: ConsumerLimits.GroupBytesMax * 3 / 4);

        Assert.Equal(ConsumerError.GroupMaxSizeReached, _catalog.AnswerTo(sync).Error);
        Assert.Empty(Assert.Single(_catalog.Coordinator.Output.Saves).Membership.Members);
    }

    [Fact]
    public void The_counted_size_of_a_member_covers_its_JSON()
    {
        var consumer = NewConsumer(instance: "<é>") with { ClientId = new string('x', 500) + "\"+\U0001F600" };
        var member = Assert.Single(_catalog.AnswerTo(_catalog.Join(consumer)).Members);

        var json = JsonSerializer.SerializeToUtf8Bytes(member, StateJson.Options.GetTypeInfo<Consumer>());

        Assert.InRange(json.Length, 0, member.CountBytes());
    }
}
