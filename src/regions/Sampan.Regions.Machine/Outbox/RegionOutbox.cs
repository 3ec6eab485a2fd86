using Sampan.Placement.Rules;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Outbox;

/// <summary>Stores the messages of a write as rows, in the order of the commits (I-108).</summary>
internal sealed class RegionOutbox(RegionKeys keys, PendingChanges pending)
{
    /// <summary>How many rows this replica has begun to store. A write that fails takes its rows back.</summary>
    public long Stored { get; private set; }

    /// <summary>The size of these rows.</summary>
    public long StoredBytes { get; private set; }

    /// <summary>Returns how many revisions a write uses. Each message gets one as its position.</summary>
    public static ulong CountRevisions(ReadOnlySpan<WriteOperation> operations)
    {
        var count = 0UL;
        foreach (ref readonly var operation in operations)
        {
            count += operation.IsSend ? 1UL : 0;
        }

        return Math.Max(count, 1);
    }

    /// <summary>Stores the message of an operation, unless the key of its row belongs to another region.</summary>
    public RegionStatus Store(RegionState state, in WriteOperation operation, ulong position, ulong revision)
    {
        var key = OutboxKeys.Of(position);
        if (!state.Report.Serves(key))
        {
            return RegionStatus.Invalid;
        }

        var row = OutboxRow.Encode(state.TimeTicks, operation.Operand.Span);
        pending.Put(keys.Key(key), new StoredValue(revision, row).Encode());
        Stored++;
        StoredBytes += row.Length;
        return RegionStatus.Done;
    }
}
