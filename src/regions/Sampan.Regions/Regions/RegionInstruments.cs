using System.Diagnostics.Metrics;

namespace Sampan.Regions;

/// <summary>The instruments of the key-value store in the meter of an embedded store.</summary>
internal static class RegionInstruments
{
    /// <summary>Adds the instruments, and makes the store report its requests to them.</summary>
    public static void Add(Meter meter, RegionStore store)
    {
        var requests = meter.CreateCounter<long>(
            "sampan.regions.requests", "{request}", "Requests of clients to regions, by kind and outcome");
        var durations = meter.CreateHistogram<double>(
            "sampan.regions.request.duration", "s", "Time from a request to a region to its answer or failure");
        store.Measured = request =>
        {
            var kind = new KeyValuePair<string, object?>("kind", request.Kind);
            requests.Add(1, kind, new KeyValuePair<string, object?>("outcome", request.Failure ?? "ok"));
            durations.Record(request.Duration.TotalSeconds, kind);
        };
        meter.CreateObservableCounter(
            "sampan.regions.conflicts",
            store.Machines.CountConflicts,
            "{conflict}",
            "Attempts of writes that had to wait for a key of another write");
        meter.CreateObservableGauge(
            "sampan.regions.unavailable",
            store.Replicas.CountUnavailable,
            "{region}",
            "Regions with keys that have no majority");
        meter.CreateObservableGauge(
            "sampan.regions.warnings",
            () => store.Replicas.State.Warnings.Length,
            "{warning}",
            "Warnings that `sampan region list` shows");
        meter.CreateObservableGauge(
            "sampan.regions.disk.free",
            () => store.Space.FreePart ?? 1,
            "1",
            "Free part of the disk; below 0.05, only deletions are accepted");
    }
}
