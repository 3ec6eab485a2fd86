using Sampan.Base;
using Sampan.Io;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Faults;
using Sampan.Simulation.Stores;
using Sampan.Testing.Files;

namespace Sampan.Simulation.Tests.Disks;

/// <summary>Purpose: a fault that finds nothing left to damage does not end the simulation.</summary>
public sealed class TruncatedFileTests
{
    [Fact]
    public void A_file_is_truncated_until_it_is_empty()
    {
        var files = new SimulatedFileSystem(new Prng(1));
        foreach (var folder in new[] { string.Empty, "/log", "/snapshots", "/snapshots/1" })
        {
            files.CreateDirectory(StoreLifecycle.DataPath + folder);
        }

        using (var file = files.Open(StoreLifecycle.DataPath + "/snapshots/1/state", FileOpenMode.CreateNew))
        {
            file.Write(0, [1]);
        }

        var damage = new DiskDamage(files, new StoreImage(), new Prng(1));
        Assert.True(damage.TryInflict(FaultKind.SnapshotTruncated, files));
        Assert.False(damage.TryInflict(FaultKind.SnapshotTruncated, files));
    }

    /// <summary>In this seed, a second fault chooses the identity file, which the first one has emptied.</summary>
    [Fact]
    public void No_bit_of_an_empty_file_is_flipped()
    {
        var report = CheckedRun.Of(
            new SimulationOptions { Seed = 197418732, Events = 2_000, Workload = SimulatedWorkload.Transactions });

        Assert.Contains(FaultKind.IdentityMissing, report.Faults.Keys);
    }
}
