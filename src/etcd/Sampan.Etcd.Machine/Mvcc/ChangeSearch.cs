using System.Runtime.InteropServices;
using Sampan.Base;
using Sampan.Engine;

namespace Sampan.Mvcc;

/// <summary>
/// Finds the changes of a range from a revision on. The trees are sorted by key, so the search reads all these changes
/// and keeps the oldest ones. It reads no part of a tree that has only older changes.
/// </summary>
internal sealed class ChangeSearch
{
    private readonly KeyRange _range;
    private readonly long _since;
    private readonly ChangeLimits _limits;
    private readonly List<Found> _found = [];
    private long _bytes;
    private long _until;

    // Removing newer changes needs a sort, so it waits until there are twice as many as after the last time.
    private long _cutAtCount;
    private long _cutAtBytes;

    /// <summary>Creates a search up to a revision (exclusive).</summary>
    public ChangeSearch(in KeyRange range, long since, long until, ChangeLimits limits)
    {
        Invariant.Holds(limits.CountMax > 0 && limits.BytesMax > 0);
        _range = range;
        _since = since;
        _until = until;
        _limits = limits;
        PlanCut();
    }

    /// <summary>Adds the changes in order. Returns the first revision that is not complete in them.</summary>
    public long Run(IKvReader current, IKvReader history, List<KeyVersion> into)
    {
        var live = current.OpenCursor();
        for (var more = live.SeekStamp(_range.Start.Span, _since);
            more && _range.IsBeforeEnd(live.Key.Span);
            more = live.NextStamp(_since))
        {
            Add(new Found(VersionRecord.ModRevision(live.Value.Span), IsHistory: false, live.Key, live.Value));
        }

        var end = _range.IsUnbounded ? null : HistoryKey.EncodeStart(_range.End.Span);
        var old = history.OpenCursor();
        for (var more = old.SeekStamp(HistoryKey.EncodeStart(_range.Start.Span), _since);
            more && (end is null || old.Key.Span.SequenceCompareTo(end) < 0);
            more = old.NextStamp(_since))
        {
            Add(new Found(HistoryKey.Revision(old.Key.Span), IsHistory: true, old.Key, old.Value));
        }

        return Take(into);
    }

    /// <summary>The same for pairs that the caller selects.</summary>
    public long Run(IEnumerable<StoredPair> pairs, List<KeyVersion> into)
    {
        foreach (var pair in pairs)
        {
            var revision = VersionRecord.ModRevision(pair.Value.Span);
            if (revision >= _since)
            {
                Add(new Found(revision, pair.IsHistory, pair.Key, pair.Value));
            }
        }

        return Take(into);
    }

    private long Take(List<KeyVersion> into)
    {
        Cut();
        foreach (var found in _found)
        {
            into.Add(OwnMemory.Of(VersionRecord.Decode(found.UserKey, found.Record)));
        }

        return _until;
    }

    private void Add(in Found found)
    {
        if (found.Revision >= _until)
        {
            return;
        }

        _found.Add(found);
        _bytes += found.SizeBytes;
        if (_found.Count >= _cutAtCount || _bytes >= _cutAtBytes)
        {
            Cut();
            PlanCut();
        }
    }

    private void PlanCut()
    {
        _cutAtCount = 2L * Math.Max(_limits.CountMax, _found.Count);
        _cutAtBytes = 2L * Math.Max(_limits.BytesMax, _bytes);
    }

    // Sorts the changes, and removes the revisions that exceed the limits.
    private void Cut()
    {
        _found.Sort();
        var all = CollectionsMarshal.AsSpan(_found);
        var (count, bytes) = (0, 0L);
        while (count < all.Length)
        {
            var end = count;
            var more = 0L;
            while (end < all.Length && all[end].Revision == all[count].Revision)
            {
                more += all[end].SizeBytes;
                end++;
            }

            if (count > 0 && (end > _limits.CountMax || bytes + more > _limits.BytesMax))
            {
                _until = all[count].Revision;
                break;
            }

            count = end;
            bytes += more;
        }

        _found.RemoveRange(count, _found.Count - count);
        _bytes = bytes;
    }

    private readonly record struct Found(
        long Revision, bool IsHistory, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Record) : IComparable<Found>
    {
        public long SizeBytes => Key.Length + Record.Length;

        public ReadOnlyMemory<byte> UserKey => IsHistory ? HistoryKey.Decode(Key) : Key;

        // The changes of a revision are in key order.
        public int CompareTo(Found other)
        {
            var order = Revision.CompareTo(other.Revision);
            return order != 0 ? order : UserKey.Span.SequenceCompareTo(other.UserKey.Span);
        }
    }
}
