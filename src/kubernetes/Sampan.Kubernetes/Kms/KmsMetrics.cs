using Sampan.Grpc;

namespace Sampan.Kubernetes.Kms;

/// <summary>The metrics of a plug-in.</summary>
internal static class KmsMetrics
{
    private const string Requests = "sampan_kms_requests_total", Failures = "sampan_kms_request_failures_total";
    private const string Durations = "sampan_kms_request_seconds";

    /// <summary>Returns the metrics in the text format of Prometheus.</summary>
    public static string Format(KeyRing ring, IReadOnlyList<GrpcMethodCalls> calls)
    {
        var text = new MetricsText();
        text.Gauge("sampan_kms_healthy", "1 if the plug-in can use all keys.", ring.Problem is null ? 1 : 0);
        text.Gauge("sampan_kms_keys", "Keys that the plug-in has decrypted.", ring.Keys.Count);
        text.Family(Requests, "Requests of the API server.", "counter");
        foreach (var method in calls)
        {
            text.Sample(Requests, $"{{{LabelOf(method)}}}", method.Started);
        }

        text.Family(Failures, "Requests that have failed.", "counter");
        foreach (var method in calls)
        {
            var failed = method.Ended.Where(ended => ended.Key != GrpcStatusCode.Ok).Sum(ended => ended.Value);
            text.Sample(Failures, $"{{{LabelOf(method)}}}", failed);
        }

        text.Family(Durations, "Duration of requests.", "histogram");
        foreach (var method in calls)
        {
            var bounds = GrpcMethodCalls.DurationBoundsSeconds;
            text.Buckets(Durations, LabelOf(method), bounds, method.Durations, method.DurationSum.TotalSeconds);
        }

        return text.ToString();
    }

    private static string LabelOf(GrpcMethodCalls method) => $"method=\"{method.Method}\"";
}
