using Sampan.Model;

namespace Sampan.Queue.Hosting;

/// <summary>
/// Makes large requests wait at the entrance instead of in the log, where they would delay the writes of all other
/// groups. Like TCP Vegas, it admits more bytes at once only while that does not make them slower. Any thread.
/// </summary>
/// <remarks>Waiting costs throughput, so it is done only while other parts write too.</remarks>
internal sealed class BulkAdmission(Func<ulong> countOtherWrites, TimeProvider time)
{
    /// <summary>Smaller requests never wait.</summary>
    public const int BytesMin = 64 << 10;

    private const long WindowBytesMin = 256 << 10, WindowBytesMax = 32 << 20;

    private static readonly TimeSpan _tolerance = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan _holdMax = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan _fastestLifetime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _countInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan _quietTime = TimeSpan.FromSeconds(5);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Queue<(GroupId Region, long Bytes, TaskCompletionSource<long> Taken)> _waiting = new();
    private readonly Dictionary<(GroupId Region, long SizeClass), (TimeSpan Duration, long Timestamp)> _fastest = [];
    private readonly HashSet<GroupId> _stuck = [];
    private long _windowBytes = WindowBytesMin;
    private long _takenBytes;
    private (ulong Count, long ReadAt, long? ChangedAt)? _others;

    /// <summary>Runs a write to a region when it is its turn. The write returns whether it has succeeded.</summary>
    public Task RunAsync(GroupId region, long bytes, Func<Task<bool>> write) =>
        bytes < BytesMin || !HasNeighbors() ? write() : RunInTurnAsync(region, bytes, write);

    private bool HasNeighbors()
    {
        lock (_gate)
        {
            if (_others is not { } last || time.GetElapsedTime(last.ReadAt) >= _countInterval)
            {
                var (count, now) = (countOtherWrites(), time.GetTimestamp());
                _others = (count, now, _others is null || _others.Value.Count == count ? _others?.ChangedAt : now);
            }

            return _others?.ChangedAt is { } changedAt && time.GetElapsedTime(changedAt) < _quietTime;
        }
    }

    private async Task RunInTurnAsync(GroupId region, long bytes, Func<Task<bool>> write)
    {
        var turn = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _waiting.Enqueue((region, bytes, turn));
            AdmitWaiting();
        }

        var taken = await turn.Task.ConfigureAwait(false);
        var begun = time.GetTimestamp();
        using var limit = new CancellationTokenSource(_holdMax, time);
        var written = write();
        await ((Task)written).WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!written.IsCompletedSuccessfully)
        {
            // A region without a majority must not keep the window from the others.
            Return(taken, stuck: region);
            taken = 0;
        }

        var pause = await written.ConfigureAwait(false) ? Adapt(region, bytes, time.GetElapsedTime(begun)) : default;
        _ = ReturnAfterAsync(taken, pause);
    }

    // Returns how long the write has waited behind others.
    private TimeSpan Adapt(GroupId region, long bytes, TimeSpan duration)
    {
        var kind = (region, long.Log2(bytes));
        lock (_gate)
        {
            _stuck.Remove(region);
            if (!_fastest.TryGetValue(kind, out var fastest) || duration <= fastest.Duration
                || time.GetElapsedTime(fastest.Timestamp) > _fastestLifetime)
            {
                _fastest[kind] = fastest = (duration, time.GetTimestamp());
            }

            var queued = duration - (1.25 * fastest.Duration) - _tolerance;
            if (queued > TimeSpan.Zero)
            {
                _windowBytes = Math.Max(WindowBytesMin, _windowBytes - (bytes / 2));
                return queued;
            }

            _windowBytes = Math.Min(WindowBytesMax, _windowBytes + (_waiting.Count > 0 ? bytes / 2 : 0));
            return TimeSpan.Zero;
        }
    }

    // Even one write at a time can be too much, because the other members send theirs to this log too.
    private async Task ReturnAfterAsync(long bytes, TimeSpan pause)
    {
        await Task.Delay(pause, time).ConfigureAwait(false);
        Return(bytes, stuck: null);
    }

    private void Return(long bytes, GroupId? stuck)
    {
        lock (_gate)
        {
            if (stuck is { } region)
            {
                _stuck.Add(region);
            }

            _takenBytes -= bytes;
            AdmitWaiting();
        }
    }

    private void AdmitWaiting()
    {
        while (_waiting.TryPeek(out var next) && (_takenBytes == 0 || _takenBytes + next.Bytes <= _windowBytes))
        {
            var bytes = _stuck.Contains(next.Region) ? 0 : next.Bytes;
            _takenBytes += bytes;
            _waiting.Dequeue().Taken.SetResult(bytes);
        }
    }
}
