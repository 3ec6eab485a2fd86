namespace Sampan.Grpc;

/// <summary>
/// A Prometheus histogram of durations: each bucket counts the durations up to its upper bound. Any thread.
/// </summary>
internal sealed class DurationHistogram
{
    // Guards the counts and the sum, which must be consistent. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private readonly long[] _counts;
    private double _sumSeconds;

    /// <summary>
    /// Creates a histogram with these upper bounds in ascending order, and a last bucket without a bound.
    /// </summary>
    public DurationHistogram(IReadOnlyList<double> boundsSeconds)
    {
        BoundsSeconds = boundsSeconds;
        _counts = new long[boundsSeconds.Count + 1];
    }

    /// <summary>The upper bounds of the buckets. The last bucket has none.</summary>
    public IReadOnlyList<double> BoundsSeconds { get; }

    /// <summary>The buckets that etcd uses for syncs: 1 ms, doubled thirteen times.</summary>
    public static DurationHistogram ForSyncs() =>
        new([.. Enumerable.Range(0, 14).Select(power => 0.001 * (1 << power))]);

    /// <summary>The buckets that etcd uses for round trips to members: 0.1 ms, doubled fifteen times.</summary>
    public static DurationHistogram ForRoundTrips() =>
        new([.. Enumerable.Range(0, 16).Select(power => 0.0001 * (1 << power))]);

    /// <summary>Adds a duration.</summary>
    public void Add(TimeSpan duration)
    {
        var seconds = duration.TotalSeconds;
        var bucket = 0;
        while (bucket < BoundsSeconds.Count && seconds > BoundsSeconds[bucket])
        {
            bucket++;
        }

        lock (_gate)
        {
            _counts[bucket]++;
            _sumSeconds += seconds;
        }
    }

    /// <summary>The count of each bucket, not cumulative, and the sum of all durations.</summary>
    public (long[] Counts, double SumSeconds) Read()
    {
        lock (_gate)
        {
            return ([.. _counts], _sumSeconds);
        }
    }
}
