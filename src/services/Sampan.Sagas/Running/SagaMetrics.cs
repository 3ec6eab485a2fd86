using System.Diagnostics.Metrics;

namespace Sampan.Running;

/// <summary>Reports how many sagas this instance executes, and how long they take. Any thread.</summary>
internal sealed class SagaMetrics
{
    private const string NameTag = "sampan.saga.name";

    private readonly Histogram<double> _durations;

    // Guards _hosts.
    private readonly Lock _gate = new();
    private readonly List<(string Name, SagaHost Host)> _hosts = [];

    /// <summary>Adds the instruments to a meter.</summary>
    public SagaMetrics(Meter meter)
    {
        _durations = meter.CreateHistogram(
            "sampan.saga.duration",
            "s",
            "How long sagas took until their end.",
            tags: null,
            new InstrumentAdvice<double>
            {
                // Two calls need milliseconds, and a saga that waits for a repair can take days.
                HistogramBucketBoundaries = [0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 600, 3600],
            });
        meter.CreateObservableGauge(
            "sampan.saga.open",
            () => Read(host => host.Running.Owners.Count),
            description: "Sagas that this instance executes. A saga that waits belongs to no instance.");
        meter.CreateObservableGauge(
            "sampan.saga.failing",
            () => Read(host => host.Failing),
            description: "Sagas of all instances that have an alarm, up to 1,000.");
    }

    /// <summary>Adds the sagas with one name.</summary>
    public void Add(string name, SagaHost host)
    {
        lock (_gate)
        {
            _hosts.Add((name, host));
        }
    }

    /// <summary>Reports the end of a saga.</summary>
    public void Ended(string name, SagaState state, TimeSpan duration) => _durations.Record(
        Math.Max(0, duration.TotalSeconds),
        new KeyValuePair<string, object?>(NameTag, name),
        new KeyValuePair<string, object?>("sampan.saga.state", state.ToString()));

    private IEnumerable<Measurement<int>> Read(Func<SagaHost, int> select)
    {
        lock (_gate)
        {
            return
            [
                .. _hosts.Select(saga => new Measurement<int>(
                    select(saga.Host),
                    new KeyValuePair<string, object?>(NameTag, saga.Name))),
            ];
        }
    }
}
