using Sampan.Robustness.Tests.Power;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Trials;

/// <summary>
/// The faults of the trial. Each one hits a member, requires progress of the parts that must work meanwhile and its
/// entry in the list of problems, and is repaired again. To add a fault, add a row to <see cref="All"/>.
/// </summary>
internal sealed class ClusterFaults(MemberCluster cluster, PeerNetwork network, ClusterLoad load)
{
    // This delay is the fault itself: it is longer than an election, a request of a producer and a consumer's session.
    private static readonly TimeSpan _duration = TimeSpan.FromSeconds(4);

    /// <summary>Receives how long it took until all parts accepted writes during a fault.</summary>
    public required Action<string> Report { get; init; }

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

    /// <summary>Further faults for members with these disks of their own.</summary>
    public (string Name, Func<int, Task> InjectAsync)[] WithDisks(PowerDisk[] disks) =>
    [
        ("hang the disk of", member => HarmDiskAsync(member, disks[member].Freeze, disks[member].Thaw, "disk_stalled")),
        ("fill the disk of",
            member => HarmDiskAsync(member, () => disks[member].Fill(0), disks[member].Free, "disk_low")),
        ("replace two, beginning with", ReplaceTwoAsync),
        ("restart all, beginning with", RestartAllAsync),
    ];

    private static int[] OthersOf(int member) => [(member + 1) % 3, (member + 2) % 3];

    private async Task KillAsync(Parts working, params int[] members)
    {
        Array.ForEach(members, member => cluster.Members[member].Kill());
        await load.ProgressAsync(working);
        await (members is [var only] ? ExpectAsync("member_down", "warning", only) : Task.CompletedTask);
        Array.ForEach(members, member => cluster.Members[member].Start());
    }

    private async Task PauseAsync(int member)
    {
        cluster.Members[member].Freeze();
        await LastAsync();
        await ExpectAsync("member_down", "warning", member);
        cluster.Members[member].Thaw();
    }

    private async Task CutOffAsync(int member)
    {
        await network.SeparateAsync(cluster, member, OthersOf(member));
        await cluster.UntilAsync("it has no leader", async () => (await cluster.StatusAsync(member)).Leader == 0);
        await LastAsync();
        await ExpectAsync("member_down", "warning", member);
        await cluster.UntilAnswersAsync(member, "/problems", "no_majority");
        network.Heal();
    }

    private async Task CutLinkAsync(int member)
    {
        await network.SeparateAsync(cluster, member, OthersOf(member)[0]);
        await LastAsync();
        network.Heal();
    }

    private async Task HarmDiskAsync(int member, Action begin, Action end, string code)
    {
        begin();
        try
        {
            await LastAsync();
            await ExpectAsync(code, "critical", member);
        }
        finally
        {
            end();
        }
    }

    // The administrator repeats the second command until it is accepted, and destroys that machine at once.
    private async Task ReplaceTwoAsync(int lost)
    {
        await WaitUntilSafeAsync(lost);
        cluster.Members[lost].Kill();
        foreach (var member in new[] { lost, OthersOf(lost)[0] }.Select(number => cluster.Members[number]))
        {
            await cluster.UntilAsync($"{member.Name} is replaced", async () =>
            {
                var (code, said) = await cluster.RunAsync("member", "replace", member.Name);
                Assert.False(code != 0 && said.Contains("was removed", StringComparison.Ordinal), said);
                return code == 0;
            });
            member.Kill();
            Directory.Delete(member.DataPath, recursive: true);
            member.MoreFlags = [.. member.MoreFlags, "--initial-cluster-state", "existing"];
            member.Start();
        }

        await load.ProgressAsync(Parts.All);
        await WaitUntilSafeAsync(lost);
    }

    // Like Kubernetes, it stops the next member as soon as the probe of the previous one passes.
    private async Task RestartAllAsync(int first)
    {
        await WaitUntilSafeAsync(first);
        foreach (var member in OthersOf(first).Prepend(first))
        {
            await cluster.StopAsync(member);
            await load.ProgressAsync(Parts.All);
            cluster.Members[member].Start();
            await cluster.ReadyAsync(member);
            await cluster.UntilAnswersAsync(member, "/readyz/caught_up?verbose", "[+]caught_up");
        }
    }

    private async Task WaitUntilSafeAsync(int member)
    {
        var (code, said) = await cluster.RunAsync("member", "safe-to-stop", $"m{member}", "--wait");
        Assert.True(code == 0, said);
    }

    private Task ExpectAsync(string code, string severity, int member) => cluster.UntilAnswersAsync(
        OthersOf(member)[0], "/problems", $"\"{code}\",\"severity\":\"{severity}\",\"subject\":\"m{member}\"");

    private async Task LastAsync()
    {
        var begun = MemberCluster.Time.GetTimestamp();
        await Task.Delay(_duration, MemberCluster.Time, CancellationToken.None);
        await load.ProgressAsync(Parts.All & ~Parts.Backups);
        Report($"    all parts have written after {MemberCluster.Time.GetElapsedTime(begun).TotalSeconds:F1} s");
        await load.ProgressAsync(Parts.Backups);
    }
}
