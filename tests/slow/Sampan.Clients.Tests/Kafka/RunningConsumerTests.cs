using System.Diagnostics;
using Confluent.Kafka;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests.Kafka;

/// <summary>
/// Purpose: a consumer that has read lost or deleted messages gets all new ones, even if the partition has grown beyond
/// its position when it continues.
/// </summary>
[Collection("One cluster at a time")]
[Trait("Level", "Nightly")]
[Trait("Part", "queue")]
public sealed class RunningConsumerTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Leader_epochs_cut_librdkafka_after_each_restore(bool isSubscribed)
    {
        using var member = new AgingMember();
        await BeginAsync(member);
        using var consumer = new ConsumerBuilder<Ignore, string>(new ConsumerConfig
        {
            BootstrapServers = member.KafkaAddress,
            GroupId = "follow",
            AutoOffsetReset = AutoOffsetReset.Latest,
        }).SetLogHandler((_, _) => { }).Build();
        await member.RunAsync("consumers", "reset", "follow", "in", "--to", "latest");
        await member.SaveAsync();
        await SendAsync(member, "lost", 5);
        if (isSubscribed)
        {
            consumer.Subscribe("in");
        }
        else
        {
            consumer.Assign(new TopicPartition("in", 0));
        }

        Receive("lost", 5);
        foreach (var (life, count) in (ValueTuple<string, int>[])[("first", 10), ("second", 20)])
        {
            consumer.Pause(consumer.Assignment);
            await member.RestoreAsync();
            await SendAsync(member, life, count);
            consumer.Resume(consumer.Assignment);
            Receive(life, count);
        }

        void Receive(string life, int count)
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
            for (var missing = Enumerable.Range(0, count).ToHashSet(); missing.Count > 0;)
            {
                var received = consumer.Consume(limit.Token);
                missing.RemoveWhere(one => received.Offset == 3 + one
                    && string.Equals(received.Message.Value, $"{life}-{one}.", StringComparison.Ordinal));
            }
        }
    }

    [Theory]
    [InlineData("follow.py", "subscribe", "0")]
    [InlineData("follow.js", "subscribe", "0")]
    [InlineData("follow.py", "assign", "100")]
    public async Task A_client_without_epochs_rejoins_or_needs_skipped_offsets(string script, string mode, string skip)
    {
        using var member = new AgingMember { Flags = ["--kafka-skip-offsets", skip] };
        await BeginAsync(member);
        await member.SaveAsync();
        await SendAsync(member, "lost", 5);

        await FollowAsync(member, script, mode, "lost-4.", member.RestoreAsync);
    }

    [Fact]
    public async Task An_assigned_consumer_gets_all_messages_of_a_recreated_topic()
    {
        using var member = new AgingMember();
        await BeginAsync(member);

        await FollowAsync(member, "follow.py", "assign", "saved-2.", async () =>
        {
            await member.RunAsync("topics", "delete", "in");
            await member.RunAsync("topics", "create", "in", "--partitions", "1");
        });
    }

    private static async Task FollowAsync(AgingMember member, string script, string mode, string last, Func<Task> lose)
    {
        var path = Path.Combine(RepositoryRoot.Path, "tests/slow/Sampan.Clients.Tests/Kafka", script);
        var start = new ProcessStartInfo(
            script is "follow.py" ? "/usr/bin/python3" : "node", [path, member.KafkaAddress, mode]);
        start.Environment["NODE_PATH"] = Path.Combine(RepositoryRoot.Path, KafkaClients.Peers, "node_modules");
        using var consumer = new ChildProcess(start);
        await consumer.LineAsync(last);

        consumer.Signal("STOP");
        await lose();
        await SendAsync(member, "new", 10);
        consumer.Signal("CONT");

        for (var i = 0; i < 10; i++)
        {
            await consumer.LineAsync($"new-{i}.");
        }
    }

    private static async Task BeginAsync(AgingMember member)
    {
        await member.StartAsync();
        await member.RunAsync("topics", "create", "in", "--partitions", "1");
        await SendAsync(member, "saved", 3);
    }

    private static async Task SendAsync(AgingMember member, string life, int count)
    {
        var (code, _, error) = await ChildProcess.RunAsync(
            new ProcessStartInfo("kcat", ["-b", member.KafkaAddress, "-P", "-t", "in"]),
            string.Join('\n', Enumerable.Range(0, count).Select(number => $"{life}-{number}.")));
        Assert.True(code == 0, error);
    }
}
