using System.Globalization;
using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Tests.Scenarios;
using Sampan.Storage.Identity;
using Sampan.Testing.Files;
using Xunit.Abstractions;

namespace Sampan.Simulation.Tests.Disks;

/// <summary>
/// Tests one flipped bit on the disk of one of three members, in the log, the snapshots or the identity. Either the
/// member starts, and the others send it what it lacks, or it is refused because of the damage. Then an empty disk
/// replaces the damaged one, as docs/operate/cluster.md describes. No acknowledged write is lost. <c>SAMPAN_ROT</c>
/// sets the number of flipped bits.
/// </summary>
public sealed class RottenDiskTests
{
    private const int FlipsOfOne = 50;

    private static readonly int _flips = int.TryParse(
        Environment.GetEnvironmentVariable("SAMPAN_ROT"), CultureInfo.InvariantCulture, out var count) ? count : 300;

    private readonly ITestOutputHelper _output;

    /// <summary>Prints the results for the members.</summary>
    public RottenDiskTests(ITestOutputHelper output) => _output = output;

    [Fact]
    [Trait("Level", "Nightly")]
    [Trait("Part", "seeds")]
    public void A_flipped_bit_is_repaired_by_the_others_or_refused_and_nothing_is_lost()
    {
        var (refused, repaired) = (0, 0);
        ScenarioCluster? whole = null;
        for (var flip = 0; flip < _flips; flip++)
        {
            var prng = new Prng((ulong)flip);
            whole = flip % FlipsOfOne == 0 ? Lived(prng) : whole;
            Assert.NotNull(whole);
            var cluster = new ScenarioCluster(prng, whole);
            cluster.BeginToWrite();
            var victim = cluster.Stores[prng.NextBelow(3)];
            victim.MayFail = true;
            if (prng.Chance(1, 2))
            {
                // Only this member was stopped, or all of them.
                StartAll(cluster);
                cluster.RunUntilWritten(5, "the cluster writes again");
                Rest(cluster);
                victim.Kill();
            }

            var what = $"flip {flip}, store {victim.Id}, {Flip(victim.Files, prng)}";
            var failure = Record.Exception(() => Try(cluster, victim));
            Assert.True(failure is null, $"{what}: {failure}");
            refused += victim.Group?.Status.Replica.Value > 3 ? 1 : 0;
            repaired += victim.Remarks.Count > 0 ? 1 : 0;
        }

        _output.WriteLine($"{_flips} bits: {refused} members refused and replaced, {repaired} with warnings");
        Assert.InRange(refused, 1, _flips - 1);
    }

    // Creates three members that have written, taken snapshots and compacted their logs, and were killed.
    private static ScenarioCluster Lived(Prng prng)
    {
        var cluster = new ScenarioCluster(prng, 3);
        StartAll(cluster);
        cluster.BeginToWrite();
        cluster.RunUntilWritten(100 + prng.NextBelow(100), "the cluster takes writes");

        Rest(cluster);
        Array.ForEach(cluster.Stores, store => store.Kill());
        return cluster;
    }

    // Waits until the last batch has its marker, which is not synced. Damage to a batch without a marker is mistaken
    // for a torn write (I-27), even if the member had acknowledged it.
    private static void Rest(ScenarioCluster cluster)
    {
        cluster.Targets = [];
        cluster.RunFor(TimeSpan.FromSeconds(1));
    }

    private static void StartAll(ScenarioCluster cluster)
    {
        foreach (var store in cluster.Stores.Where(store => !store.IsUp))
        {
            store.Start(cluster.Initial);
        }

        cluster.Targets = cluster.Stores;
    }

    private static void Try(ScenarioCluster cluster, ScenarioStore victim)
    {
        StartAll(cluster);
        cluster.RunUntilWritten(10, "the cluster goes on");
        if (victim.Failure is not null)
        {
            // The flipped bit may be in the number of a format.
            Assert.True(
                victim.Failure is StorageDamagedException or StoreRefusedException
                {
                    Reason: StoreRefusal.Damaged or StoreRefusal.NewerFormat or StoreRefusal.OlderFormat,
                },
                victim.Failure.ToString());
            Replace(cluster, victim);
            cluster.RunUntilWritten(10, "the cluster takes writes with the new member");
        }

        cluster.AssertEqual();
    }

    private static void Replace(ScenarioCluster cluster, ScenarioStore victim)
    {
        victim.LosePower();
        victim.LoseDisk();
        cluster.ChangeUntilDone(MembershipChange.Remove(new ReplicaId(victim.Id.Value)));
        victim.Start(initial: null);

        // The store must connect before a configuration names it, because the leader records the last incarnation that
        // it has seen.
        cluster.RunFor(TimeSpan.FromSeconds(1));
        var member = new Member(new ReplicaId(victim.Id.Value + 100), victim.Id);
        cluster.ChangeUntilDone(MembershipChange.AddLearner(member));
        cluster.ChangeUntilDone(MembershipChange.AddVoter(member));
    }

    // Flips a bit: in half of the cases in the log, and usually in written data.
    private static string Flip(SimulatedFileSystem disk, Prng prng)
    {
        var parts = prng.NextBelow(8) switch
        {
            < 4 => ".log",
            < 7 => "/snapshots/",
            _ => "store.json",
        };
        var files = disk.Tree().Where(path => path.Contains(parts, StringComparison.Ordinal) && !path.EndsWith('/'))
            .ToList();
        var path = files[prng.NextBelow(files.Count)];
        var bytes = disk.Peek(path);
        var end = Array.FindLastIndex(bytes, each => each != 0) + 1;
        var at = prng.NextBelow(prng.Chance(1, 8) || end == 0 ? bytes.Length : end);
        var bit = prng.NextBelow(8);
        using var file = disk.Open(path, FileOpenMode.ReadWrite);
        file.Write(at, [(byte)(bytes[at] ^ (1 << bit))]);
        return $"{path} byte {at} bit {bit}";
    }
}
