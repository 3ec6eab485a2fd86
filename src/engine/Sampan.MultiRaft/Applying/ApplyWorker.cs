using Sampan.Base;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Applying;

/// <summary>
/// Decides which state machine takes its next step. The work of a group is serial, and groups alternate after one step
/// each. No group waits for a slow step of another one (I-50): that step keeps its thread and the group's queue, and
/// the worker continues on another thread. The <see cref="LongSteps"/> get a thread of their own from the start.
/// </summary>
/// <remarks>
/// Why a detached step shares nothing with its worker:
/// 1. During a step, the thread uses only the step's queue and its <see cref="ApplySteps"/>.
/// 2. <see cref="TryDetach"/> succeeds only during a step. It parks the queue and gives the worker new buffers.
/// 3. After the step, the thread learns under the same lock that it was detached, and only posts the queue's return.
/// </remarks>
internal sealed class ApplyWorker : IDetachableWorker
{
    // The watchdog needs some time to notice a slow step. So after such a step, the next one is detached at once.
    private static readonly TimeSpan _slowStep = TimeSpan.FromMilliseconds(20);

    private readonly MonotonicClock _clock;
    private readonly Func<bool, ApplySteps> _createSteps;
    private readonly TimeSpan _slice;

    // Limited by <see cref="ApplyBudget"/> and by the open requests.
    private readonly Mailbox<ApplyWork> _mailbox = new();
    private readonly List<ApplyWork> _mail = [];

    // The queues with work, each once.
    private readonly Queue<ApplyQueue> _scheduled = new();

    // The queues whose work may wait until the end of the current delay, each once.
    private readonly List<ApplyQueue> _delayed = [];
    private Instant _delayEnd = Instant.Zero;
    private IWorkerHandle? _handle;

    // Guards the fields below during a step. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private ApplySteps _steps;
    private ApplyQueue? _stepping;

    /// <summary>
    /// Creates a worker that runs for <paramref name="slice"/> at most before it returns. The argument of
    /// <paramref name="createSteps"/> says whether they run aside.
    /// </summary>
    public ApplyWorker(string name, MonotonicClock clock, Func<bool, ApplySteps> createSteps, TimeSpan slice)
    {
        Name = name;
        _clock = clock;
        _createSteps = createSteps;
        _slice = slice;
        _steps = createSteps(false);
    }

    /// <inheritdoc/>
    public string Name { get; }

    /// <summary>
    /// How long work that <see cref="ApplyWork.MayWait"/> may wait for more, if there was such work just before.
    /// This saves wake-ups of its thread and calls of state machines.
    /// </summary>
    public TimeSpan Delay { get; init; }

    /// <summary>Sets the worker handle, before the start.</summary>
    public void Bind(IWorkerHandle handle)
    {
        _handle = handle;
        _mailbox.Bind(handle);
    }

    /// <summary>Adds work for a state machine. Any worker may call it.</summary>
    public void Enqueue(ApplyWork work) => _mailbox.Post(work, mayWait: work.MayWait);

    /// <inheritdoc/>
    public Instant RunOnce()
    {
        var now = _clock.Now;
        var end = now.After(_slice);
        var stepBegin = now;
        _steps.BeginRound(now);
        TakeMail();
        EndDelay(now);
        while (_scheduled.TryDequeue(out var queue))
        {
            if (queue.Guarded is { } guarded && LongSteps.IsNext(queue, guarded))
            {
                Lend(queue, guarded);
                continue;
            }

            if (!TryRunStep(queue, ref stepBegin))
            {
                return Instant.Never;
            }

            Continue(queue);
            if (stepBegin >= end)
            {
                break;
            }
        }

        if (_scheduled.Count > 0 || Delay == TimeSpan.Zero)
        {
            return _scheduled.Count > 0 ? Instant.Zero : Instant.Never;
        }

        var isDelaying = now < _delayEnd;
        _mailbox.SetPolled(isDelaying);
        return isDelaying ? _delayEnd : _mailbox.IsEmpty ? Instant.Never : Instant.Zero;
    }

    /// <inheritdoc/>
    public bool TryDetach()
    {
        lock (_gate)
        {
            if (_stepping is null)
            {
                return false;
            }

            _stepping.Parked = [];
            _stepping = null;
            _steps = _createSteps(false);
            return true;
        }
    }

    // Returns false if the step was detached. Another thread may then run this worker.
    private bool TryRunStep(ApplyQueue queue, ref Instant now)
    {
        var steps = _steps;
        lock (_gate)
        {
            _stepping = queue;
        }

        if (queue.WasSlow)
        {
            _handle?.Detach();
        }

        var begin = now;
        steps.RunStep(queue);
        now = _clock.Now;
        queue.WasSlow = now.Since(begin) > _slowStep;
        lock (_gate)
        {
            if (steps == _steps)
            {
                _stepping = null;
                return true;
            }
        }

        Enqueue(new ApplyWork(queue) { IsReturn = true });
        return false;
    }

    private void Continue(ApplyQueue queue)
    {
        queue.IsScheduled = queue.Works.Count > 0 || queue.HasReadDue;
        if (queue.IsScheduled)
        {
            _scheduled.Enqueue(queue);
        }
    }

    private void TakeMail()
    {
        _mailbox.TakeAll(_mail);
        foreach (var work in _mail)
        {
            var queue = work.Queue;
            if (queue.Parked is { } parked)
            {
                Park(work, parked);
                continue;
            }

            if (work.MayWait && queue.Joinable is { Entries.Count: < ApplySteps.StepEntriesMax } last)
            {
                last.Entries.AddRange(work.Entries);
                last.Waiters.AddRange(work.Waiters);
                continue;
            }

            queue.Joinable = work.MayWait ? work : null;
            queue.Works.Enqueue(work);
            if (!work.MayWait || queue.Works.Count > 1)
            {
                Schedule(queue);
            }
            else if (!queue.IsDelayed)
            {
                queue.IsDelayed = true;
                _delayed.Add(queue);
            }
        }

        _mail.Clear();
    }

    private void Lend(ApplyQueue queue, IGuardedStateMachine machine)
    {
        queue.Parked = [];
        machine.RunAside(() =>
        {
            _createSteps(true).RunStep(queue);
            Enqueue(new ApplyWork(queue) { IsReturn = true });
        });
    }

    // A queue that another thread has still counts as scheduled.
    private void Park(ApplyWork work, List<ApplyWork> parked)
    {
        if (!work.IsReturn)
        {
            parked.Add(work);
            return;
        }

        parked.ForEach(work.Queue.Works.Enqueue);
        work.Queue.Parked = null;

        // Later entries must not join an item that is no longer the last one.
        work.Queue.Joinable = null;
        Continue(work.Queue);
    }

    private void EndDelay(Instant now)
    {
        if (_delayEnd <= now && _delayed.Count > 0)
        {
            _delayEnd = now.After(Delay);
            foreach (var queue in _delayed)
            {
                queue.IsDelayed = false;
                Schedule(queue);
            }

            _delayed.Clear();
        }
    }

    private void Schedule(ApplyQueue queue)
    {
        if (!queue.IsScheduled && queue.Works.Count > 0)
        {
            queue.IsScheduled = true;
            _scheduled.Enqueue(queue);
        }
    }
}
