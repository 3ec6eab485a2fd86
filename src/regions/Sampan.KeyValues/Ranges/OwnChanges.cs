using Sampan.Regions.Protocol;

namespace Sampan.Ranges;

/// <summary>Shows the changes that a transaction has not committed yet in one of its scans.</summary>
internal sealed class OwnChanges(KeyScan scan, List<WriteOperation> changes)
{
    /// <summary>Returns the value of a key after a change; null if the key is absent.</summary>
    public static Bytes? ValueAfter(in WriteOperation change, Bytes? before)
    {
        if (change.Kind == OperationKind.Delete)
        {
            return null;
        }

        var stored = before is { } value ? new StoredValue(Revision: 1, value.Memory) : default;
        return new Bytes(OperationEffects.ValueAfter(change, stored) ?? throw Limits.RefuseNumber(change.Key));
    }

    /// <summary>
    /// Returns each stored or changed key in the order of the scan, with its changes. A key that is not stored has the
    /// revision 0.
    /// </summary>
    public async IAsyncEnumerable<(FoundKey Committed, IEnumerable<WriteOperation>? Changes)> MergeAsync(
        IAsyncEnumerable<FoundKey> stored)
    {
        var changed = new Queue<IGrouping<ReadOnlyMemory<byte>, WriteOperation>>(
            changes.GroupBy(change => change.Key, new ByteEquality())
                .OrderBy(key => key.Key, Comparer<ReadOnlyMemory<byte>>.Create(Compare)));
        await foreach (var found in stored.ConfigureAwait(false))
        {
            while (changed.TryPeek(out var earlier) && Compare(earlier.Key, found.Key) < 0)
            {
                yield return (new FoundKey(earlier.Key, 0, default), changed.Dequeue());
            }

            var isChanged = changed.TryPeek(out var next) && Compare(next.Key, found.Key) == 0;
            yield return (found, isChanged ? changed.Dequeue() : null);
        }

        foreach (var later in changed)
        {
            yield return (new FoundKey(later.Key, 0, default), later);
        }
    }

    /// <summary>Returns a key as the function sees it after its changes; null if they delete it.</summary>
    public FoundKey? Apply(in FoundKey committed, IEnumerable<WriteOperation> ofKey)
    {
        var value = committed.Revision > 0 ? new Bytes(committed.Value) : default(Bytes?);
        foreach (var change in ofKey)
        {
            // A scan without values cannot add to one, and needs only to know whether the key exists.
            var isPresenceEnough = scan.Kind == RegionQueryKind.ScanKeys && change.Kind != OperationKind.Delete;
            value = isPresenceEnough ? default(Bytes) : ValueAfter(change, value);
        }

        return value is { } seen ? new FoundKey(committed.Key, 0, seen.Memory) : null;
    }

    private int Compare(ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other) =>
        scan.IsBack ? other.Span.SequenceCompareTo(one.Span) : one.Span.SequenceCompareTo(other.Span);
}
