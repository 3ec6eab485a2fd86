using Sampan.Load.Kit;
using Sampan.Load.Regions;

namespace Sampan.Load.Queues;

/// <summary>Compares idle members with 10,000 partitions and with 12. Each partition has a message.</summary>
internal static class RestingPartitions
{
    private const string Topic = "rest";

    // The last checkpoints are written after a minute.
    private static readonly TimeSpan _settling = TimeSpan.FromSeconds(75);
    private static readonly TimeSpan _measured = TimeSpan.FromMinutes(1);

    /// <summary>Returns the additional memory and CPU time of a member.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        var few = await MeasureAsync(run, partitions: 12);
        var many = await MeasureAsync(run, partitions: 10_000);
        return
        [
            new("10,000 partitions at rest: additional memory", many.Megabytes - few.Megabytes, 20, "MB"),
            new("10,000 partitions at rest: additional CPU time", many.Percent - few.Percent, 0.1, "% of a core"),
        ];
    }

    private static async Task<(double Megabytes, double Percent)> MeasureAsync(RegionRun run, int partitions)
    {
        using var cluster = await RegionCluster.StartWithQueueAsync(run);
        await KafkaClients.CreateTopicAsync(Topic, partitions, run.Cancellation);
        await KafkaClients.FillAsync(Topic, partitions, partitions, run.Cancellation);
        await run.WaitAsync(_settling);
        var before = cluster.ReadCpuSeconds();
        await run.WaitAsync(_measured);
        var percent = (cluster.ReadCpuSeconds() - before) / _measured.TotalSeconds / RegionCluster.Members * 100;
        var megabytes = cluster.ResidentBytes / 1e6;
        run.Note($"rest: with {partitions} partitions, a member needs {megabytes:F0} MB and {percent:F2} % of a core");
        return (megabytes, percent);
    }
}
