using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Sampan.Grpc;

namespace Sampan.Server.WebConsole;

/// <summary>What the console shows of one member's metrics. Members send it to each other as JSON.</summary>
internal sealed partial record MemberFigures
{
    /// <summary>When the server started, in Unix seconds. Its counters began then.</summary>
    public double StartedAt { get; init; }

    /// <summary>How long it has run, by its own clock.</summary>
    public double UptimeSeconds { get; init; }

    /// <summary>Its resident memory.</summary>
    public double MemoryBytes { get; init; }

    /// <summary>Counts the writes to both kinds of keys.</summary>
    public double Writes { get; init; }

    /// <summary>Counts the reads of both kinds of keys.</summary>
    public double Reads { get; init; }

    /// <summary>Counts the requests for etcd keys that failed without a fault of their client.</summary>
    public double Failures { get; init; }

    /// <summary>The messages in the partitions that it leads.</summary>
    public double Messages { get; init; }

    /// <summary>The lag of all consumer groups in these partitions.</summary>
    public double Lag { get; init; }

    /// <summary>The watchers of etcd keys.</summary>
    public double Watchers { get; init; }

    /// <summary>The syncs of the log that took at most each number of seconds.</summary>
    public Dictionary<string, double> Syncs { get; init => field = value ?? NoBuckets(); } = NoBuckets();

    /// <summary>The same for the requests for etcd keys.</summary>
    public Dictionary<string, double> Answers { get; init => field = value ?? NoBuckets(); } = NoBuckets();

    /// <summary>Selects the figures from the metrics of this member.</summary>
    public static MemberFigures Of(List<MetricSample> samples, DurationHistogram syncs, DateTimeOffset now)
    {
        var all = samples.ToLookup(sample => sample.Name, StringComparer.Ordinal);
        var ended = all["grpc_server_handled_total"].Where(IsOfKeys).ToList();
        return new()
        {
            StartedAt = Sum("process_start_time_seconds"),
            UptimeSeconds = (now.ToUnixTimeMilliseconds() / 1000.0) - Sum("process_start_time_seconds"),
            MemoryBytes = Sum("process_resident_memory_bytes"),
            Writes = CountSuccesses("Put") + CountSuccesses("DeleteRange") + CountSuccesses("Txn") + OfRegions("write"),
            Reads = CountSuccesses("Range") + OfRegions("read"),
            Failures = ended.Where(one => LabelOf(one, "grpc_code") is "Unavailable" or "DeadlineExceeded"
                or "ResourceExhausted" or "Internal" or "Unknown" or "DataLoss").Sum(one => one.Value),
            Messages = Sum("sampan_queue_topic_messages"),
            Lag = Sum("sampan_queue_consumer_lag"),
            Watchers = Sum("etcd_debugging_mvcc_watcher_total"),
            Syncs = BucketsOf(SamplesOf(syncs)),
            Answers = BucketsOf(all["grpc_server_handling_seconds_bucket"].Where(IsOfKeys)),
        };

        double Sum(string name) => all[name].Sum(one => one.Value);

        double OfRegions(string kind) => all["sampan_regions_requests_total"]
            .Where(one => one.Labels.Contains(("kind", kind))).Sum(one => one.Value);

        double CountSuccesses(string method) => ended
            .Where(one => one.Labels.Contains(("grpc_method", method)) && LabelOf(one, "grpc_code") is "OK")
            .Sum(one => one.Value);
    }

    /// <summary>Reads an answer; null if the member does not know the question.</summary>
    public static MemberFigures? Decode(byte[] answer)
    {
        try
        {
            return answer.Length == 0 ? null : JsonSerializer.Deserialize(answer, Json.Default.MemberFigures);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns the time that 99 % of the events between two readings did not exceed; null for none.</summary>
    public static double? FindSlowest(
        IEnumerable<(Dictionary<string, double> Before, Dictionary<string, double> Now)> histograms)
    {
        var counts = histograms
            .SelectMany(one => one.Now, (one, bucket) => (
                Bound: BoundOf(bucket.Key), Count: bucket.Value - one.Before.GetValueOrDefault(bucket.Key)))
            .GroupBy(one => one.Bound, (bound, same) => (Bound: bound, Count: same.Sum(one => one.Count)))
            .OrderBy(one => one.Bound).ToList();
        return counts is [.., { Count: > 0 } all] ? counts.Find(one => one.Count >= 0.99 * all.Count).Bound : null;

        // JSON has no infinity.
        static double BoundOf(string text) =>
            double.TryParse(text, CultureInfo.InvariantCulture, out var bound) ? bound : double.MaxValue;
    }

    /// <summary>Returns the answer.</summary>
    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, Json.Default.MemberFigures);

    private static Dictionary<string, double> NoBuckets() => new(StringComparer.Ordinal);

    private static bool IsOfKeys(MetricSample sample) => LabelOf(sample, "grpc_service") is "etcdserverpb.KV";

    private static string LabelOf(MetricSample sample, string name) =>
        Array.Find(sample.Labels, label => string.Equals(label.Name, name, StringComparison.Ordinal)).Value;

    private static IEnumerable<MetricSample> SamplesOf(DurationHistogram histogram)
    {
        var samples = new List<MetricSample>();
        var (counts, sum) = histogram.Read();
        new MetricsText { Values = samples }.Buckets("syncs", histogram.BoundsSeconds, counts, sum);
        return samples.Where(sample => sample.Name is "syncs_bucket");
    }

    private static Dictionary<string, double> BucketsOf(IEnumerable<MetricSample> samples) =>
        samples.GroupBy(one => LabelOf(one, "le"), StringComparer.Ordinal)
            .ToDictionary(same => same.Key, same => same.Sum(one => one.Value), StringComparer.Ordinal);

    [JsonSerializable(typeof(MemberFigures))]
    private sealed partial class Json : JsonSerializerContext;
}
