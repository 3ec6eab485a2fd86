using Google.Protobuf;
using Sampan.Model;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;

namespace Sampan.Simulation.Checks;

/// <summary>
/// A client that watches a range over the whole run. It continues after the last event at any store, and must get every
/// event once and in order (I-76).
/// </summary>
internal sealed class WatcherChecker
{
    private readonly GroupHistory _history;
    private readonly RevisionChecker _revisions;
    private readonly ByteString _key;
    private readonly ByteString _end;

    // The first revision whose events the client does not have.
    private long _next = 2;

    /// <summary>Creates a client that begins with the first revision.</summary>
    public WatcherChecker(GroupHistory history, RevisionChecker revisions, string key, string end)
    {
        _history = history;
        _revisions = revisions;
        _key = ByteString.CopyFromUtf8(key);
        _end = ByteString.CopyFromUtf8(end);
    }

    /// <summary>The number of the client's newest connection. It does not read older ones.</summary>
    public int Connection { get; private set; }

    /// <summary>The client connects to a store. Returns its request.</summary>
    public WatchRequest Connect()
    {
        Connection++;
        return Request();
    }

    /// <summary>Returns the request with which the client begins or continues.</summary>
    public WatchRequest Request() => new()
    {
        CreateRequest = new WatchCreateRequest
        {
            Key = _key,
            RangeEnd = _end,
            StartRevision = _next,
            PrevKv = true,
        },
    };

    /// <summary>
    /// Checks a store at this revision that has nothing more for the client. It must have answered a request for
    /// progress, unless it is behind the client.
    /// </summary>
    public void Settled(StoreId store, long revision, bool hasProgress)
    {
        if (hasProgress ? _next != revision + 1 : _next <= revision + 1)
        {
            _history.Fail(
                "I-76", $"store {store} is at revision {revision} and has nothing more for a watch of "
                + $"{_key.ToStringUtf8()} to {_end.ToStringUtf8()} that needs revision {_next}");
        }
    }

    /// <summary>Checks a response of a store at this revision.</summary>
    public void Answered(StoreId store, long revision, WatchResponse response)
    {
        if (response.Created)
        {
            Require(!response.Canceled, store, "refuses a watch", response);
        }
        else if (response.Canceled)
        {
            // The client reads all keys again, and continues from there.
            Require(
                response.CompactRevision > _next && response.CompactRevision <= _revisions.CompactedAt(revision),
                store,
                "ends a watch without need",
                response);
            _next = response.CompactRevision;
        }
        else
        {
            Take(store, revision, response);
        }
    }

    private void Take(StoreId store, long revision, WatchResponse response)
    {
        var reached = response.Header.Revision;
        Require(reached <= revision && reached >= _next - 1, store, "goes back or ahead", response);
        var expected = new List<Event>();
        for (var at = _next; at <= reached; at++)
        {
            expected.AddRange(_revisions.Changes(at, _key, _end));
        }

        // New events of a revision are in the order of the changes, those from the history in key order.
        var events = response.Events.OrderBy(change => change.Kv.ModRevision)
            .ThenBy(change => change.Kv.Key.ToStringUtf8(), StringComparer.Ordinal).ToList();
        var isOrdered = response.Events.Select(change => change.Kv.ModRevision)
            .SequenceEqual(events.Select(change => change.Kv.ModRevision));
        Require(isOrdered && events.Count == expected.Count, store, "loses, repeats or reorders events", response);
        for (var i = 0; i < events.Count; i++)
        {
            var change = events[i];
            if (change.PrevKv is null && change.Kv.ModRevision <= _revisions.CompactedAt(revision))
            {
                // The compaction may have deleted the previous version.
                expected[i].PrevKv = null;
            }

            Require(change.Equals(expected[i]), store, $"sends {change} instead of {expected[i]}", response);
        }

        _next = reached + 1;
    }

    private void Require(bool condition, StoreId store, string what, WatchResponse response)
    {
        if (!condition)
        {
            _history.Fail(
                "I-76", $"store {store} {what}: a watch of {_key.ToStringUtf8()} to {_end.ToStringUtf8()} that needs "
                + $"revision {_next} gets {response}");
        }
    }
}
