using Sampan.Base;
using Sampan.Model;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Ranges;

/// <summary>Executes the admitted operations that check or freeze a range.</summary>
internal sealed class RangeReads(GroupId region, RegionKeys keys, PendingChanges pending, RangeViews views)
{
    // With this weight, one limit covers many small keys, few large values, and expired keys.
    private const int VisitBytes = 320;
    private const long ScannedBytesMax = 20 << 20;

    /// <summary>How much the checks have read. The caller resets it before each step.</summary>
    public long ScannedBytes { get; set; }

    /// <summary>Executes an operation, and lists its intent. A frozen range finds its bounds and its region.</summary>
    public RegionStatus Run(
        RegionState state, in WriteOperation operation, List<PlannedChange>? planned, out FoundKey found)
    {
        if (operation.Kind == OperationKind.FreezeRange)
        {
            views.Freeze(new ByteReader(operation.Value).UInt128(), operation.Keys, state.TimeTicks);
            found = new FoundKey(operation.Key, region.Value, operation.Operand);
            planned?.Add(new(RowKind.Range, operation.Key, default, state.NextExpiryTicks));
            return RegionStatus.Done;
        }

        found = default;
        var status = Compare(operation, state.TimeTicks, out var expiresTicks);
        planned?.Add(new(RowKind.Range, operation.Key, default, expiresTicks));
        return status;
    }

    // Also finds when the first key of the range expires; 0 for never.
    private RegionStatus Compare(in WriteOperation check, long timeTicks, out long expiresTicks)
    {
        expiresTicks = 0;
        using var digest = new RangeDigest();
        foreach (var (key, value) in pending.Scan(keys.Range(check.Keys)))
        {
            ScannedBytes += VisitBytes + key.Length + value.Length;
            if (ScannedBytes > ScannedBytesMax)
            {
                return RegionStatus.TooLarge;
            }

            var stored = StoredValue.Decode(value);
            if (stored.HasExpired(timeTicks))
            {
                continue;
            }

            if (digest.Count == check.Revision)
            {
                return RegionStatus.ConditionFailed;
            }

            digest.Add(RegionKeys.KeyOf(key).Span, stored.Revision);
            if (expiresTicks == 0 || stored.HasExpired(expiresTicks))
            {
                expiresTicks = stored.ExpiresTicks;
            }
        }

        return check.Value.Span.SequenceEqual(digest.Finish()) ? RegionStatus.Done : RegionStatus.ConditionFailed;
    }
}
