using System.Diagnostics.Metrics;

namespace Sampan.Selection;

/// <summary>Reports how many instances the program uses of each service that it calls.</summary>
internal static class RegistryMetrics
{
    /// <summary>Adds the instruments to a meter.</summary>
    /// <param name="meter">The meter.</param>
    /// <param name="read">Returns the services that the program calls, by name.</param>
    public static void Add(Meter meter, Func<IReadOnlyList<KeyValuePair<string, ServiceFollower>>> read)
    {
        meter.CreateObservableGauge(
            "sampan.discovery.instances",
            () => read().Select(service => MeasurementOf(service.Key, service.Value.InstancesInUse)),
            "{instance}",
            "Instances of the service to which this program sends requests.");
        meter.CreateObservableCounter(
            "sampan.discovery.ejections",
            () => read().Select(service => MeasurementOf(service.Key, service.Value.Ejections)),
            "{ejection}",
            "How often this program stopped using an instance for a time, because it failed or did not answer.");
    }

    private static Measurement<long> MeasurementOf(string service, long value) =>
        new(value, new KeyValuePair<string, object?>("sampan.service", service));
}
