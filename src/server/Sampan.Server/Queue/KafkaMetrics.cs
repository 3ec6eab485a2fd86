using Sampan.Grpc;
using Sampan.Queue.Kafka;

namespace Sampan.Server.Queue;

/// <summary>Counts the requests of Kafka clients. A kind of request appears after its first use. Any thread.</summary>
internal sealed class KafkaMetrics(TimeProvider time)
{
    private const string Requests = "sampan_queue_requests_total";
    private const string Failures = "sampan_queue_request_failures_total";
    private const string Durations = "sampan_queue_request_duration_seconds";

    // Guards the two tables.
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, DurationHistogram> _durations = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Request, string Error), long> _failures = [];

    /// <summary>The failures for the list of problems.</summary>
    public RecentFailures Recent { get; } = new(time);

    /// <summary>Returns a kind of request whose handler is measured.</summary>
    public KafkaApi Measure(KafkaApi api) =>
        api with { AnswerAsync = (call, cancellation) => AnswerAsync(api, call, cancellation) };

    /// <summary>Writes the metrics; nothing before the first request.</summary>
    public void Write(MetricsText text)
    {
        lock (_gate)
        {
            if (_durations.Count == 0)
            {
                return;
            }

            var all = _durations
                .Select(pair => (Label: ("request", pair.Key), pair.Value.BoundsSeconds, Times: pair.Value.Read()))
                .ToArray();
            text.Family(Requests, "Requests of Kafka clients, including retries.", "counter");
            foreach (var (label, _, times) in all)
            {
                text.Sample(Requests, times.Counts.Sum(), label);
            }

            text.Family(Failures, "Requests whose response has an error, by the first error.", "counter");
            foreach (var ((key, error), count) in _failures)
            {
                text.Sample(Failures, count, ("request", key), ("error", error));
            }

            text.Family(Durations, "Duration of requests. Fetch, JoinGroup and SyncGroup can wait long.", "histogram");
            foreach (var (label, bounds, times) in all)
            {
                text.Buckets(Durations, bounds, times.Counts, times.SumSeconds, label);
            }
        }
    }

    private async Task AnswerAsync(KafkaApi api, KafkaCall call, CancellationToken cancellation)
    {
        var begun = time.GetTimestamp();
        var isAnswered = false;
        try
        {
            await api.AnswerAsync(call, cancellation).ConfigureAwait(false);
            isAnswered = true;
        }
        finally
        {
            // It is no failure if a client disconnects while its request waits.
            var error = !isAnswered ? cancellation.IsCancellationRequested ? null : "ConnectionClosed"
                : call.Response.FirstError == KafkaError.None ? null
                : call.Response.FirstError.ToString();
            Count(NameOf(api.Key), time.GetElapsedTime(begun), error);
            Recent.Count(error, isWrite: NameOf(api.Key) is "Produce");
        }
    }

    private void Count(string key, TimeSpan duration, string? error)
    {
        lock (_gate)
        {
            if (!_durations.TryGetValue(key, out var durations))
            {
                _durations[key] = durations = DurationHistogram.ForRoundTrips();
            }

            durations.Add(duration);
            if (error is not null)
            {
                _failures[(key, error)] = _failures.GetValueOrDefault((key, error)) + 1;
            }
        }
    }

    /// <summary>Returns the name of a kind of request.</summary>
    public static string NameOf(short key) => key switch
    {
        0 => "Produce",
        1 => "Fetch",
        2 => "ListOffsets",
        3 => "Metadata",
        8 => "OffsetCommit",
        9 => "OffsetFetch",
        10 => "FindCoordinator",
        11 => "JoinGroup",
        12 => "Heartbeat",
        13 => "LeaveGroup",
        14 => "SyncGroup",
        22 => "InitProducerId",
        23 => "OffsetForLeaderEpoch",
        68 => "ConsumerGroupHeartbeat",
        _ => "Administration",
    };
}
