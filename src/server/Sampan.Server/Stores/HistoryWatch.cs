using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Maintenance;
using Sampan.Etcd.Maintenance;
using Sampan.Etcd.Runtime.Maintenance;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;

namespace Sampan.Server.Stores;

/// <summary>
/// Compacts the older half of etcd's history before it fills the quota or the memory. Each member does this, not only
/// the leader, because members can have different limits and must apply all writes.
/// </summary>
internal sealed class HistoryWatch(
    IGroupDirectory groups, long quotaBytes, MemoryBudget budget, MemoryAlarm memory, ILogger logger)
{
    /// <summary>The interval between two checks. The free part of a default quota lasts longer.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    // Below the level at which the quota becomes a problem.
    private const double BeginShare = 0.7;

    // A quota that the administrator has chosen can exceed the memory, of which the process needs some for other
    // purposes.
    private readonly long _limitBytes =
        quotaBytes == budget.QuotaBytes ? quotaBytes : Math.Min(budget.UsedBytesMax / 4 * 3, quotaBytes);

    /// <summary>Returns when the history is small enough. One caller at a time.</summary>
    public async Task CheckAsync(CancellationToken stopping)
    {
        var size = new HistorySize();
        while (groups.TryGet(EtcdGroup.Id, out var group))
        {
            await group.ReadAsync(size, ReadConsistency.Local, stopping).ConfigureAwait(false);
            if (!IsTooLarge(size))
            {
                return;
            }

            if (size.IsCompacting)
            {
                var step = EtcdCodec.Encode(EtcdQueryKind.CompactionStep, []);
                await group.ReadAsync(step, ReadConsistency.Local, stopping).ConfigureAwait(false);
            }
            else if (!await TryCompactAsync(group, size, stopping).ConfigureAwait(false))
            {
                return;
            }
        }
    }

    // A small history stays, because watchers need it, and its loss would gain little.
    private bool IsTooLarge(HistorySize size) =>
        (size.DataBytes >= BeginShare * _limitBytes && size.HistoryBytes > _limitBytes / 20)
        || (memory.IsActive && size.HistoryBytes > budget.UsedBytesMax / 20);

    private async Task<bool> TryCompactAsync(IRaftGroup group, HistorySize size, CancellationToken stopping)
    {
        // This is never the newest revision, so a client's compaction to that revision still succeeds.
        var (first, last) = size.Revisions;
        var request = new CompactionRequest { Revision = first + ((last - first) / 2) };
        var command = EtcdCodec.Encode(EtcdCommandKind.Compaction, request.ToByteArray());
        if (request.Revision == first
            || await OwnCommands.ProposeAsync(group, command, stopping).ConfigureAwait(false) != EtcdError.None)
        {
            return false;
        }

        Log.HistoryCompacted(logger, request.Revision, size.HistoryBytes, size.DataBytes);
        return true;
    }
}
