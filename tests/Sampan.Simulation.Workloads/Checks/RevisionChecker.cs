using Google.Protobuf;
using Sampan.Base;
using Sampan.Model;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;

namespace Sampan.Simulation.Checks;

/// <summary>
/// Checks the history of etcd's state machine on each replica: revisions without gaps, and for each revision that is
/// not compacted the keys at that time (I-67).
/// </summary>
internal sealed class RevisionChecker
{
    private readonly GroupHistory _history;
    private readonly Prng _prng;
    private readonly KeyHistory _keys = new();

    // By revision minus two: the index of the command that created it, and the compacted revision at that time.
    private readonly List<(ulong Index, long Compacted)> _writes = [];

    /// <summary>Creates the checker of a group. It draws random reads.</summary>
    public RevisionChecker(GroupHistory history, Prng prng)
    {
        _history = history;
        _prng = prng;
        Watchers = [.. WatchedRanges.Select(range => new WatcherChecker(history, this, range.Key, range.End))];
    }

    /// <summary>The watchers of clients. Each one continues at any store after any fault.</summary>
    public IReadOnlyList<WatcherChecker> Watchers { get; }

    private static IEnumerable<(string Key, string End)> WatchedRanges =>
        [("r0", ""), ("x1", ""), ("r", "s"), ("x", "y"), ("a", "z"), ("x3", "x6")];

    /// <summary>
    /// Checks a replica that applied a write, possibly after a compaction, and reports this revision.
    /// </summary>
    public void Applied(StoreId store, ulong index, long revision, TxnRequest write, long compaction)
    {
        if (_writes.Count == 0 || _writes[^1].Index < index)
        {
            // A compaction to an already compacted or future revision is refused.
            var compacted = _writes.Count == 0 ? 0 : _writes[^1].Compacted;
            _writes.Add((index, compaction > compacted && compaction <= _keys.Newest ? compaction : compacted));
            _keys.Write(write);
        }

        Stands(store, index, revision);
    }

    /// <summary>Checks the revision of a replica that has applied everything up to an index.</summary>
    public void Stands(StoreId store, ulong index, long revision)
    {
        var expected = 1 + _writes.FindLastIndex(write => write.Index <= index) + 1;
        if (revision != expected)
        {
            _history.Fail(
                "I-67", $"store {store} is at revision {revision} at index {index}, after {expected - 1} commands that "
                + "make one each");
        }
    }

    /// <summary>Draws the seed of a replica's watches.</summary>
    public ulong DrawSeed() => _prng.Next();

    /// <summary>Draws a read for a replica at this revision.</summary>
    public RangeRequest Draw(long revision)
    {
        var keys = _prng.NextBelow(4);
        return new RangeRequest
        {
            Key = ByteString.CopyFromUtf8(keys == 0 ? $"r{_prng.NextBelow(4)}" : keys == 1 ? "x" : "r"),
            RangeEnd = keys == 0 ? ByteString.Empty : ByteString.CopyFromUtf8(keys == 2 ? "s" : "y"),
            Limit = _prng.NextBelow(4),
            Revision = Math.Max(1, CompactedAt(revision) - 1 + _prng.NextBelow(16)),
        };
    }

    /// <summary>Checks the answer to a read, or its refusal.</summary>
    public void Answered(StoreId store, long revision, RangeRequest request, RangeResponse? answer)
    {
        var isThere = request.Revision >= CompactedAt(revision) && request.Revision <= revision;
        var expected = isThere ? _keys.Read(request) : null;
        if (expected is not null)
        {
            expected.Header = answer?.Header;
        }

        if (!Equals(expected, answer) || (answer is not null && answer.Header.Revision != revision))
        {
            _history.Fail(
                "I-67", $"store {store}, at revision {revision} and compacted to {CompactedAt(revision)}, answers "
                + $"{request} with {answer?.ToString() ?? "a refusal"}; it was {expected?.ToString() ?? "not there"}");
        }
    }

    /// <summary>The expected events of a revision in a range.</summary>
    public IEnumerable<Event> Changes(long revision, ByteString key, ByteString end) =>
        _keys.Changes(revision, key, end);

    /// <summary>The compacted revision of a store at this revision.</summary>
    public long CompactedAt(long revision) => revision < 2 ? 0 : _writes[(int)revision - 2].Compacted;
}
