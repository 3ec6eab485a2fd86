using Sampan.Base;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Power;

/// <summary>Cuts the power of one or all <see cref="SmallMember"/>s of a cluster, while clients write.</summary>
internal sealed class PowerCuts(MemberCluster cluster, PowerDisk[] disks, Func<int> countWrites, Prng prng)
{
    // If the watched operation does not happen within this number of writes, the power fails anyway.
    private const int WritesToRare = 6_000;
    private const int WritesToOthers = 800;

    private bool _hasStarted;

    /// <summary>
    /// Returns a description of the fault. The first call starts the stores. Afterward, all members run again.
    /// </summary>
    public async Task<string> CutAsync(PowerFailurePoint moment)
    {
        // A single member has no other one from which it could get files.
        moment = moment == PowerFailurePoint.Transfer && disks.Length == 1 ? PowerFailurePoint.Start : moment;
        int[] all = [.. Enumerable.Range(0, disks.Length)];
        var victims = prng.Chance(1, 3) ? all : [prng.NextBelow(disks.Length)];
        var watched = victims[prng.NextBelow(victims.Length)];
        var starting = !_hasStarted ? all
            : moment switch { PowerFailurePoint.Start => victims, PowerFailurePoint.Transfer => [watched], _ => [] };
        if (moment == PowerFailurePoint.Transfer)
        {
            await cluster.EndAsync(starting);
            await WriteAsync(WritesToOthers, () => false);
        }

        using var watch = new DiskWatch(disks[watched].Path, moment, 1 + prng.NextBelow(ChangesOf(moment)), () =>
        {
            foreach (var victim in victims)
            {
                disks[victim].Cut();
            }
        });
        if (_hasStarted && moment == PowerFailurePoint.Start)
        {
            await cluster.EndAsync(starting);
        }

        _hasStarted = true;
        Array.ForEach(starting, member => cluster.Members[member].Press());
        await WriteAsync(WritesTo(moment), () => watch.IsDone);
        var name = watch.IsDone || moment == PowerFailurePoint.Writes ? $"{moment}" : $"after {moment}";
        watch.Act();
        await cluster.EndAsync(victims);
        foreach (var victim in victims)
        {
            disks[victim].Restore();
            cluster.Members[victim].Press();
        }

        return name + (victims.Length == disks.Length ? " of all" : " of one");
    }

    private static int ChangesOf(PowerFailurePoint moment) => moment switch
    {
        PowerFailurePoint.Start => 40,
        PowerFailurePoint.Snapshot => 12,
        PowerFailurePoint.Checkpoint or PowerFailurePoint.Transfer => 5,
        _ => 2,
    };

    private int WritesTo(PowerFailurePoint moment) => moment switch
    {
        PowerFailurePoint.Writes => prng.NextBelow(WritesToOthers),
        PowerFailurePoint.Compaction or PowerFailurePoint.Flush or PowerFailurePoint.Checkpoint => WritesToRare,
        _ => WritesToOthers,
    };

    private Task WriteAsync(int count, Func<bool> isDone)
    {
        var target = countWrites() + count;
        return cluster.UntilAsync($"{count} more writes", () => Task.FromResult(isDone() || countWrites() >= target));
    }
}
