using Sampan.Lives.Tests.Loads;
using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>The default retention deletes no message that still waits, and reports it instead.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Slow")]
public sealed class RetentionTests(Simulator simulator)
{
    private static readonly string[] _topics = ["waiting", "waiting.packing.retry", "typo", "done", "kafka", "stated"];

    [Fact]
    public Task Messages_outlast_a_long_outage_of_their_handler_until_it_is_given_up() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 3);
        var cluster = admin.Cluster;
        cluster.Do("start the queue", member => member.Core.Queue.EnsureAsync(default));
        foreach (var name in _topics.Concat(["done.packing.retry", "stated.packing.retry"]))
        {
            TopicSetting[] settings = name is "stated" ? [new("retention.ms", "604800000")] : [];
            cluster.Do("create", member => member.Core.Queue.CreateTopicAsync(name, 1, settings, false, default));
        }

        Array.ForEach(_topics, name => cluster.Do("write", new Messages(world, cluster, name, 1).WriteAsync));
        Propose(cluster, new CommitOffsets("packing", -1, [new("done", [new(0, 1, string.Empty)])]));
        Propose(cluster, new CommitOffsets("audit", -1, [new("kafka", [new(0, 0, string.Empty)])]));

        admin.StopAll();
        world.Skip(TimeSpan.FromDays(8));
        admin.Start(cluster.Members);

        AwaitKept("typo waiting waiting.packing.retry");
        cluster.Do("let groups expire", async member =>
        {
            var queue = member.Core.Queue;
            var term = await queue.Consumers.FindAsync(default) ?? throw new RefusedException("not the coordinator");
            await term.Capacity.ExpireAsync(world.Now, default);
            await term.Capacity.SweepAsync(kept: 0, default);
            var groups = await queue.Catalog.ReadAsync(
                state => string.Join(' ', state.Consumers.Groups.Keys), ReadConsistency.Local, default);
            RefusedException.Unless(groups is "packing", $"the groups are [{groups}]");
        });

        // One handler catches up, and an administrator confirms that the other topic needs no reader.
        Propose(cluster, new CommitOffsets("packing", -1, [new("waiting.packing.retry", [new(0, 1, string.Empty)])]));
        Propose(cluster, new ChangeSettings("typo", [new("retention.ms", SettingOperation.Set, "604800000")]));
        AwaitKept("waiting");

        Propose(cluster, new CommitOffsets("audit", -1, [new("waiting", [new(0, 1, string.Empty)])]));
        world.Pass(TimeSpan.FromSeconds(70));
        AwaitKept("waiting");
        Assert.Contains("in the group packing", cluster.AwaitProblem("messages_overdue"));

        Propose(cluster, new DeleteConsumerGroup("packing"));
        AwaitKept(string.Empty);

        // Exactly these topics have their message, and a problem.
        void AwaitKept(string topics) => cluster.Do("see the retention", async member =>
        {
            var found = new List<string>();
            foreach (var name in _topics.Order(StringComparer.Ordinal))
            {
                found.AddRange((await new Messages(world, cluster, name, 1).ListAsync(member)).Select(_ => name));
            }

            var subjects = (await member.Core.Cluster.ReadProblemsAsync(default))
                .Where(problem => problem.Code is "messages_overdue").Select(problem => problem.Subject);
            var state = (string.Join(' ', found), string.Join(' ', subjects.Order(StringComparer.Ordinal)));
            RefusedException.Unless(state == (topics, topics), $"the messages and problems are {state}");
        });
    });

    private static void Propose<TResult>(Cluster cluster, ICommand<CatalogState, TResult> command) => cluster.Do(
        "change the catalog", async member => await member.Core.Queue.Catalog.ProposeAsync(command, null, default));
}
