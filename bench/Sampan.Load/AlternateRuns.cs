namespace Sampan.Load;

/// <summary>Measures new clusters of Sampan and of etcd, alternately. Without etcd, only Sampan is measured.</summary>
internal static class AlternateRuns
{
    /// <summary>Starts each cluster, measures it when all members answer, and returns a table of the medians.</summary>
    public static async Task<string> MeasureAsync(
        int runs, Func<StartedCluster, Task> measure, CancellationToken cancellation)
    {
        var results = new List<Measurement>();
        for (var run = 0; run < runs; run++)
        {
            await MeasureAsync(isPeer: false, Programs.Sampan);
            if (Programs.Etcd is { } etcd)
            {
                await MeasureAsync(isPeer: true, etcd);
            }
        }

        return ResultTable.Of(results);

        async Task MeasureAsync(bool isPeer, string program)
        {
            using var cluster = new ServerCluster(program);
            await cluster.StartAsync(cancellation);
            await measure(new StartedCluster(cluster, isPeer, cluster.Processes.DataPath, results));
        }
    }

    /// <summary>A cluster that answers.</summary>
    /// <param name="Cluster">Its processes.</param>
    /// <param name="IsPeer">Whether it is etcd.</param>
    /// <param name="DataPath">The directory with its data, which is deleted after the run.</param>
    /// <param name="Results">Takes the results.</param>
    internal sealed record StartedCluster(
        ServerCluster Cluster, bool IsPeer, string DataPath, List<Measurement> Results);
}
