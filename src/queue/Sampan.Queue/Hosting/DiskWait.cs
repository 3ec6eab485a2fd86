using Sampan.Io;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Queue.Hosting;

/// <summary>
/// Makes committed commands wait while their batches cannot be written, usually because the disk is full. The member
/// keeps running, and refuses new messages meanwhile. Any thread.
/// </summary>
internal sealed class DiskWait(TimeProvider time, Action<string> warn)
{
    private static readonly TimeSpan _retryInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan _warningInterval = TimeSpan.FromMinutes(1);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private int _waiting;
    private string _reason = string.Empty;
    private long? _warnedAt;
    private bool _isStopping;

    /// <summary>Whether the store stops, so that no command waits anymore.</summary>
    public bool IsStopping
    {
        get
        {
            lock (_gate)
            {
                return _isStopping;
            }
        }
    }

    /// <summary>Returns why new messages are refused; null if no command waits.</summary>
    public RaftException? Objection()
    {
        lock (_gate)
        {
            return _waiting > 0 ? new RaftException(RaftErrorCode.NoSpace, RequestOutcome.NotApplied, _reason) : null;
        }
    }

    /// <summary>Ends all waits, so that the store can stop.</summary>
    public void BeginStop()
    {
        lock (_gate)
        {
            _isStopping = true;
        }
    }

    /// <summary>Blocks the apply worker for a moment. Returns whether it should retry its write.</summary>
    public bool Wait(FileSystemException failure)
    {
        var reason = "the message queue waits until it can write to the disk again: " + failure.Failure switch
        {
            FileFailure.NoSpace => "free space on the disk, or enlarge it",
            FileFailure.TooManyOpen => "raise the limit of open files",
            _ => "close the other application that uses its files",
        };
        bool warns;
        lock (_gate)
        {
            warns = _warnedAt is not { } warnedAt || time.GetElapsedTime(warnedAt) >= _warningInterval;
            (_waiting, _reason, _warnedAt) = (_waiting + 1, reason, warns ? time.GetTimestamp() : _warnedAt);
        }

        if (warns)
        {
            warn($"{reason} ({failure.Message})");
        }

        using var isOver = new ManualResetEventSlim();
        using var timer = time.CreateTimer(_ => isOver.Set(), state: null, _retryInterval, Timeout.InfiniteTimeSpan);
        isOver.Wait();
        lock (_gate)
        {
            _waiting--;
            return !_isStopping;
        }
    }
}
