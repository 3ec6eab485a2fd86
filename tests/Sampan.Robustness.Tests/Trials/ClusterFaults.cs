using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Trials;

/// <summary>
/// The faults of the trial. Each one hits a member, requires progress of the parts that must work meanwhile, and is
/// repaired again. To add a fault, add a row to <see cref="All"/>.
/// </summary>
internal sealed class ClusterFaults(MemberCluster cluster, PeerNetwork network, ClusterLoad load)
{
    // This delay is the fault itself: it is longer than an election, a request of a producer and a consumer's session.
    private static readonly TimeSpan _duration = TimeSpan.FromSeconds(4);

    /// <summary>The faults. The argument is the number of the member.</summary>
    public (string Name, Func<int, Task> InjectAsync)[] All =>
    [
        ("kill", member => KillAsync(Parts.All, member)),
        ("pause", PauseAsync),
        ("cut off", CutOffAsync),
        ("kill all, beginning with", member => KillAsync(Parts.None, [member, .. OthersOf(member)])),
        ("cut one link of", CutLinkAsync),
        ("kill all except", member => KillAsync(Parts.None, OthersOf(member))),
    ];

    private static int[] OthersOf(int member) => [(member + 1) % 3, (member + 2) % 3];

    private async Task KillAsync(Parts working, params int[] members)
    {
        Array.ForEach(members, member => cluster.Members[member].Kill());
        await load.ProgressAsync(working);
        Array.ForEach(members, member => cluster.Members[member].Start());
    }

    private async Task PauseAsync(int member)
    {
        cluster.Members[member].Freeze();
        await LastAsync(Parts.EtcdKeys);
        cluster.Members[member].Thaw();
    }

    private async Task CutOffAsync(int member)
    {
        await network.SeparateAsync(cluster, member, OthersOf(member));
        await cluster.UntilAsync("it has no leader", async () => (await cluster.StatusAsync(member)).Leader == 0);
        await LastAsync(Parts.EtcdKeys);
        network.Heal();
    }

    private async Task CutLinkAsync(int member)
    {
        await network.SeparateAsync(cluster, member, OthersOf(member)[0]);
        await LastAsync(Parts.EtcdKeys);
        network.Heal();
    }

    private async Task LastAsync(Parts working)
    {
        await Task.Delay(_duration, MemberCluster.Time, CancellationToken.None);
        await load.ProgressAsync(working);
    }
}
