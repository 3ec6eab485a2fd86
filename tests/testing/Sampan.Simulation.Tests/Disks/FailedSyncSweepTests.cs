using System.Globalization;
using Sampan.Base;
using Sampan.Io;
using Sampan.Simulation.Tests.Scenarios;
using Sampan.Testing.Files;
using Xunit.Abstractions;

namespace Sampan.Simulation.Tests.Disks;

/// <summary>
/// Tests that each of the first 500 syncs of one of three members can fail. In half of the cases, this member is the
/// leader. It acknowledges nothing after the failure and stops (F1), the other two continue, and it restarts with the
/// contents of its disk. The test tries every fourth sync; <c>SAMPAN_SYNCS=500</c> tries all.
/// </summary>
public sealed class FailedSyncSweepTests
{
    private const int SyncsMax = 500;
    private const ulong Seed = 4;

    private static readonly int _tries = int.TryParse(
        Environment.GetEnvironmentVariable("SAMPAN_SYNCS"), CultureInfo.InvariantCulture, out var count)
        ? Math.Clamp(count, 1, SyncsMax)
        : SyncsMax / 4;

    private readonly ITestOutputHelper _output;

    /// <summary>Prints the results.</summary>
    public FailedSyncSweepTests(ITestOutputHelper output) => _output = output;

    [Fact]
    [Trait("Level", "Nightly")]
    [Trait("Part", "seeds")]
    public void A_member_stops_at_any_failed_sync_and_the_cluster_goes_on()
    {
        var whole = Begin();
        whole.RunUntilWritten(1, "there is a leader");
        var leader = Array.FindIndex(whole.Stores, store => store.Group?.Status.IsLeader == true);
        var (led, served) = (0, 0);
        for (var i = 0; i < _tries; i++)
        {
            var sync = 1 + (i * SyncsMax / _tries);
            var cluster = Begin();
            var victim = cluster.Stores[i % 2 == 0 ? leader : (leader + 1) % 3];
            var failure = Record.Exception(() => Try(cluster, victim, sync, ref led, ref served));
            Assert.True(failure is null, $"sync {sync} of store {victim.Id}: {failure}");
        }

        _output.WriteLine($"{_tries} syncs failed, {led} of them a leader's, {served} in a cluster that had begun");
        Assert.InRange(led, _tries * 2 / 5, (_tries + 1) / 2);
        Assert.InRange(served, _tries * 9 / 10, _tries);
    }

    private static void Try(ScenarioCluster cluster, ScenarioStore victim, int sync, ref int led, ref int served)
    {
        victim.MayFail = true;
        var (sent, applied) = (0L, 0);
        var wasLeader = false;
        FailSync(victim, sync, () =>
        {
            (sent, applied) = (victim.Sent, victim.Machine.Places.Count);
            wasLeader = victim.Group?.Status.IsLeader == true;
        });
        cluster.RunUntil(() => victim.Failure is not null, "the sync fails");
        Assert.True(victim.Failure is FileSystemException { Failure: FileFailure.Device }, $"{victim.Failure}");
        led += wasLeader ? 1 : 0;

        // The first start waits for all three members.
        if (cluster.Acknowledged.Count > 0)
        {
            served++;
            cluster.Targets = [.. cluster.Stores.Where(store => store != victim)];
            cluster.RunUntilWritten(1, "the others go on", within: 5 * ScenarioStore.ElectionTimeout);
        }

        // Other stores and clients receive nothing new after the failure. Only earlier answers may still be in transit.
        Assert.Equal((sent, applied), (victim.Sent, victim.Machine.Places.Count));
        var calls = victim.Files.CallCount;
        cluster.RunFor(2 * ScenarioStore.ElectionTimeout);
        Assert.Equal((calls, sent, applied), (victim.Files.CallCount, victim.Sent, victim.Machine.Places.Count));

        victim.LosePower();
        victim.Start(cluster.Initial);
        cluster.Targets = cluster.Stores;
        cluster.RunUntilWritten(10, "all of them take writes");
        cluster.AssertEqual();
    }

    private static ScenarioCluster Begin()
    {
        var cluster = new ScenarioCluster(new Prng(Seed), 3);
        Array.ForEach(cluster.Stores, store => store.Start(cluster.Initial));
        cluster.Targets = cluster.Stores;
        cluster.BeginToWrite();
        return cluster;
    }

    private static void FailSync(ScenarioStore store, int number, Action failing)
    {
        var files = store.Files;
        files.Failing = (_, _) => failing();
        files.Calling = call =>
        {
            if (call.Kind is FileCallKind.Sync or FileCallKind.SyncData or FileCallKind.SyncDirectory && --number == 0)
            {
                files.AddFault(new FileFault { Kind = call.Kind });
            }
        };
    }
}
