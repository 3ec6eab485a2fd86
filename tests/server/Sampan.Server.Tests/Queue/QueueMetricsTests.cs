using System.Globalization;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Sampan.Grpc;
using Sampan.Io;
using Sampan.Queue.Kafka;
using Sampan.Server.Queue;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: the metrics show the queue's requests, sizes and lag, and nothing of an unused queue.</summary>
public sealed class QueueMetricsTests : IDisposable
{
    private const string Orders = "{topic=\"orders\"}";
    private const string Packing = """{group="pack \"a\\b\"",topic="orders"}""";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-queue-metrics-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_sum_of_the_members_counts_each_message_once()
    {
        await using var cluster = await TestCluster.StartAsync(QueueMembers.OptionsOf(3, _folder));
        Assert.DoesNotContain(await ReadAsync(cluster), line => line.Contains("_queue_", StringComparison.Ordinal));

        var address = QueueMembers.AddressOf(cluster.Stores);
        using var producer = QueueMembers.Producer(address);
        for (var number = 0; number < 9; number++)
        {
            await producer.ProduceAsync(new TopicPartition("orders", number % 3), new() { Value = new('x', 1000) });
        }

        // One partition is read in part, one has an offset after its end, and one has no offset.
        using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
        await admin.AlterConsumerGroupOffsetsAsync(
            [new ConsumerGroupTopicPartitionOffsets("pack \"a\\b\"", [new("orders", 0, 2), new("orders", 1, 1000)])]);

        // A partition is missing or counts twice while its leader changes.
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100), new BootTimeProvider());
        var lines = await ReadAsync(cluster);
        for (var left = 600; left > 0 && Totals() != (9, 4, 5, 3) && await timer.WaitForNextTickAsync(); left--)
        {
            lines = await ReadAsync(cluster);
        }

        Assert.Equal((9, 4, 5, 3), Totals());
        Assert.InRange(Sum(lines, $"topic_bytes{Orders}"), 9000, 10_000);
        Assert.InRange(Sum(lines, "requests_total{request=\"Produce\"}"), 9, long.MaxValue);
        Assert.InRange(Sum(lines, "request_duration_seconds_count{request=\"OffsetCommit\"}"), 1, long.MaxValue);

        (long, long, long, long) Totals() => (
            Sum(lines, $"topic_messages{Orders}"),
            Sum(lines, $"consumer_lag{Packing}"),
            Sum(lines, $"consumer_offset{Packing}"),
            Sum(lines, "catalog_has_leader"));
    }

    [Fact]
    public async Task A_request_counts_as_one_failure_unless_its_client_has_left()
    {
        var time = new Testing.ManualTime();
        var metrics = new KafkaMetrics(time);
        await AnswerAsync(KafkaError.None);
        await AnswerAsync(KafkaError.None, KafkaError.KafkaStorageError, KafkaError.RequestTimedOut);
        await Assert.ThrowsAsync<IOException>(() => CallAsync(_ => throw new IOException(), isCanceled: false));
        await Assert.ThrowsAsync<IOException>(() => CallAsync(_ => throw new IOException(), isCanceled: true));

        var text = new MetricsText();
        metrics.Write(text);
        Assert.Equal(
            [
                "sampan_queue_request_failures_total{request=\"Produce\",error=\"ConnectionClosed\"} 1",
                "sampan_queue_request_failures_total{request=\"Produce\",error=\"KafkaStorageError\"} 1",
                "sampan_queue_requests_total{request=\"Produce\"} 4",
            ],
            text.ToString().Split('\n').Where(line => line.Contains("_total{", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal),
            StringComparer.Ordinal);

        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => AnswerAsync(KafkaError.RequestTimedOut)));
        await AnswerAsync(KafkaError.TopicAuthorizationFailed);
        time.Advance(TimeSpan.FromSeconds(30));
        Assert.Matches("member b, 10 of 13 .* RequestTimedOut", Assert.Single(metrics.Recent.Find("b")).Text);
        time.Advance(TimeSpan.FromSeconds(30));
        Assert.Empty(metrics.Recent.Find("b"));

        Task AnswerAsync(params KafkaError[] errors) =>
            CallAsync(response => Array.ForEach(errors, response.WriteError), isCanceled: false);

        Task CallAsync(Action<KafkaWriter> write, bool isCanceled) => metrics
            .Measure(new KafkaApi(0, 0, 0, 1, (call, _) =>
            {
                write(call.Response);
                return Task.CompletedTask;
            }))
            .AnswerAsync(
                new KafkaCall(0, new(default, isFlexible: false), new(isFlexible: false)) { Rights = KafkaRights.All },
                new CancellationToken(isCanceled));
    }

    private static long Sum(string[] lines, string series) => lines
        .Where(line => line.StartsWith($"sampan_queue_{series} ", StringComparison.Ordinal))
        .Sum(line => long.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));

    private static async Task<string[]> ReadAsync(TestCluster cluster)
    {
        using var http = new HttpClient();
        var texts = await Task.WhenAll(
            cluster.Stores.Select(member => http.GetStringAsync($"{member.Options.ClientUrls[0]}/metrics")));
        return [.. texts.SelectMany(text => text.Split('\n'))];
    }
}
