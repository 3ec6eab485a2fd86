using Sampan.Base;
using Sampan.Model;
using Sampan.Queue.Machine;
using Sampan.Simulation.Stores;

namespace Sampan.Simulation.Messages;

/// <summary>
/// Checks and repairs the files of one replica during one process run. Each step is an event, so commands, transfers
/// and faults happen between the steps.
/// </summary>
internal sealed class SimulatedRepairs(
    SimulationWorld world, SimulatedStore store, QueueProcess process, GroupId group, Prng prng)
{
    // A step can return a call that another store's process must run.
    private IEnumerator<Action?>? _steps;

    /// <summary>Plans the next step.</summary>
    public void Plan() =>
        world.PlanAfter(TimeSpan.FromMilliseconds(1 + prng.NextBelow(_steps is null ? 200 : 4)), Step);

    private void Step()
    {
        if (!process.Process.IsAlive)
        {
            return;
        }

        if (process.IsIdle && QueueStores.Find(store, group) is { } region
            && (store.IsDamaged || region.Machine.Upkeep.GetDamaged().Length > 0 || prng.Chance(1, 20)))
        {
            var (steps, hasMore) = (_steps ?? Run(region.Machine).GetEnumerator(), false);
            region.Run("repairs", () => hasMore = process.Call(steps.MoveNext));
            _steps = hasMore ? steps : null;
            _steps?.Current?.Invoke();
        }

        Plan();
    }

    private IEnumerable<Action?> Run(QueueMachine machine)
    {
        if (machine.Upkeep.GetDamaged().Length == 0 && prng.Chance(1, 4))
        {
            _ = machine.Upkeep.Check().Sum();
        }

        var sources = world.Stores.Where(other => other != store).ToArray();
        foreach (var file in machine.Upkeep.GetDamaged())
        {
            if (machine.BeginRepair(file.Name, sources.Length) is not { } repair)
            {
                continue;
            }

            foreach (var request in repair.Run())
            {
                yield return request is var (source, position)
                    ? () => repair.Answer = Ask(sources[source], file.Name, position)
                    : null;
            }

            world.Trace.Add(store.Id, $"{(repair.IsRepaired ? "has repaired" : "cannot repair")} {file.Name}");
            if (repair.IsRepaired && store.IsDamaged)
            {
                world.Situations.Add(RareSituation.RepairedQueueFile);
            }
        }
    }

    private byte[] Ask(SimulatedStore source, string name, int positionBytes)
    {
        byte[] answer = [];
        if (QueueStores.Find(source, group) is { } region && (world.HaveFaultsStopped || prng.Chance(3, 4)))
        {
            region.Run("repairs", () => answer = region.Process.ReadCopy(group, name, positionBytes));
        }

        return answer;
    }
}
