using System.Text.Json;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using static Sampan.Queue.Catalog.Tests.TestCatalog;

namespace Sampan.Queue.Catalog.Tests;

/// <summary>Purpose: in the consumer protocol (KIP-848), partitions move one by one, never to two owners.</summary>
public sealed class ConsumerProtocolTests
{
    private readonly TestCatalog _catalog = new();
    private readonly Dictionary<string, int> _epochs = new(StringComparer.Ordinal);

    [Fact]
    public void A_partition_moves_after_its_owner_has_given_it_up_also_with_a_new_coordinator()
    {
        Assert.Equal(("0 1", ""), (Send(Of("a")), Send(Of("b"))));
        Assert.Equal("0", Send(Of("a", 0, 1)));
        _catalog.ChangeLeader();
        Assert.Equal("unchanged", Send(Of("a") with { Owned = null }));
        Assert.Equal(("0", ""), (Send(Of("a", 0, 1)), Send(Of("b"))));
        var before = _epochs["a"];
        Assert.Equal(ConsumerError.None, Commit("a", before, 1));

        var (release, gain) = (_catalog.Send(Of("a", 0)), _catalog.Send(Of("b")));
        Assert.True(_catalog.IsWaiting(release) && _catalog.IsWaiting(gain));
        _catalog.Save();
        _catalog.ChangeLeader();

        // Both answers were lost.
        Assert.Equal(("0", "1"), (Send(Of("a", 0)), Send(Of("b"))));
        Assert.Equal(ConsumerError.StaleMemberEpoch, Commit("a", before, 1));
        Assert.Equal(ConsumerError.None, Commit("a", before, 0));
        Assert.Equal(ConsumerError.StaleMemberEpoch, Commit("a", 1, 0));
        Assert.Equal("FencedMemberEpoch", Send(Of("a") with { Epoch = 1 }));
    }

    [Theory]
    [InlineData(false, SessionMs)]
    [InlineData(true, RebalanceMs)]
    public void A_member_that_is_silent_or_keeps_a_partition_is_expelled(bool isAlive, int limitMs)
    {
        _ = (Send(Of("a")), Send(Of("b")), Send(Of("a", 0, 1)));
        for (var ms = 0; ms < limitMs; ms += 1000)
        {
            Assert.Equal("", Send(Of("b")));
            Assert.True(!isAlive || Send(Of("a", 0, 1)) is "0");
            _catalog.Advance(1000);
        }

        Assert.Equal(("0 1", "UnknownMemberId"), (Send(Of("b")), Send(Of("a"))));
        Assert.Equal(ConsumerError.UnknownMemberId, Commit("a", _epochs["a"], 0));
    }

    [Fact]
    public void A_partition_that_its_member_never_took_needs_no_confirmation()
    {
        _ = (Send(Of("a")), Send(Of("b")), Send(Of("a", 0)), Send(Of("a") with { Owned = null }));

        Assert.Equal("1", Send(Of("b")));
    }

    [Theory]
    [InlineData(true, "1", "0")]
    [InlineData(false, "", "0 1")]
    public void A_new_topic_is_matched_for_the_whole_group(bool maySecondSee, string ofSecond, string ofFirst)
    {
        _ = (Send(Matching("a")), Send(Matching("b")));
        var created = CreateTopics(1, 2);

        Assert.Equal("0", Send(Matching("a", created)));
        Assert.Equal(ofSecond, Send(Matching("b", maySecondSee ? created : [])));
        Assert.Equal(ofFirst, Send(Matching("a", created)));

        MemberHeartbeat Matching(string id, params string[] topics) =>
            Of(id) with { Topics = [], Pattern = "t.*", Matches = (topics, _catalog.State.Version) };
    }

    [Fact]
    public void The_partitions_of_a_static_member_wait_for_its_next_process()
    {
        Assert.Equal(("0 1", "UnreleasedInstanceId"), (Send(Static("a")), Send(Static("next"))));
        _ = (Send(Of("b")), Send(Of("a", 0, 1)), Send(Of("a", 0)));
        Send(Static("a") with { Epoch = MemberHeartbeat.Pauses });
        _catalog.ChangeLeader();

        Assert.Equal(("1", "0"), (Send(Of("b")), Send(Static("next"))));
        var shown = new Queries.ListConsumerGroups(Group).Read(_catalog.State)[0];
        Assert.Equal(
            ("orders", "pod at 127.0.0.1", "app-b at 127.0.0.1"),
            (shown.ListTopics().Single().Topic, shown.DescribeOwner("orders", 0), shown.DescribeOwner("orders", 1)));
        Assert.Equal("FencedInstanceId", Send(Static("a") with { Epoch = 3 }));

        MemberHeartbeat Static(string id) => Of(id) with { Consumer = Of(id).Consumer with { InstanceId = "pod" } };
    }

    [Fact]
    public void A_member_follows_a_topic_that_grows_or_is_created_again()
    {
        Send(Of("a"));
        _catalog.Apply(new AddPartitions("orders", 3, [7]));
        Assert.Equal("0 1 2", Send(Of("a", 0, 1)));
        _catalog.Apply(new DeleteTopic("orders"));
        _catalog.Apply(new CreateTopic("orders", 1, [], [7]));

        Assert.Equal(["orders"], _catalog.State.DeletedInUse ?? []);
        Assert.Equal(("", "0"), (Send(Of("a") with { Owned = null }), Send(Of("a") with { Owned = null })));
    }

