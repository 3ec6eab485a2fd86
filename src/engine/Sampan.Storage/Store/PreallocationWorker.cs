using Sampan.Base;
using Sampan.MultiRaft;
using Sampan.Storage.Log;

namespace Sampan.Store;

/// <summary>
/// Keeps preallocated segments of the log ready, so that an append never has to create one. Each round does one step.
/// The worker checks the log at regular intervals, because the log does not notify it. On a full disk it checks less
/// often, because each attempt briefly uses the remaining space. It also measures the free space.
/// </summary>
internal sealed class PreallocationWorker : IWorker
{
    private const int RetryDelayWhenFull = 10;

    // Groups with the same load compact their logs at the same time, which frees many segments at once. A busy log
    // keeps them. Otherwise it would soon fill new ones with zeros, and so write each byte twice.
    private const int BusySurplusMax = 8;

    // A log is busy for this long after it has grown by a segment.
    private static readonly TimeSpan _busyTime = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan _measureInterval = TimeSpan.FromSeconds(1);

    private readonly SegmentedLog _log;
    private readonly LogSpace _space;
    private readonly TimeProvider _time;
    private readonly TimeSpan _interval;
    private readonly IStoreEvents _events;
    private bool _wasFull;
    private int _segmentCount;
    private Instant _busyUntil;
    private Instant _measureAt;

    /// <summary>Creates a worker that checks the log once per interval.</summary>
    public PreallocationWorker(
        SegmentedLog log, LogSpace space, TimeProvider time, TimeSpan interval, IStoreEvents events)
    {
        _log = log;
        _space = space;
        _time = time;
        _interval = interval;
        _events = events;
        _segmentCount = log.SegmentCount;
    }

    /// <inheritdoc/>
    public string Name => "log-spares";

    /// <inheritdoc/>
    public Instant RunOnce()
    {
        var count = _log.SegmentCount;
        (_busyUntil, _segmentCount) = (count > _segmentCount ? Now.After(_busyTime) : _busyUntil, count);
        var status = _log.Preallocate(Now < _busyUntil && !_log.MustSpareRoom ? BusySurplusMax : 0);
        Report();
        if (_measureAt <= Now)
        {
            _measureAt = Now.After(_measureInterval);
            _space.Measure();
        }

        return status switch
        {
            PreallocationStatus.Working => Instant.Zero,
            PreallocationStatus.NoSpace => Now.After(_interval * RetryDelayWhenFull),
            _ => Now.After(_interval),
        };
    }

    // Workers use instants since the origin of the clock.
    private Instant Now => new(_time.GetElapsedTime(0, _time.GetTimestamp()).Ticks);

    private void Report()
    {
        if (_log.MustSpareRoom == _wasFull)
        {
            return;
        }

        _wasFull = !_wasFull;
        _events.OnRemark(_wasFull
            ? "the disk has no space for the log: proposals are refused, and entries wait, until there is space again"
            : "the disk has space for the log again: proposals are accepted");
    }
}
