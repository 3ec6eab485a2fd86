using Sampan.Base;
using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Writes;
using Sampan.Routing;
using Sampan.Transactions;

namespace Sampan.Ranges;

/// <summary>Executes a write with ranges, which have one operation for each region. One caller at a time.</summary>
internal sealed class RangeWrite(WriteCoordinator coordinator, CancellationToken cancellation)
{
    /// <summary>The operations of the latest attempt, to which the result refers.</summary>
    public WriteOperation[] Operations { get; private set; } = [];

    /// <summary>Returns the parts of a range in each region, as far as the regions are known.</summary>
    /// <remarks>A step cannot carry bounds of any length, so longer ones become bounds of the same keys.</remarks>
    public List<KeyRange> Cut(KeyRange range)
    {
        if (!range.IsUnbounded && range.End.Length > RegionLimits.KeyBytesMax)
        {
            range = KeyRange.Between(range.Start, KeyRange.Of(range.End.Span[..RegionLimits.KeyBytesMax]).End);
        }

        if (range.Start.Length > RegionLimits.KeyBytesMax)
        {
            var skipped = KeyRange.Prefix(range.Start[..RegionLimits.KeyBytesMax]);
            if (skipped.IsUnbounded)
            {
                return [];
            }

            range = range.IsUnbounded ? KeyRange.From(skipped.End) : KeyRange.Between(skipped.End, range.End);
        }

        return range.IsEmpty ? [] : coordinator.Router.Cut(range);
    }

    /// <summary>Executes the operations that a function lists. It lists them again if the regions differ.</summary>
    public async Task<RegionResult> RunAsync(Func<IEnumerable<WriteOperation>> list)
    {
        var begin = coordinator.Time.GetTimestamp();
        for (var delay = TimeSpan.Zero; ; delay = RegionRouter.Next(delay))
        {
            Operations = [.. list()];
            var parts = coordinator.Router.Divide(Operations, static write => write.Key);
            var result = parts.Count switch
            {
                0 => new RegionResult { Status = RegionStatus.Done },
                1 => await coordinator.Router.WriteAsync(Operations, cancellation).ConfigureAwait(false),
                _ => await new CrossRegionWrite(coordinator, Operations, begin, cancellation).RunAsync(parts)
                    .WaitAsync(cancellation).ConfigureAwait(false),
            };
            if (result.Status != RegionStatus.NotHere)
            {
                return coordinator.RequireAdmitted(result, Operations);
            }

            await coordinator.Router.WaitAsync(Operations[result.Failed].Key, begin, delay, cancellation)
                .ConfigureAwait(false);
        }
    }
}
