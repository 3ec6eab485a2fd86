using Sampan.Base;

namespace Sampan.Routing;

/// <summary>
/// Decides when a client sends the batches of its regions. With few requests in progress, a batch leaves at once.
/// Otherwise it waits for their answers, and leaves with the next requests of their callers. Any thread.
/// </summary>
/// <remarks>
/// Without the wait, busy callers drift apart until each has its own call, log entry and sync, most of all with many
/// regions. The time limit keeps a region without a leader from delaying the others more than once.
/// </remarks>
internal sealed class BatchRounds(IRegionDirectory directory, TimeProvider time) : ICompletion
{
    private const int SentMax = 8;

    // When 256 callers wait, their requests are sent at once. A write across regions has three steps.
    private const int StepsOfCaller = 3, WaitingStepsMax = 256 * StepsOfCaller;

    // Longer than the round trip of writes to many regions, also on a slow machine.
    private static readonly TimeSpan _waitMax = TimeSpan.FromMilliseconds(20);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private List<ICompletion> _batches = [];
    private int _waitingSteps;
    private bool _isPosted;
    private ITimer? _timer;

    // The requests in progress that were sent in this period. A period ends when a wait reaches its limit.
    private int _sent;
    private long _period;

    /// <summary>Counts a request, which may have begun a batch. That batch is completed when it shall leave.</summary>
    public void Add(ICompletion? begun, bool isStep = false)
    {
        lock (_gate)
        {
            _waitingSteps += isStep ? 1 : StepsOfCaller;
            if (begun is not null)
            {
                _batches.Add(begun);
            }

            Decide();
        }
    }

    /// <summary>Counts the requests of a batch that leaves, and returns the period for <see cref="End"/>.</summary>
    public long Begin(int requests)
    {
        lock (_gate)
        {
            _sent += requests;
            return _period;
        }
    }

    /// <summary>A batch has its answer, and its callers are posted.</summary>
    public void End(long period, int requests)
    {
        lock (_gate)
        {
            _sent -= period == _period ? requests : 0;
            Decide();
        }
    }

    /// <summary>Sends the waiting batches.</summary>
    public void Complete()
    {
        List<ICompletion> leaving;
        lock (_gate)
        {
            leaving = _batches;
            _batches = [];
            _waitingSteps = 0;
        }

        directory.SendTogether(() => leaving.ForEach(static batch => batch.Complete()));
        lock (_gate)
        {
            _isPosted = false;
            Decide();
        }
    }

    // The caller holds the lock.
    private void Decide()
    {
        if (_isPosted || _batches.Count == 0)
        {
            return;
        }

        if (_sent < SentMax || _waitingSteps >= WaitingStepsMax)
        {
            // This runs behind the callers that have just got their answers, and add their next requests.
            _timer?.Dispose();
            (_isPosted, _timer) = (true, null);
            directory.Post(this);
            return;
        }

        _timer ??= time.CreateTimer(_ => EndPeriod(), state: null, _waitMax, Timeout.InfiniteTimeSpan);
    }

    private void EndPeriod()
    {
        lock (_gate)
        {
            (_sent, _period) = (0, _period + 1);
            Decide();
        }
    }
}
