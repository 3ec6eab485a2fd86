using Sampan.Base;

namespace Sampan.MultiRaft.Tests.Fixture;

/// <summary>Runs workers on request, one after the other, in the order in which they were added.</summary>
internal sealed class ManualRunner : IWorkerRunner
{
    private readonly List<Handle> _handles = [];
    private readonly ManualTime _time;
    private readonly HashSet<string> _held = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TimeSpan> _longest = new(StringComparer.Ordinal);
    private IWorkerOwner? _owner;
    private bool _stopped;

    /// <summary>Creates a runner with a manual clock.</summary>
    public ManualRunner(ManualTime time) => _time = time;

    /// <inheritdoc/>
    public IWorkerHandle Add(IWorker worker, string thread)
    {
        var handle = new Handle(worker, _held);
        _handles.Add(handle);
        return handle;
    }

    /// <inheritdoc/>
    public void Start(IWorkerOwner owner)
    {
        _owner = owner;
        foreach (var handle in _handles)
        {
            handle.Wake();
        }
    }

    /// <inheritdoc/>
    public void Stop()
    {
        _stopped = true;
        var owner = _owner;
        _owner = null;
        owner?.WorkersEnded();
    }

    /// <summary>
    /// Runs each due worker once. Returns whether there was any. An exception of a worker stops all workers and is
    /// thrown to the test.
    /// </summary>
    public bool RunDue()
    {
        var any = false;
        foreach (var handle in _handles)
        {
            var begin = _time.GetTimestamp();
            any |= !_stopped && Run(handle, new Instant(begin));
            var took = new TimeSpan(_time.GetTimestamp() - begin);
            _longest[handle.Name] = took > Longest(handle.Name) ? took : Longest(handle.Name);
        }

        return any;
    }

    /// <summary>The number of rounds of each worker so far.</summary>
    public IReadOnlyDictionary<string, int> Calls => _handles.ToDictionary(
        handle => handle.Name, handle => handle.Calls, StringComparer.Ordinal);

    /// <summary>The duration of a worker's longest round so far.</summary>
    public TimeSpan Longest(string worker) => _longest.GetValueOrDefault(worker);

    /// <summary>The number of calls that its workers have left behind.</summary>
    public int Detachments => _handles.Sum(handle => handle.Detachments);

    /// <summary>Does what the watchdog does during a slow call. The worker can then run inside that call.</summary>
    public bool TryDetach(string worker) =>
        _handles.Single(handle => string.Equals(handle.Name, worker, StringComparison.Ordinal)).TryDetach();

    /// <summary>Pauses a worker. Its input waits.</summary>
    public void Hold(string worker) => _held.Add(worker);

    /// <summary>Continues a paused worker.</summary>
    public void LetGo(string worker) => _held.Remove(worker);

    private bool Run(Handle handle, Instant now)
    {
        try
        {
            return handle.RunIfDue(now);
        }
        catch (Exception exception)
        {
            _owner?.WorkerFailed(handle.Name, exception);
            Stop();
            throw;
        }
    }

    private sealed class Handle(IWorker worker, HashSet<string> held) : IWorkerHandle
    {
        private Instant _due = Instant.Never;
        private bool _woken;

        public string Name => worker.Name;

        public int Calls { get; private set; }

        public int Detachments { get; private set; }

        public void Wake() => _woken = true;

        void IWorkerHandle.Detach() => TryDetach();

        public bool TryDetach()
        {
            if (worker is not IDetachableWorker detachable || !detachable.TryDetach())
            {
                return false;
            }

            Detachments++;
            Wake();
            return true;
        }

        public bool RunIfDue(Instant now)
        {
            if (held.Contains(worker.Name) || (!_woken && _due > now))
            {
                return false;
            }

            _woken = false;
            Calls++;
            _due = worker.RunOnce();
            return true;
        }
    }
}
