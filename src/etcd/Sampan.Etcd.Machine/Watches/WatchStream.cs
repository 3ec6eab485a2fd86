using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Machine.Keys;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Machine.Watches;

/// <summary>
/// The watchers of one client stream, and the responses that wait for the client. If too many wait, watchers with new
/// events fall behind: they read the events later, from recent revisions or the history. One after another, so that a
/// slow client costs little memory. One caller at a time, for all streams of a <see cref="WatchTable"/>.
/// </summary>
/// <remarks>
/// A watcher is live or behind. Only the first one that is behind reads:
/// <list type="table">
/// <listheader><term>State</term><description>What happens, and what follows</description></listheader>
/// <item><term>live</term><description>It gets new events at once. If the responses have no space for them, or if
/// revisions are missing, it waits.</description></item>
/// <item><term>behind, waits</term><description>It has its place in the list. When it is the first one and the client
/// reads, it continues from recent revisions or, for older ones, searches the history.</description></item>
/// <item><term>behind, searches</term><description>A <see cref="HistorySearch"/> runs. If its revisions are compacted,
/// the watcher ends.</description></item>
/// <item><term>behind, gets missed events</term><description>It gets what the search found. Then it continues as the
/// first one or, if it must search again, as the last one.</description></item>
/// <item><term>behind, gets recent revisions</term><description>After the newest one, it is live.</description></item>
/// </list>
/// </remarks>
internal sealed class WatchStream
{
    // About what a response needs besides its events.
    private const int ResponseBytes = 128;

    private static readonly ByteString _firstKey = ByteString.CopyFrom(0);

    private readonly WatchTable _table;
    private readonly SortedDictionary<long, Watcher> _watchers = [];
    private readonly Queue<(PendingResponse Response, long SizeBytes)> _responses = new();
    private readonly ResponseMerger _merger = new();

    // The first one is the only one that reads the history or has missed events.
    private readonly LinkedList<Watcher> _behind = [];
    private ReadOnlyMemory<byte[]> _lastEvents;
    private FoundEvents? _missed;
    private long _bytes;
    private long _nextId;
    private CatchUpMemory _memory;
    private bool _isSearching;
    private bool _isClosed;

    internal WatchStream(WatchTable table) => _table = table;

    /// <summary>The number of watchers.</summary>
    public int WatcherCount => _watchers.Count;

    /// <summary>The number of watchers that have not got all events yet.</summary>
    public int BehindCount => _behind.Count;

    /// <summary>Whether the stream takes more responses. If not, the caller delays the client's requests.</summary>
    public bool HasCapacity => _bytes < _table.Options.StreamBytesMax;

    /// <summary>Whether responses wait for the client.</summary>
    public bool HasResponses => _responses.Count > 0;

    // Whether the table knows that there are new responses.
    internal bool IsReady { get; set; }

    // The position in the list of the table.
    internal int Slot { get; set; }

    // The revision that a requested progress notification waits for; null if none was requested.
    internal long? AwaitedProgress { get; private set; }

    /// <summary>
    /// Processes a request of the client. The table must know all revisions that the store has applied.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="refusal">Why the client may not watch these keys; null if it may.</param>
    public void Handle(WatchRequest request, string? refusal = null)
    {
        switch (request.RequestUnionCase)
        {
            case WatchRequest.RequestUnionOneofCase.CreateRequest:
                Create(request.CreateRequest, refusal);
                break;
            case WatchRequest.RequestUnionOneofCase.CancelRequest:
                Cancel(request.CancelRequest.WatchId);
                break;
            case WatchRequest.RequestUnionOneofCase.ProgressRequest when _watchers.Count > 0:
                AwaitedProgress = 0;
                AwaitProgress();
                break;
            default:
                // As in etcd, a request of an unknown kind has no effect.
                break;
        }
    }

    /// <summary>
    /// Removes the next responses, until they have this size. The events of a watcher are one response, as in etcd's
    /// answer from the history. Afterwards, watchers that are behind can continue.
    /// </summary>
    public void Take(List<PendingResponse> into, long bytesMax)
    {
        for (var bytes = 0L; bytes < bytesMax && _responses.TryDequeue(out var next);)
        {
            bytes += next.SizeBytes;
            _bytes -= next.SizeBytes;
            _merger.Add(next.Response, into);
        }

        _merger.Finish(into);
        if (_responses.Count == 0)
        {
            _lastEvents = default;
        }

        CatchUp();
    }

    /// <summary>Stops the watchers that are behind, or lets them continue.</summary>
    public void SetMemory(CatchUpMemory memory)
    {
        _memory = memory;
        CatchUp();
    }

