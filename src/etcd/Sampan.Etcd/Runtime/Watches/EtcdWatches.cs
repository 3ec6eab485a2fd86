using Sampan.Base;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Watches;
using Sampan.MultiRaft.Abstractions;
using Sampan.Mvcc;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Runtime.Watches;

/// <summary>
/// The watchers of one store. It observes the state machine, passes new revisions to the watchers, and reads the
/// history for those that are behind. <see cref="RunAsync"/> does this until it is canceled. Any thread.
/// </summary>
internal sealed class EtcdWatches : IRevisionObserver
{
    // While a view is in use, the store copies what it changes. So a new one is requested from time to time.
    private const int SearchesPerView = 256;

    // If several revisions concern many streams, the next ones wait for this time. Each stream then gets more events in
    // one message, which costs little more than a message with one event.
    private const int ManyStreams = 16;

    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(10);

    // While the store has no usable state, it cannot answer.
    private static readonly TimeSpan _retryDelay = TimeSpan.FromMilliseconds(100);

    private readonly RevisionInbox _inbox = new();

    // Guards the fields below. The lock of the inbox may be taken while it is held.
    private readonly Lock _gate = new();
    private readonly WatchTable _table;
    private readonly Dictionary<WatchStream, WatchCall> _calls = [];
    private readonly List<WatchStream> _ready = [];
    private readonly Prng _prng;

    /// <summary>Creates it without watchers.</summary>
    public EtcdWatches(WatchOptions options)
    {
        _table = new WatchTable(options);
        _prng = new Prng(options.Seed);
    }

    /// <summary>New revisions arrived, which <see cref="PassOn"/> takes.</summary>
    internal LoopSignal Arrived { get; } = new();

    /// <summary>Watchers wait for a <see cref="Search"/> in a view of the present state.</summary>
    internal LoopSignal Searches { get; } = new();

    /// <inheritdoc/>
    public void OnReset(long revision)
    {
        _inbox.Reset(revision);
        Arrived.Set();
    }

