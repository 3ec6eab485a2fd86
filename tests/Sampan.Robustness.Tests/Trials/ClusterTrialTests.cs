using Sampan.Base;
using Sampan.Robustness.Tests.Power;
using Sampan.Robustness.Tests.Queues;
using Sampan.Robustness.Tests.Upgrades;
using Sampan.TestClusters;
using Sampan.TestSupport.Processes;
using Xunit.Abstractions;

namespace Sampan.Robustness.Tests.Trials;

/// <summary>
/// Purpose: one cluster serves all parts at once, and loses nothing under faults and upgrades. SAMPAN_ROUNDS sets the
/// least number of faults, SAMPAN_MINUTES the least duration, and SAMPAN_SEED selects the faults.
/// </summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Slow")]
public sealed class ClusterTrialTests(ITestOutputHelper output)
{
    private readonly Prng _prng = new((ulong)RunSettings.Read("SAMPAN_SEED", 1));

    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "cluster")]
    public async Task All_parts_survive_kills_pauses_and_partitions()
    {
        await using var network = new PeerNetwork();
        using var cluster = new MemberCluster(flags: QueueClients.FlagsOf, network: network);
        await using var load = new ClusterLoad(cluster, _prng.Next());
        var faults = new ClusterFaults(cluster, network, load) { Report = output.WriteLine }.All;
        await RunAsync(cluster, load, faults);
    }

    [PowerFact("ext4")]
    [Trait("Level", "Nightly"), Trait("Part", "cluster")]
    public async Task All_parts_also_survive_sick_disks_and_an_impatient_administrator_with_512_MiB()
    {
        using var folder = new PowerDirectory();
        await using var network = new PeerNetwork();
        PowerDisk[] disks = [.. Enumerable.Range(0, 3).Select(i => new PowerDisk(folder, $"m{i}", "ext4", 4L << 30))];
        using var memory = new MemoryLimit(disks.Length, 512 << 20);
        output.WriteLine(memory.IsEnforced ? "The kernel limits the memory." : "Only the heaps are limited.");
        string[] program = [TestedProgram.Path, "server"];
        using var cluster = new MemberCluster(
            [.. disks.Select(disk => Path.Combine(disk.Path, "data"))], program, QueueClients.FlagsOf, network);
        foreach (var (number, member) in cluster.Members.Index())
        {
            member.Program = [.. memory.PrefixOf(number), .. program];
            member.Start();
        }

        await using var load = new ClusterLoad(cluster, _prng.Next());
        var faults = new ClusterFaults(cluster, network, load) { Report = output.WriteLine };
        await RunAsync(cluster, load, [.. faults.WithDisks(disks), .. faults.All]);
    }

    // If the changelog gets a change that cannot be undone, only the first rollback remains possible.
    [ReleaseTheory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Level", "Nightly"), Trait("Part", "upgrades")]
    public async Task All_parts_survive_a_rolling_upgrade_and_a_rollback(bool hasDefaults)
    {
        var last = Release.Last(hasDefaults);
        using var cluster = last.StartCluster(QueueClients.FlagsOf);
        await using var load = new ClusterLoad(cluster, _prng.Next());
        await load.StartAsync();
        (string Name, Release Release, int[] Members)[] steps =
        [
            ("upgrade", Release.Current, [0, 1]), ("roll back", last, [0]),
            ("upgrade", Release.Current, [2, 0]), ("roll back", last, [1, 2, 0]),
        ];
        foreach (var (name, release, members) in steps)
        {
            foreach (var member in members)
            {
                Report($"{name} m{member}", load);
                await release.DeployAsync(cluster, member);
                await load.ProgressAsync(Parts.All);
            }
        }

        // This release restores the backup of the previous one.
        cluster.Members.ForEach(member => member.Program = [TestedProgram.Path, "server"]);
        Report("check", load);
        await load.CheckAsync();
    }

    private async Task RunAsync(
        MemberCluster cluster, ClusterLoad load, (string Name, Func<int, Task> InjectAsync)[] faults)
    {
        await load.StartAsync();
        var (begun, rounds) = (MemberCluster.Time.GetTimestamp(), RunSettings.Read("SAMPAN_ROUNDS", faults.Length));
        var duration = TimeSpan.FromMinutes(RunSettings.Read("SAMPAN_MINUTES", 0));
        for (var round = 0; round < rounds || MemberCluster.Time.GetElapsedTime(begun) < duration; round++)
        {
            // Each fault first hits the leader of etcd's keys. Every member leads some regions.
            var (fault, member) = round < faults.Length
                ? (faults[round], await cluster.LeaderAsync())
                : (faults[_prng.NextBelow(faults.Length)], _prng.NextBelow(3));
            Report($"{fault.Name} m{member}", load);
            await fault.InjectAsync(member);
            await cluster.ReadyAsync(0, 1, 2);
            await load.ProgressAsync(Parts.All);
        }

        Report("check", load);
        await load.CheckAsync();
    }

    private void Report(string step, ClusterLoad load) =>
        output.WriteLine($"{MemberCluster.Time.GetUtcNow():T} {step}, after {load}");
}