    /// <summary>
    /// Sends the periodic progress notification to all watchers that requested it, have got all events, and had none
    /// since the last call.
    /// </summary>
    public void NotifyIdle()
    {
        foreach (var watcher in _watchers.Values)
        {
            if (watcher is { WantsProgress: true, IsIdle: true, IsLive: true } && watcher.Next <= _table.Revision + 1)
            {
                Add(new PendingResponse { WatchId = watcher.Id, Revision = _table.Revision });
            }

            watcher.IsIdle = true;
        }
    }

    // Passes the selected events of a revision to a live watcher.
    internal void Deliver(Watcher watcher, long revision)
    {
        if (HasCapacity)
        {
            Send(watcher, revision);
            return;
        }

        watcher.Selection.Take();
        watcher.Next = revision;
        FallBehind(watcher);
    }

    // Revisions are missing. Live watchers that need them must read the history.
    internal void Miss(long firstRevision, long lastRevision)
    {
        foreach (var watcher in _watchers.Values.Where(watcher => watcher.IsLive))
        {
            watcher.Next = Math.Max(watcher.Next, firstRevision);
            if (watcher.Next <= lastRevision)
            {
                FallBehind(watcher);
            }
        }

        CatchUp();
    }

    // The first watcher that is behind reads the history; null if the client has canceled it.
    internal Watcher? GetSearching()
    {
        var watcher = _behind.First?.Value;
        _isSearching = watcher is not null;
        return watcher;
    }

    internal void Complete(HistorySearch search)
    {
        _isSearching = false;
        var watcher = search.Watcher;
        if (_isClosed)
        {
            return;
        }

        if (watcher.Behind is null)
        {
            // The client has canceled it.
            CatchUp();
            return;
        }

        Invariant.Holds(ReferenceEquals(_behind.First?.Value, watcher) && _missed is null);
        if (search.Found is { } found)
        {
            watcher.IsAdmitted = true;
            _missed = found;
            _table.MissedChanges += found.ChangeCount;
        }
        else
        {
            Remove(watcher);
            Add(new PendingResponse
            {
                WatchId = watcher.Id,
                // As in etcd.
                Revision = 0,
                IsCanceled = true,
                CompactRevision = search.CompactRevision,
            });
            AwaitProgress();
        }

        CatchUp();
    }

    internal void NotifyProgress()
    {
        if (AwaitedProgress <= _table.Revision && _behind.Count == 0)
        {
            AwaitedProgress = null;
            Add(new PendingResponse { WatchId = PendingResponse.NoWatcher, Revision = _table.Revision });
        }
    }

    internal void Close()
    {
        _isClosed = true;
        foreach (var watcher in _watchers.Values.ToArray())
        {
            Remove(watcher);
        }

        _responses.Clear();
        AwaitedProgress = null;
    }

    private void Create(WatchCreateRequest request, string? refusal)
    {
        var key = request.Key.IsEmpty ? _firstKey : request.Key;
        var range = EtcdRanges.Of(key, request.RangeEnd);
        var start = request.StartRevision;
        // The texts are etcd's.
        refusal ??= start < 0 ? "etcdserver: mvcc: required revision has been compacted"
            : range.IsEmpty ? "mvcc: watcher range is empty"
            : request.WatchId != 0 && _watchers.ContainsKey(request.WatchId)
            ? "mvcc: duplicate watch ID provided on the WatchStream"
            : null;
        var watcher = new Watcher(
            this, refusal is null ? IdOf(request) : 0, request, range, start == 0 ? _table.Revision + 1 : start);
        if (refusal is null && !_table.TryReserve(watcher.SizeBytes))
        {
            refusal = "sampan: too many watchers";
        }

        Add(new PendingResponse
        {
            WatchId = refusal is null ? watcher.Id : PendingResponse.NoWatcher,
            Revision = _table.Revision,
            IsCreated = true,
            IsCanceled = refusal is not null,
            Reason = refusal,
        });
        if (refusal is not null)
        {
            return;
        }

        _watchers.Add(watcher.Id, watcher);
        if (watcher.Next > _table.Revision)
        {
            watcher.IsAdmitted = true;
            GoLive(watcher);
        }
        else
        {
            watcher.Behind = _behind.AddLast(watcher);
            CatchUp();
        }

        AwaitProgress();
    }

    private long IdOf(WatchCreateRequest request)
    {
        if (request.WatchId != 0)
        {
            return request.WatchId;
        }

        while (_watchers.ContainsKey(_nextId))
        {
            _nextId++;
        }

        return _nextId++;
    }