    /// <inheritdoc/>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        if (_inbox.Add(revision, changes))
        {
            Arrived.Set();
        }
    }

    /// <summary>Returns the current numbers.</summary>
    public WatchCounts GetCounts()
    {
        lock (_gate)
        {
            return new WatchCounts(_table.StreamCount, _table.WatcherCount, _table.BehindCount, _table.EventCount);
        }
    }

    /// <summary>Serves the watchers until it is canceled. Call it once.</summary>
    public async Task RunAsync(IGroupDirectory groups, TimeProvider time, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task[] tasks = [PassOnAsync(time, ended.Token), SearchAsync(groups, time, ended.Token)];
        var first = await Task.WhenAny(tasks).ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);
    }

    /// <summary>Opens a stream.</summary>
    internal WatchCall Open()
    {
        lock (_gate)
        {
            var call = new WatchCall(_table.Open());
            _calls.Add(call.Stream, call);
            _inbox.SetNeeded(true);
            return call;
        }
    }

    /// <summary>Closes a stream with its watchers.</summary>
    internal void Close(WatchCall call)
    {
        lock (_gate)
        {
            _calls.Remove(call.Stream);
            _table.Close(call.Stream);
            _inbox.SetNeeded(_calls.Count > 0);
        }
    }

    /// <summary>Processes a request. Returns whether the next one may follow immediately.</summary>
    internal bool Handle(WatchCall call, WatchRequest request, string? refusal)
    {
        lock (_gate)
        {
            // A watcher gets the events after its creation, so the table must know all that were before.
            _inbox.MoveTo(_table);
            call.Stream.Handle(request, refusal);
            WakeUp();
            return call.Stream.HasCapacity;
        }
    }

    /// <summary>Whether a stream takes more responses.</summary>
    internal bool HasCapacity(WatchCall call)
    {
        lock (_gate)
        {
            return call.Stream.HasCapacity;
        }
    }

    /// <summary>The bytes of responses at which a stream stops encoding further ones.</summary>
    internal long StreamBytesMax => _table.Options.StreamBytesMax;

    /// <inheritdoc cref="WatchStream.SetMemory"/>
    internal void SetMemory(WatchCall call, CatchUpMemory memory)
    {
        lock (_gate)
        {
            call.Stream.SetMemory(memory);
            WakeUp();
        }
    }

    /// <summary>
    /// Takes the next responses of a stream, until they have this size. Returns whether a watcher of it is behind.
    /// </summary>
    internal bool Take(WatchCall call, List<PendingResponse> into, long bytesMax)
    {
        bool isBehind;
        lock (_gate)
        {
            call.Stream.Take(into, bytesMax);
            isBehind = call.Stream.BehindCount > 0;
            WakeUp();
        }

        call.Capacity.Set();
        return isBehind;
    }

    /// <summary>Sends the periodic progress notifications of a stream.</summary>
    internal void NotifyIdle(WatchCall call)
    {
        lock (_gate)
        {
            _inbox.MoveTo(_table);
            call.Stream.NotifyIdle();
            WakeUp();
        }
    }

    /// <summary>Adds up to a tenth to an interval, so that streams which began together differ.</summary>
    internal TimeSpan Spread(TimeSpan interval)
    {
        lock (_gate)
        {
            return interval + _prng.NextBelow(interval / 10);
        }
    }

    /// <summary>Passes new revisions to the watchers. Returns whether the next ones wait for an interval.</summary>
    internal bool PassOn()
    {
        lock (_gate)
        {
            var revisions = _inbox.MoveTo(_table);
            var streams = WakeUp();
            return revisions > 1 && streams >= ManyStreams;
        }
    }

    /// <summary>
    /// Searches a view for watchers that are behind, and returns each search before its result is used. Revisions and
    /// requests can arrive meanwhile; the simulator decides which.
    /// </summary>
    internal IEnumerable<HistorySearch> Search(MvccView view)
    {
        for (var i = 0; i < SearchesPerView && TryTakeSearch(view.Revision) is { } search; i++)
        {
            search.Run(view);
            yield return search;
            lock (_gate)
            {
                _inbox.MoveTo(_table);
                search.Complete();
                WakeUp();
            }
        }
    }

    private async Task PassOnAsync(TimeProvider time, CancellationToken cancellation)
    {
        while (true)
        {
            await Arrived.WaitAsync(cancellation).ConfigureAwait(false);
            if (PassOn())
            {
                await Task.Delay(_interval, time, cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task SearchAsync(IGroupDirectory groups, TimeProvider time, CancellationToken cancellation)
    {
        while (true)
        {
            await Searches.WaitAsync(cancellation).ConfigureAwait(false);
            using var view = await ReadViewAsync(groups, cancellation).ConfigureAwait(false);
            if (view is not null)
            {
                foreach (var _ in Search(view))
                {
                    // Each one uses its result when the next one begins.
                }
            }
            else
            {
                await Task.Delay(_retryDelay, time, cancellation).ConfigureAwait(false);
                Searches.Set();
            }
        }
    }

    // Returns null while the store has no usable state.
    private static async Task<MvccView?> ReadViewAsync(IGroupDirectory groups, CancellationToken cancellation)
    {
        if (!groups.TryGet(EtcdGroup.Id, out var group))
        {
            return null;
        }

        try
        {
            var read = await group.ReadAsync(
                EtcdCodec.Encode(EtcdQueryKind.History, []), ReadConsistency.Local, cancellation).ConfigureAwait(false);
            return read.View as MvccView;
        }
        catch (RaftException)
        {
            return null;
        }
    }

    private HistorySearch? TryTakeSearch(long viewRevision)
    {
        lock (_gate)
        {
            return _table.TryTakeSearch(viewRevision);
        }
    }

    // Wakes the tasks that have something to do, and returns the number of streams. The caller holds the lock.
    private int WakeUp()
    {
        _table.TakeReady(_ready);
        foreach (var stream in _ready)
        {
            _calls[stream].Responses.Set();
        }

        var streams = _ready.Count;
        _ready.Clear();
        if (_table.HasSearches)
        {
            Searches.Set();
        }

        return streams;
    }
}
