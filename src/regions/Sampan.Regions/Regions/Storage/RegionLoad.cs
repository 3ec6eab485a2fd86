using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Storage;

/// <summary>
/// Counts the requests of a region, and keeps some of their keys, at which a busy region is split. Not thread-safe.
/// </summary>
internal sealed class RegionLoad
{
    private const int SamplesMax = 64;
    private const int SampleEvery = 16;

    private readonly List<byte[]> _samples = [];
    private long _requests;
    private int _next;

    // The times of the first and the last counted command; 0 if there is none.
    private long _firstTicks;
    private long _lastTicks;

    // How many sampled writes in a row had a higher key than the one before, and the key of the last.
    private int _ascending;
    private byte[] _written = [];

    /// <summary>The key of a recent write, if the keys of writes ascend; otherwise null.</summary>
    public byte[]? AscendingKey => _ascending >= SamplesMax ? _written : null;

    /// <summary>The range has changed, so earlier writes do not show where the next ones will be.</summary>
    public void RangeChanged() => _ascending = 0;

    /// <summary>Counts applied commands.</summary>
    public void AddWrites(ReadOnlySpan<Command> commands)
    {
        foreach (var command in commands)
        {
            (_firstTicks, _lastTicks) = (_firstTicks == 0 ? command.TimeTicks : _firstTicks, command.TimeTicks);
            if (Count(command.Payload, isWrite: true)
                && RegionFormat.FirstKeyOf(command.Payload) is { Length: > 0 } key)
            {
                _ascending = key.Span.SequenceCompareTo(_written) > 0 ? Math.Min(_ascending + 1, SamplesMax) : 0;
                _written = key.ToArray();
                Add(_written);
            }
        }
    }

    /// <summary>Counts a query.</summary>
    public void AddRead(ReadOnlyMemory<byte> query)
    {
        if (Count(query, isWrite: false) && RegionFormat.KeyOfQuery(query) is { Length: > 0 } key)
        {
            Add(key.ToArray());
        }
    }

    /// <summary>Returns what was measured since the previous call.</summary>
    public Measured Take()
    {
        var sorted = _samples.ToArray();
        Array.Sort(sorted, static (one, other) => one.AsSpan().SequenceCompareTo(other));
        var median = sorted.Length < SamplesMax ? null : sorted[sorted.Length / 2];
        var measured = new Measured(
            _requests,
            median,
            median is not null && sorted.Count(key => key.AsSpan().SequenceEqual(median)) * 2 >= sorted.Length)
        {
            LogTime = TimeSpan.FromTicks(_lastTicks - _firstTicks),
        };
        (_requests, _firstTicks, _lastTicks) = (0, 0, 0);
        return measured;
    }

    // Returns whether the request is sampled.
    private bool Count(ReadOnlyMemory<byte> request, bool isWrite)
    {
        var count = BatchFormat.CountOf(request, isWrite);
        _requests += count;
        return (_requests - 1) % SampleEvery < count;
    }

    private void Add(byte[] key)
    {
        if (_samples.Count < SamplesMax)
        {
            _samples.Add(key);
            return;
        }

        _samples[_next] = key;
        _next = (_next + 1) % SamplesMax;
    }

    /// <summary>The load in an interval.</summary>
    /// <param name="Requests">The number of requests.</param>
    /// <param name="MedianKey">The median of the latest sampled keys; null if there are few.</param>
    /// <param name="IsMedianKeyHot">Whether at least half of the samples have this key.</param>
    public readonly record struct Measured(long Requests, byte[]? MedianKey, bool IsMedianKeyHot)
    {
        /// <summary>The time from the first command to the last one, by their time stamps.</summary>
        public TimeSpan LogTime { get; init; }

        /// <summary>
        /// Returns the rate in an interval of this length. A replica that catches up applies the commands of a longer
        /// time, which are not its present load.
        /// </summary>
        public long PerSecond(double seconds) => (long)(Requests / Math.Max(seconds, LogTime.TotalSeconds));
    }
}