    // Responses are sent in order, so no event of the watcher follows.
    private void Cancel(long id)
    {
        if (_watchers.TryGetValue(id, out var watcher))
        {
            Remove(watcher);
            Add(new PendingResponse { WatchId = id, Revision = _table.Revision, IsCanceled = true });
            CatchUp();
            AwaitProgress();
        }
    }

    private void Remove(Watcher watcher)
    {
        _watchers.Remove(watcher.Id);
        _table.Release(watcher.SizeBytes);
        if (watcher.IsLive)
        {
            watcher.IsLive = false;
            _table.Index.Remove(watcher);
        }
        else if (watcher.Behind is { } behind)
        {
            if (ReferenceEquals(_behind.First, behind))
            {
                ForgetMissed();
            }

            _behind.Remove(behind);
            watcher.Behind = null;
        }
    }

    private void GoLive(Watcher watcher)
    {
        watcher.IsLive = true;
        _table.Index.Add(watcher);
    }

    private void FallBehind(Watcher watcher)
    {
        watcher.IsLive = false;
        _table.Index.Remove(watcher);
        watcher.Behind = _behind.AddLast(watcher);
    }

    // Continues with the watchers that are behind, as long as the client reads.
    private void CatchUp()
    {
        var mayContinue = !_isClosed && _memory != CatchUpMemory.Missing;
        while (mayContinue && !_isSearching && HasCapacity && _behind.First is { } first)
        {
            var watcher = first.Value;
            if (_missed is not null)
            {
                SendMissed(watcher, _missed);
            }
            else if (watcher.Next > _table.Revision
                || (watcher.IsAdmitted && _table.Recent.Find(watcher.Next) is not null))
            {
                SendRecent(watcher);
            }
            else
            {
                _isSearching = true;
                _table.RequestSearch(this);
            }
        }

        if (!_isClosed && _memory == (_behind.Count > 0 ? CatchUpMemory.Missing : CatchUpMemory.Reserved))
        {
            _table.SetReady(this);
        }

        NotifyProgress();
    }

    private void SendMissed(Watcher watcher, FoundEvents missed)
    {
        while (HasCapacity && !missed.IsEmpty)
        {
            var events = missed.Take();
            events.SelectAll(watcher);
            Send(watcher, events.Revision);
            watcher.Next = events.Revision + 1;
        }

        if (missed.IsEmpty)
        {
            watcher.Next = missed.Until;
            ForgetMissed();
            if (watcher.Next <= _table.Revision && _table.Recent.Find(watcher.Next) is null)
            {
                // It has more to read. The other watchers do not wait until it is done.
                _behind.RemoveFirst();
                watcher.Behind = _behind.AddLast(watcher);
            }
        }
    }

    private void SendRecent(Watcher watcher)
    {
        while (HasCapacity && _table.Recent.Find(watcher.Next) is { } events)
        {
            events.SelectAll(watcher);
            if (!watcher.Selection.IsEmpty)
            {
                Send(watcher, events.Revision);
            }

            watcher.Next++;
        }

        if (watcher.Next > _table.Revision)
        {
            _behind.RemoveFirst();
            watcher.Behind = null;
            GoLive(watcher);
        }
    }

    private void ForgetMissed()
    {
        _table.MissedChanges -= _missed?.ChangeCount ?? 0;
        _missed = null;
    }

    // A client continues after the revision of a notification. So it waits until all watchers have reached their start
    // revision, also on a member that is behind the one where the client was before.
    private void AwaitProgress()
    {
        if (AwaitedProgress is null)
        {
            return;
        }

        AwaitedProgress = _watchers.Count == 0 ? null : _watchers.Values.Max(watcher => watcher.Next) - 1;
        NotifyProgress();
        if (AwaitedProgress > _table.Revision)
        {
            _table.AwaitRevision(this);
        }
    }

    private void Send(Watcher watcher, long revision)
    {
        var events = watcher.Selection.Take();
        watcher.IsIdle = false;
        _table.EventCount += events.Length;
        Add(new PendingResponse
        {
            WatchId = watcher.Id,
            Revision = revision,
            CanFragment = watcher.CanFragment,
            Events = events,
        });
    }

    private void Add(in PendingResponse response)
    {
        // Watchers of the same keys share the bytes of their events.
        var bytes = (long)ResponseBytes;
        if (!response.Events.Equals(_lastEvents))
        {
            bytes += WatchResponses.SizeOf(response.Events.Span);
        }

        _lastEvents = response.Events;
        _responses.Enqueue((response, bytes));
        _bytes += bytes;
        _table.SetReady(this);
    }
}
