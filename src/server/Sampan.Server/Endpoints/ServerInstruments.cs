using System.Diagnostics.Metrics;
using Sampan.Grpc;

namespace Sampan.Server.Endpoints;

/// <summary>
/// The metrics of a member as instruments of the meter <c>Sampan.Server</c>. Instruments cannot wait for a group, so a
/// job reads the values, but only while something listens to the meter.
/// </summary>
internal sealed class ServerInstruments : IDisposable
{
    /// <summary>The interval at which the values are read.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly Meter _meter = new("Sampan.Server");
    private readonly Dictionary<string, Instrument> _created = new(StringComparer.Ordinal);

    // Guards the values, which exporters read on their own threads.
    private readonly Lock _gate = new();
    private ILookup<string, MetricSample>? _values;

    /// <summary>Reads the values once. The first call creates instruments, so that listeners find the meter.</summary>
    public async Task UpdateAsync(Func<MetricsText, Task> write)
    {
        if (_created.Count > 0 && !_created.Values.Any(instrument => instrument.Enabled))
        {
            return;
        }

        List<MetricSample> samples = [];
        await write(new MetricsText { Values = samples }).ConfigureAwait(false);
        lock (_gate)
        {
            _values = samples.ToLookup(sample => sample.Name, StringComparer.Ordinal);
        }

        foreach (var (name, help, isCounter, _, _) in samples.Where(sample => !_created.ContainsKey(sample.Name)))
        {
            _created[name] = isCounter
                ? _meter.CreateObservableCounter(name, () => Read(name), unit: null, help)
                : _meter.CreateObservableGauge(name, () => Read(name), unit: null, help);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _meter.Dispose();

    private IEnumerable<Measurement<double>> Read(string name)
    {
        lock (_gate)
        {
            return (_values?[name] ?? []).Select(sample => new Measurement<double>(
                sample.Value, sample.Labels.Select(label => KeyValuePair.Create(label.Name, (object?)label.Value))));
        }
    }
}
