using Sampan.Base;
using Sampan.Composition;
using Sampan.Health;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement.Schedulers;

namespace Sampan.Regions.Agents;

/// <summary>The answer to <see cref="Question.Usage"/>. The times are sums since the start of the process.</summary>
/// <param name="CpuTime">The CPU time of the process.</param>
/// <param name="CpuWaitTime">How long some of its threads have waited for a CPU.</param>
/// <param name="DiskReadTime">The durations of the reads that did not find their data in memory.</param>
/// <param name="Cores">The processors that the process may use.</param>
/// <param name="IsDiskSick">Whether the disk is nearly full, damaged, slow or hung.</param>
internal readonly record struct UsageCounters(
    TimeSpan CpuTime, TimeSpan CpuWaitTime, TimeSpan DiskReadTime, int Cores, bool IsDiskSick)
{
    /// <summary>Reads the counters of a store.</summary>
    public static UsageCounters Of(StoreHost host) => new(
        host.ReadCpuTime(),
        host.ReadCpuWaitTime(),
        host.DiskReadTime,
        host.Processors,
        host.Disk.State != DiskState.Healthy);

    /// <summary>Decodes an answer; null if the store does not know the question.</summary>
    public static UsageCounters? TryDecode(byte[] answer)
    {
        var reader = new ByteReader(answer);
        var counters = new UsageCounters(
            CpuTime: TimeSpan.FromTicks((long)reader.UInt64()),
            CpuWaitTime: TimeSpan.FromTicks((long)reader.UInt64()),
            DiskReadTime: TimeSpan.FromTicks((long)reader.UInt64()),
            Cores: (int)reader.UInt64(),
            IsDiskSick: reader.UInt64() != 0);
        return reader.IsDamaged ? null : counters;
    }

    /// <summary>Encodes the answer.</summary>
    public byte[] Encode() => StoreQuestions.Encode(
        (ulong)CpuTime.Ticks, (ulong)CpuWaitTime.Ticks, (ulong)DiskReadTime.Ticks, (ulong)Cores, IsDiskSick ? 1UL : 0);

    /// <summary>Returns the usage since an earlier answer; null if the store has restarted in between.</summary>
    public StoreUsage? UsageSince(UsageCounters before, TimeSpan elapsed)
    {
        if (CpuTime < before.CpuTime || DiskReadTime < before.DiskReadTime || elapsed <= TimeSpan.Zero)
        {
            return null;
        }

        return new StoreUsage((CpuTime - before.CpuTime) / elapsed, Cores)
        {
            CpuWaitShare = (CpuWaitTime - before.CpuWaitTime) / elapsed,
            DiskShare = (DiskReadTime - before.DiskReadTime) / elapsed / ViewReader.ReadsAtOnce,
            IsDiskSick = IsDiskSick,
        };
    }
}
