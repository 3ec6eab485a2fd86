using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Faults;
using Sampan.Simulation.Workloads;
using Sampan.Storage.Identity;
using Sampan.Storage.Recovery;
using Sampan.Store;
using Sampan.Testing.Files;

namespace Sampan.Simulation.Stores;

/// <summary>
/// The disk of a store whose group begins with a given state, as after `sampan snapshot restore`. In some runs, all
/// initial members begin in this way.
/// </summary>
internal static class RestoredDisk
{
    private static readonly byte[] _origin = [.. "a snapshot"u8];

    /// <summary>Draws whether the members of a run begin with a restored state.</summary>
    public static bool Draw(SimulationOptions options, ClusterShape shape) =>
        // Its own random numbers, so that the rest of a run does not depend on it.
        options.HasFaults && shape is { Groups: 1, HasDurableMachines: false }
        && shape.Workload is not (SimulatedWorkload.Leases or SimulatedWorkload.Alarms or SimulatedWorkload.Regions
            or SimulatedWorkload.Queue or SimulatedWorkload.ConsumerGroups or SimulatedWorkload.Transactions)
        && new Prng(options.Seed + 0x4E5).Chance(1, 6);

    /// <summary>
    /// Writes the data directory of a member. The power may fail meanwhile. If the directory does not look complete
    /// then, it is written again on an empty disk, as the operator must do.
    /// </summary>
    public static SimulatedFileSystem Write(SimulationWorld world, StoreId store, StoreImage image, Prng prng)
    {
        var (group, members) = world.Groups.Single();
        Add(image, group, store, members, PositionIn(world));
        while (true)
        {
            var files = new SimulatedFileSystem(prng.Fork());
            if (prng.Chance(1, 2))
            {
                files.CrashAt(1 + prng.NextBelow(80), (CrashPoint)prng.NextBelow(3));
            }

            try
            {
                WriteOnce(world, store, files, prng);
                files.CrashAt(long.MaxValue, CrashPoint.Before);
                return files;
            }
            catch (SimulatedCrashException)
            {
                world.FaultCounts.Count(FaultKind.PowerLostInRestore, store);
                var left = files.Crash(prng.Fork());
                if (StoreBuilder.HasStore(left, StoreLifecycle.DataPath))
                {
                    return left;
                }
            }
        }
    }

    private static void WriteOnce(SimulationWorld world, StoreId store, SimulatedFileSystem files, Prng prng)
    {
        var (group, members) = world.Groups.Single();
        var first = new FirstState(files, StoreLifecycle.DataPath)
        {
            Identity = new StoreIdentity
            {
                ClusterId = 1,
                Store = store,
                Incarnation = new Incarnation(prng.Next() | 1, prng.Next()),
            },
            Origin = _origin,
            SegmentBytes = world.Shape.SegmentBytes,
        };
        var machines = new SimulatedMachines(store, world.Part, world.Machine, world.Checkers, saves: null);
        using var state = machines.Create(group).BeginSnapshot();
        first.Write(
            [new FirstGroup { Group = group, Members = members, State = state, Last = PositionIn(world) }]);
    }

    // Backups of groups continue at raised terms and positions, those of etcd's data at the first entry.
    // The checkers have lists from index 1 on, so the index is low.
    private static LogId PositionIn(SimulationWorld world) =>
        world.Options.Seed % 2 == 0 ? new LogId(1_000_000_007, 4001) : new LogId(1, 1);

    // What the log must contain: the first members, and a snapshot at the first position.
    private static void Add(StoreImage image, GroupId group, StoreId store, Configuration members, LogId first)
    {
        var replica = members.Members.ToArray().Single(member => member.Store == store).Replica;
        image.Begin(new LogBatch
        {
            Tasks = [],
            Records =
            [
                new StoreRecord
                {
                    Kind = StoreRecordKind.BootstrapMark,
                    Group = group,
                    Replica = replica,
                    Configuration = members,
                },
            ],
        });
        image.Begin(new LogBatch
        {
            Tasks =
            [
                new PersistTask(group, number: 1)
                {
                    HardState = new HardState(first.Term, ReplicaId.None, first.Index),
                    Snapshot = new SnapshotMeta(first, new ConfigurationEntry(0, members), timeTicks: 0),
                },
            ],
            Records = [],
        });
        image.Confirm();
        image.Confirm();
    }
}