    [Fact]
    public void A_group_whose_members_have_their_own_assignor_is_not_disturbed()
    {
        var (first, _) = _catalog.StartTwo();

        Assert.Equal("UnsupportedAssignor", Send(Of("a")));
        Assert.Equal((ConsumerError.None, 1), (_catalog.Heartbeat(first), _catalog.State.Format));
    }

    [Fact]
    public void Wrong_requests_and_those_past_a_limit_change_nothing()
    {
        Assert.Equal("InvalidRequest", Send(Of("a", 0)));
        Assert.Equal("InvalidRequest", Send(Of(new string('a', 256))));
        Assert.Equal("InvalidRequest", Send(Of("a") with { Topics = null }));
        Assert.Equal("UnsupportedAssignor", Send(Of("a") with { Assignor = "sticky" }));
        Assert.Equal("GroupMaxSizeReached", Send(Of("a") with { IsCatalogFull = true }));
        Assert.Equal("GroupMaxSizeReached", Send(Of("a") with { Topics = [new('x', ConsumerLimits.GroupBytesMax)] }));
        Assert.Equal((0, 1), (_catalog.Coordinator.Count, _catalog.State.Format));

        for (var i = 0; i < ConsumerLimits.MembersMax; i++)
        {
            _catalog.Send(Of($"{i}") with { Topics = [] });
        }

        Assert.Equal("GroupMaxSizeReached", Send(Of("a")));
        var stored = _catalog.State.Consumers.Groups[Group].Membership;
        Assert.Equal((2, ConsumerLimits.MembersMax), (stored.Revision, stored.Members.Length));
        Assert.InRange(
            JsonSerializer.Serialize(_catalog.State, StateJson).Length, 0, stored.Members.Sum(one => one.CountBytes()));
    }

    [Theory]
    [InlineData(1, 24)]
    [InlineData(24, 1)]
    [InlineData(5, 7)]
    public void Uniform_moves_only_the_partitions_that_a_new_member_gets(int topics, int partitions)
    {
        var (names, members) = (CreateTopics(topics, partitions), new List<AssignedMember>());
        for (var count = 1; count <= 9; count++)
        {
            var before = members.ConvertAll(member => member.Target);
            members.Add(new(NewConsumer() with { Share = new() { Topics = names } }));
            Assignors.Assign(members, CatalogView.Of(_catalog.State, null));

            var (all, least) = (members.SelectMany(member => member.Target).ToList(), topics * partitions / count);
            Assert.Equal((topics * partitions, topics * partitions), (all.Count, all.Distinct().Count()));
            Assert.All(members, member => Assert.InRange(member.Target.Count, least, least + 1));
            Assert.All(members.Zip(before), pair => Assert.Empty(pair.First.Target.Except(pair.Second)));
        }
    }

    [Theory]
    [InlineData(Assignors.Ranges, 2, "t0/0 t0/1 t1/0 t1/1, t0/2 t1/2")]
    [InlineData(Assignors.Uniform, 1, "t1/0 t1/1 t1/2, t0/0 t0/1 t0/2")]
    public void An_assignor_respects_the_subscriptions(string assignor, int topicsOfSecond, string expected)
    {
        var names = CreateTopics(2, 3);
        List<AssignedMember> members =
        [
            new(NewConsumer() with { Share = new() { Topics = names, Assignor = assignor } }),
            new(NewConsumer() with { Share = new() { Matches = names[..topicsOfSecond] } }),
        ];
        Assignors.Assign(members, CatalogView.Of(_catalog.State, null));

        Assert.Equal(expected, string.Join(", ", members.Select(
            member => string.Join(' ', member.Target.Select(one => $"{one.Topic}/{one.Number}")))));
    }

    private string[] CreateTopics(int count, int partitions)
    {
        string[] names = [.. Enumerable.Range(0, count).Select(number => $"t{number}")];
        Array.ForEach(names, name => _catalog.Apply(new CreateTopic(name, partitions, [], [7])));
        return names;
    }

    private MemberHeartbeat Of(string id, params int[] owned) =>
        new(Group, NewConsumer(id) with { Protocols = [] }, _epochs.GetValueOrDefault(id))
        {
            Topics = ["orders"],
            Owned = owned.Select(number => (_catalog.State.Topics["orders"].Id, number)).ToHashSet(),
        };

    // Returns the assigned partitions, or the error.
    private string Send(MemberHeartbeat request)
    {
        var ticket = _catalog.Send(request);
        _catalog.Save();
        var answer = _catalog.AnswerTo(ticket);
        _epochs[answer.MemberId] = answer.Generation;
        return answer.Error != ConsumerError.None ? $"{answer.Error}"
            : answer.Assigned is { } topics ? string.Join(' ', topics.SelectMany(topic => topic.Partitions))
            : "unchanged";
    }

    private ConsumerError Commit(string id, int epoch, int partition) =>
        _catalog.Apply(new CommitMemberOffsets(Group, id, epoch, [new("orders", [new(partition, 42, "")])]))[0];
}
