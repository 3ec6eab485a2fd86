using Sampan.Base;
using Sampan.Etcd.Machine.Watches;
using Sampan.Etcd.Runtime.Watches;
using Sampan.Model;
using Sampan.Mvcc;
using Sampan.Protocol.Etcd;
using Sampan.Simulation.Checks;

namespace Sampan.Simulation.Workloads;

/// <summary>
/// Runs <see cref="EtcdWatches"/> at one replica of the etcd state machine, in steps whose order the seed decides.
/// Clients come from other stores, read slowly, leave and come back. Limits are small, so that most watchers fall
/// behind and read recent revisions or the history.
/// </summary>
internal sealed class SimulatedWatches : IRevisionObserver
{
    private const int ReadBytes = 512;

    private static readonly WatchRequest _progressRequest = new() { ProgressRequest = new WatchProgressRequest() };

    private readonly StoreId _store;
    private readonly RevisionChecker _checker;
    private readonly Prng _prng;
    private readonly Func<MvccView> _freeze;
    private readonly EtcdWatches _watches;
    private readonly List<PendingResponse> _taken = [];
    private readonly Dictionary<WatcherChecker, Connection> _connections = [];
    private readonly byte[] _start = new byte[WatchResponses.StartBytesMax];
    private readonly ResponseHeader _identity = new() { ClusterId = 1, MemberId = 1, RaftTerm = 1 };
    private long _revision;

    // The searches in a view; null if none are under way.
    private IEnumerator<HistorySearch>? _searches;

    /// <summary>Creates a replica without watchers, whose history the function returns.</summary>
    public SimulatedWatches(StoreId store, RevisionChecker checker, Func<MvccView> freeze)
    {
        _store = store;
        _checker = checker;
        _freeze = freeze;
        _prng = new Prng(checker.DrawSeed());
        _watches = new EtcdWatches(new WatchOptions
        {
            Seed = _prng.Next(),
            StreamBytesMax = 600,
            RecentRevisionsMax = 1 + _prng.NextBelow(8),
            MissedChangesMax = 3,
            MissedChangesTotal = 30,
        });
    }

    /// <inheritdoc/>
    public void OnReset(long revision)
    {
        _revision = revision;
        _watches.OnReset(revision);
    }

    /// <inheritdoc/>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        _revision = revision;

        // Sometimes the changes are lost, as if the watchers were too slow.
        if (_prng.Chance(1, 24))
        {
            _watches.OnReset(revision);
        }
        else
        {
            _watches.OnRevision(revision, changes);
        }
    }

    /// <summary>Something happens to one of the clients.</summary>
    public void Step()
    {
        if (_prng.Chance(3, 4))
        {
            PassOn();
        }

        var client = _checker.Watchers[_prng.NextBelow(_checker.Watchers.Count)];
        if (_connections.TryGetValue(client, out var known) && known.Number != client.Connection)
        {
            // The client is at another store now.
            Disconnect(client);
        }

        if (!_connections.TryGetValue(client, out known))
        {
            if (_prng.Chance(1, 4))
            {
                Connect(client);
            }

            return;
        }

        switch (_prng.NextBelow(10))
        {
            case 0:
                Disconnect(client);
                break;
            case 1:
                Settle(client, known);
                break;
            case < 5:
                Search();
                break;
            default:
                Read(client, known, ReadBytes);
                break;
        }
    }

    private void Connect(WatcherChecker client)
    {
        var call = _watches.Open();
        _watches.Handle(call, client.Connect(), refusal: null);
        _connections.Add(client, new Connection(call, client.Connection));
    }

    private void Disconnect(WatcherChecker client)
    {
        _connections.Remove(client, out var known);
        Invariant.Holds(known is not null);
        _watches.Close(known.Call);
    }

    // The client reads everything that the store has. Without another signal, nothing may be left.
    private void Settle(WatcherChecker client, Connection connection)
    {
        _watches.Handle(connection.Call, _progressRequest, refusal: null);
        connection.HasProgress = false;
        while (PassOn() || Search() || Read(client, connection, long.MaxValue))
        {
            // Each of them can make work for the others.
        }

        client.Settled(_store, _revision, connection.HasProgress);
    }

    private bool PassOn()
    {
        var hasArrived = _watches.Arrived.TryTake();
        if (hasArrived)
        {
            _watches.PassOn();
        }

        return hasArrived;
    }

    // Continues with the present view, which can be old, or begins with a new one. Returns false if there is nothing to
    // search.
    private bool Search()
    {
        if (_searches is null && !_watches.Searches.TryTake())
        {
            return false;
        }

        _searches ??= SearchView().GetEnumerator();
        if (!_searches.MoveNext())
        {
            _searches.Dispose();
            _searches = null;
        }

        return true;
    }

    private IEnumerable<HistorySearch> SearchView()
    {
        using var view = _freeze();
        foreach (var search in _watches.Search(view))
        {
            yield return search;
        }
    }

    // As the service does: after a signal, it takes responses until there are none. Returns false if it waits.
    private bool Read(WatcherChecker client, Connection connection, long bytes)
    {
        connection.IsReading |= connection.Call.Responses.TryTake();
        if (!connection.IsReading)
        {
            return false;
        }

        _watches.Take(connection.Call, _taken, bytes);
        connection.IsReading = _taken.Count > 0;
        foreach (var response in _taken)
        {
            var length = WatchResponses.WriteStart(response, isFragment: false, _identity, _start);
            var decoded = WatchResponse.Parser.ParseFrom(
                [.. _start.AsSpan(0, length), .. response.Events.ToArray().SelectMany(part => part)]);
            client.Answered(_store, _revision, decoded);
            connection.HasProgress |= decoded.WatchId == PendingResponse.NoWatcher;
            if (decoded.Canceled)
            {
                _watches.Handle(connection.Call, client.Request(), refusal: null);
                _watches.Handle(connection.Call, _progressRequest, refusal: null);
            }
        }

        _taken.Clear();
        return true;
    }

    private sealed class Connection(WatchCall call, int number)
    {
        public WatchCall Call => call;

        public int Number => number;

        // Whether the client takes responses, and does not wait for a signal.
        public bool IsReading { get; set; }

        // Whether there was a progress notification since the client began to read everything.
        public bool HasProgress { get; set; }
    }
}
