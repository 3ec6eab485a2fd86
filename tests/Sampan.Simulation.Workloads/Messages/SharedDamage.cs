using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Repairs;
using Sampan.Simulation.Checks;
using Sampan.Testing.Files;

namespace Sampan.Simulation.Messages;

/// <summary>
/// Damages a file on all replicas, so that each batch keeps one intact copy, and requires its repair (I-102). It uses
/// copies of the disks, because the running cluster could not survive its other faults in addition.
/// </summary>
internal sealed class SharedDamage(GroupId group, QueueOptions options, MessageQueueChecker checker, Prng prng)
{
    /// <summary>Runs it once with these disks.</summary>
    public void Run(IEnumerable<SimulatedFileSystem> disks)
    {
        var replicas = disks.Select(Open).ToList();
        var names = replicas.SelectMany(one => one.Machine.State.Files).Select(file => file.Name).ToArray();
        if (names.Length == 0)
        {
            return;
        }

        var name = names[prng.NextBelow(names.Length)];
        replicas.RemoveAll(one => one.Machine.State.FindFile(name) is null);
        Damage(replicas, name);
        foreach (var replica in replicas)
        {
            _ = replica.Machine.Upkeep.Check().Sum();
            if (replica.Machine.Upkeep.GetDamaged().Length > 0)
            {
                // An attempt that reaches only some sources must do no harm.
                Repair(replica, name, replicas.FindAll(other => other != replica && prng.Chance(1, 2)));
            }
        }

        foreach (var replica in replicas.Where(one => one.Machine.Upkeep.GetDamaged().Length > 0))
        {
            Repair(replica, name, replicas.FindAll(other => other != replica));
        }

        foreach (var machine in replicas.Select(one => Open(one.Disk.Crash(prng.Fork())).Machine))
        {
            _ = machine.Upkeep.Check().Sum();
            if (machine.Upkeep.GetDamaged() is [var file, ..])
            {
                checker.Fail("I-102", $"each batch had an intact copy, but {file.Name} is damaged after its repair");
            }

            checker.CheckAll("I-102", "after a repair, a replica", machine, machine.AppliedIndex);
        }
    }

    private static void Repair(Replica replica, string name, List<Replica> sources)
    {
        var repair = replica.Machine.BeginRepair(name, sources.Count);
        Invariant.Holds(repair is not null);
        foreach (var (source, position) in repair.Run().OfType<CopyRequest>())
        {
            repair.Answer = sources[source].Factory.ReadCopy(replica.Machine.Group, name, position);
        }
    }

    private void Damage(List<Replica> replicas, string name)
    {
        var path = $"{QueueProcess.Folder}/q{group.Value}/{name}";
        var bytes = replicas[0].Disk.Peek(path);
        var commonBytes = replicas.Min(one => one.Machine.State.FindFile(name)?.BatchBytes);
        for (var position = 0; position < commonBytes;)
        {
            var sizeBytes = (int)RecordBatch.SizeBytes(bytes.AsSpan(position));
            var intact = replicas[prng.NextBelow(replicas.Count)];
            foreach (var replica in replicas.Where(one => one != intact && prng.Chance(2, 3)))
            {
                using var file = replica.Disk.Open(path, FileOpenMode.ReadWrite);
                var hit = position + prng.NextBelow(sizeBytes);
                file.Write(hit, [(byte)(bytes[hit] ^ (1 << prng.NextBelow(8)))]);
                file.Sync();
            }

            position += sizeBytes;
        }
    }

    private Replica Open(SimulatedFileSystem disk)
    {
        var factory = new QueueMachineFactory(
            disk, QueueProcess.Folder, options, static _ => { }, cause => checker.Fail("I-102", cause.Message));
        return new Replica(disk, factory, (QueueMachine)factory.Create(QueueStores.RegionOf(group)));
    }

    private readonly record struct Replica(SimulatedFileSystem Disk, QueueMachineFactory Factory, QueueMachine Machine);
}
