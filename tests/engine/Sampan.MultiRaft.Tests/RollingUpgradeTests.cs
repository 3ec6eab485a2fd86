using System.Text;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Groups;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>
/// Purpose: while stores run different versions of a program, no command gets into the log that a voter cannot apply.
/// </summary>
public sealed class RollingUpgradeTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_new_command_is_refused_until_all_voters_know_it(int leader)
    {
        var cluster = Cluster(3);
        foreach (var upgraded in new[] { 1, 2, 3 })
        {
            Restart(cluster, upgraded, "put", "swap");
            Lead(cluster, leader);
            cluster.Propose(cluster[upgraded], 1, $"put {upgraded}");
            if (upgraded < 3)
            {
                var failure = Refused(cluster, cluster[upgraded], "swap a b");
                Assert.Equal((RaftErrorCode.UnknownCommand, true), (failure.Code, failure.IsRetryable));
                Assert.Contains($"store {upgraded + 1}", failure.Message, StringComparison.Ordinal);
                Assert.Contains("the command \"swap\"", failure.Message, StringComparison.Ordinal);
            }
        }

        cluster.Propose(cluster[2], 1, "swap a b");
        cluster.RunUntil(() => cluster[1].Commands(1).Count == 4 && cluster[3].Commands(1).Count == 4);
        Assert.Equal(["put 1", "put 2", "put 3", "swap a b"], cluster[3].Commands(1));
    }

    [Fact]
    public void A_voter_that_is_down_counts_with_what_it_told_last()
    {
        var cluster = Cluster(3);
        Restart(cluster, 1, "put", "swap");
        Restart(cluster, 2, "put", "swap");
        cluster.RunUntil(() => cluster[1].Group(1).Status.Leader != ReplicaId.None);
        cluster.Network.Cut(cluster[3].Store);
        cluster[3].Stop();
        Lead(cluster, 1);
        Assert.Contains("store 3", Refused(cluster, cluster[1], "swap a b").Message, StringComparison.Ordinal);
        cluster.Propose(cluster[1], 1, "put 1");

        // From a store that never told what it knows, the others do not wait for an answer.
        Restart(cluster, 1, "put", "swap");
        Restart(cluster, 2, "put", "swap");
        Lead(cluster, 1);
        cluster.Propose(cluster[1], 1, "swap a b");
    }

    [Fact]
    public void A_learner_must_know_a_command_too()
    {
        var cluster = Cluster(4, voters: 3);
        foreach (var upgraded in new[] { 1, 2, 3 })
        {
            Restart(cluster, upgraded, "put", "swap");
        }

        cluster.RunUntil(() => cluster.Leader(1) is not null);
        cluster.Change(cluster[1], MembershipChange.AddLearner(new StoreId(4)));
        cluster.RunUntil(() => cluster[4].Machines.Count == 1);
        Assert.Contains("store 4", Refused(cluster, cluster[1], "swap a b").Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_store_that_names_no_commands_counts_as_if_it_knew_all_commands()
    {
        var cluster = Cluster(3);
        Restart(cluster, 1, "put", "swap");
        Restart(cluster, 2, "put", "swap");
        cluster.Network.Cut(cluster[3].Store);
        cluster.Network.WithoutCatalog.Add(cluster[3].Store);
        foreach (var store in new[] { 1, 2, 3 })
        {
            Restart(cluster, store, cluster[store].Vocabulary);
        }

        Lead(cluster, 1);
        cluster.Propose(cluster[1], 1, "swap a b");
    }

    /// <summary>The store that forwards it tells nothing, so it has not checked the command either.</summary>
    [Fact]
    public void A_leader_appends_no_forwarded_command_that_it_does_not_know()
    {
        var cluster = Cluster(3);
        cluster.Network.WithoutCatalog.Add(cluster[3].Store);
        Restart(cluster, 3, "put", "swap");
        Lead(cluster, 1);
        cluster.RunUntil(() => cluster[3].Group(1).Status.Leader == new ReplicaId(1));
        var failure = Refused(cluster, cluster[3], "swap a b");
        Assert.Equal((RaftErrorCode.Unavailable, true), (failure.Code, failure.IsRetryable));
        cluster.Propose(cluster[3], 1, "put 1");
    }

    [Fact]
    public void Programs_are_compared_group_by_group()
    {
        static CommandNames Names(ulong first, ulong last, params string[] names) =>
            new(new GroupId(first), new GroupId(last), names);

        CommandNames[] later = [Names(1, 1, "a", "b"), Names(10, 99, "a", "c"), Names(200, 200, "a")];
        Assert.Empty(CommandCheck.Missing(later, later));
        Assert.Empty(CommandCheck.Missing(later, []));
        var missing = CommandCheck.Missing(later, [Names(1, 1, "b", "a"), Names(10, 50, "a"), Names(51, 300, "c")]);
        Assert.Equal(
            ["10-50 c", "51-99 a", "200-200 a"],
            missing.Select(one => $"{one.First}-{one.Last} {string.Join(' ', one.Names)}"));
    }

    private static HostCluster Cluster(int count, int? voters = null)
    {
        var cluster = new HostCluster(count);
        for (var store = 1; store <= count; store++)
        {
            Restart(cluster, store, "put");
        }

        cluster.CreateOn(1, [.. Enumerable.Range(1, voters ?? count)]);
        cluster.RunUntil(() => Enumerable.Range(1, voters ?? count)
            .All(store => cluster[store].Group(1).Status.Leader != ReplicaId.None));
        return cluster;
    }

    private static void Restart(HostCluster cluster, int store, params string[] vocabulary)
    {
        cluster.Network.Cut(cluster[store].Store);
        if (cluster[store].IsRunning)
        {
            cluster[store].Stop();
        }

        cluster[store].Vocabulary = vocabulary;
        cluster.Network.Heal(cluster[store].Store);
        cluster[store].Start();
        cluster.Settle();
    }

    private static void Lead(HostCluster cluster, int wanted)
    {
        cluster.RunUntil(() => cluster.Leader(1) is not null);
        if (cluster.Leader(1) is { } leader && leader != cluster[wanted])
        {
            cluster.RunUntil(() => cluster[wanted].Group(1).Status.Leader == leader.Group(1).Status.Replica);
            cluster.Transfer(leader, cluster[wanted]);
        }

        cluster.RunUntil(() => Enumerable.Range(1, 3).All(store => !cluster[store].IsRunning
            || cluster[store].Group(1).Status.Leader == new ReplicaId((ulong)wanted)));
    }

    private static RaftException Refused(HostCluster cluster, HostUnderTest at, string command)
    {
        var task = at.Group(1).ProposeAsync(Encoding.UTF8.GetBytes(command), CancellationToken.None).AsTask();
        cluster.RunUntil(() => task.IsCompleted);
        var failure = Assert.IsType<RaftException>(task.Exception?.InnerException);
        Assert.Equal(RequestOutcome.NotApplied, failure.Outcome);
        return failure;
    }
}
