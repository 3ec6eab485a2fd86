using Sampan.Io;

namespace Sampan.Load.Kit;

/// <summary>Starts a cluster of Sampan for one part of the measurement.</summary>
internal static class KitCluster
{
    /// <summary>The number of members.</summary>
    public const int Members = 3;

    /// <summary>Waits until all members answer. The data is deleted with the cluster.</summary>
    public static async Task<ServerCluster> StartAsync(CancellationToken cancellation)
    {
        var time = new BootTimeProvider();
        var path = Path.Combine(Path.GetTempPath(), $"sampan-load-{Environment.ProcessId}");
        var cluster = ServerCluster.Start(isEtcd: false, Programs.Sampan, path, Members);
        foreach (var endpoint in ServerCluster.Endpoints)
        {
            await FirstRead.WaitAsync(cluster, endpoint, time, cancellation);
        }

        return cluster;
    }

    /// <summary>The endpoint of a client. Clients are spread over the members.</summary>
    public static string EndpointOf(int client) => ServerCluster.Endpoints[client % Members].ToString();
}
