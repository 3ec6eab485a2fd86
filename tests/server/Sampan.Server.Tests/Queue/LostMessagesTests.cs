using Confluent.Kafka;
using Sampan.Cli.Tests;
using Sampan.Io;
using Sampan.Model;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Hosting;
using Sampan.Server.Options;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: the loss of messages that were still needed never looks like a repair.</summary>
[Trait("Level", "Slow")]
public sealed class LostMessagesTests : IDisposable
{
    private const string Dead = "orders.packing.dead", DeadAlarm = "/sampan/alarms/messages.orders.packing/";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-queue-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Only_messages_that_a_consumer_still_needs_raise_an_alarm_when_they_expire()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        string[] topics = ["behind", "read", "unused", "orders", "orders.eu", "orders.eu.packing.retry"];
        await SendAsync(member, topics);
        await member.Server.Queue.Catalog.ProposeAsync(
            new CommitOffsets("audit", -1, [new("behind", [new(0, 1, "")]), new("read", [new(0, 3, "")])]),
            term: null,
            default);
        await member.Server.Queue.Catalog.ProposeAsync(
            new SaveMembership("packing", Membership.None with { Revision = 1 }), term: null, default);
        await ExpireAsync(member, topics);

        var alarms = await Task.WhenAll(topics.Select(one => member.GetAsync($"/sampan/alarms/expired.{one}/expired")));
        Assert.Equal([true, false, false, false, true, true], alarms.Select(text => text is not null));
        Assert.Contains("at least 2 of the messages that the consumer group audit", alarms[0]);
        Assert.Contains("at least 3 of the messages that the consumer group packing", alarms[4]);
    }

    [Fact]
    public async Task Dead_letters_stay_by_default_and_their_alarm_outlasts_a_chosen_retention()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        await SendAsync(member, [Dead]);
        var (queue, view) = (member.Server.Queue, await member.Server.Queue.Catalog.ReadViewAsync(default));
        var machine = await queue.ReadLatestAsync(new GroupId(Assert.Single(view.Topics).Regions[0]), default);
        var later = queue.Time.GetUtcNow().AddYears(10);
        Assert.Empty(QueueJobs.PlanDeletions(machine, view, later, (_, _) => RetentionHold.None));

        await ExpireAsync(member, [Dead]);
        Assert.Contains("at least 3 of the dead letters", await member.GetAsync($"{DeadAlarm}expired"));
    }

    [Fact]
    public async Task The_alarm_of_dead_letters_says_that_a_restore_has_lost_them()
    {
        var (options, backup) = (QueueMembers.OptionsOf(1, _folder)[0], Path.Combine(_folder, "cluster.backup"));
        await using (var first = await new TestStore(options).StartAsync())
        {
            await SendAsync(first, [Dead]);
            await UntilAlarmAsync(first, hasLetters: true);
            QueueMembers.DamageOnlyFile(first);
            await CommandRun.OfAsync(
                "backup", "save", backup, "--messages=false", "--endpoints", options.ClientUrls[0]);
        }

        options = options with { DataPath = Path.Combine(_folder, "new") };
        await CommandRun.OfAsync(
            "backup", "restore", backup, "--name", options.Name, "--data-dir", options.DataPath, "--initial-cluster",
            $"{options.Self}", "--initial-advertise-peer-urls", ClusterMember.Text(options.Self.PeerUrl));
        await using var restored =
            await new TestStore(InitialMember.Fit(options, "sampan-cluster", new OsFileSystem())).StartAsync();
        await UntilAlarmAsync(restored, hasLetters: false);
        Assert.Contains("dead letters were lost in a restore", await restored.GetAsync($"{DeadAlarm}lost"));
    }

    private static async Task UntilAlarmAsync(TestStore member, bool hasLetters)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3), TimeProvider.System);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50), TimeProvider.System);
        while (await member.GetAsync(DeadAlarm + Dead) is not null != hasLetters)
        {
            await timer.WaitForNextTickAsync(limit.Token);
        }
    }

    private static async Task SendAsync(TestStore member, string[] topics)
    {
        using var producer = QueueMembers.Producer(QueueMembers.AddressOf(member));
        await Task.WhenAll(topics.SelectMany(topic => Enumerable.Range(0, 3).Select(
            _ => producer.ProduceAsync(new TopicPartition(topic, 0), new() { Value = "2 apples" }))));
    }

    private static async Task ExpireAsync(TestStore member, string[] topics)
    {
        var catalog = member.Server.Queue.Catalog;
        foreach (var topic in topics)
        {
            await catalog.ProposeAsync(
                new ChangeSettings(topic, [new("retention.bytes", SettingOperation.Set, "0")]), term: null, default);
        }

        await QueueMembers.UntilAsync(
            () => catalog.View.Topics.All(topic => QueueMembers.StatusOf(member, topic, 0)?.StartOffset == 3));
    }
}
