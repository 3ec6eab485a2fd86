using Sampan.Base;
using Sampan.Model;
using Sampan.Queue.Machine;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Messages;

/// <summary>
/// Producers, consumers, delays and retention of queue regions. At the end, all batches are acknowledged, the consumers
/// have read them, all delayed messages are delivered, and each replica has the messages of its index.
/// </summary>
internal sealed class QueueWorkload : IPartClients
{
    // More calls could not be answered in the time allowed after the faults.
    private const int OpenMax = 40;

    private readonly Prng _prng;
    private readonly List<SimulatedProducer> _producers = [];
    private readonly List<SimulatedConsumer> _consumers = [];
    private readonly List<SimulatedDelays> _delays = [];
    private readonly SimulatedCompaction _compaction;
    private bool _hasEnded;

    /// <summary>Creates the clients.</summary>
    public QueueWorkload(SimulationWorld world, QueueStores stores, RegisterClients clients, Prng prng)
    {
        World = world;
        Stores = stores;
        Clients = clients;
        _prng = prng;
        for (var i = 0; i < 4; i++)
        {
            var (group, partition) = (world.AnyGroup(prng), QueueStores.Partitions[i % QueueStores.Partitions.Count]);
            _producers.Add(new SimulatedProducer(this, group, partition, id: i, prng.Fork()));
            _consumers.Add(new SimulatedConsumer(this, group, partition, prng.Fork()));
        }

        var compacted = world.AnyGroup(prng);
        _compaction = new SimulatedCompaction(this, compacted, prng.Fork());
        _consumers.Add(new SimulatedConsumer(this, compacted, CompactionChecker.Partition, prng.Fork()));

        // Two sources deliver to the same partitions.
        for (var i = 0; i < 2; i++)
        {
            _delays.Add(new SimulatedDelays(this, world.AnyGroup(prng), number: i, prng.Fork()));
        }
    }

    /// <summary>The simulation.</summary>
    public SimulationWorld World { get; }

    /// <summary>The regions.</summary>
    public QueueStores Stores { get; }

    /// <summary>Sends and checks all requests.</summary>
    public RegisterClients Clients { get; }

    /// <summary>Whether clients only finish what they have begun.</summary>
    public bool HasStopped { get; private set; }

    /// <summary>The acknowledged batches.</summary>
    public int Successes { get; set; }

    /// <inheritdoc/>
    public void Start()
    {
        _producers.ForEach(producer => Repeat(producer.Act, millisecondsMax: 30));
        _consumers.ForEach(consumer => Repeat(consumer.Act, millisecondsMax: 60));
        _delays.ForEach(delays => Repeat(delays.Send, millisecondsMax: 150));
        _delays.ForEach(delays => Repeat(delays.Act, millisecondsMax: 60));
        Repeat(_compaction.Send, millisecondsMax: 40);
        Repeat(_compaction.Act, millisecondsMax: 80);
        Repeat(TrimByRetention, millisecondsMax: 200);
        Repeat(Stores.MaybeDamage, millisecondsMax: 1000);
        Repeat(Stores.DamageAllReplicas, millisecondsMax: 1000);
    }

    /// <inheritdoc/>
    public void Stop()
    {
        HasStopped = true;

        // Clocks can be hours apart, so the delayed messages are all due only on a much later day.
        foreach (var store in World.Stores)
        {
            store.WallSkew = TimeSpan.FromDays(30);
        }
    }

    /// <inheritdoc/>
    public void AwaitEnd(Recovery recovery) => recovery.AwaitClients(HaveAllEnded, Describe);

    /// <inheritdoc/>
    public SimulationReport Complete(SimulationReport report)
    {
        Check();
        return report with { QueueSuccesses = Successes };
    }

    private bool HaveAllEnded() => _hasEnded |= Stores.Delays.Waiting == 0
        && _producers.TrueForAll(producer => producer.IsDone) && _consumers.TrueForAll(consumer => consumer.IsDone);

    private string Describe() =>
        Stores.Delays.Waiting > 0 ? $"{Stores.Delays.Waiting} delayed messages are not delivered (I-98)"
        : _producers.TrueForAll(producer => producer.IsDone) ? "a consumer has not read all messages (I-95)"
        : "a batch is not acknowledged (I-94)";

    /// <summary>Reads all messages of every running replica.</summary>
    public void Check()
    {
        foreach (var store in World.Stores)
        {
            foreach (var group in World.GroupIds)
            {
                if (QueueStores.Find(store, group) is { } region && store.Machines?.Find(group) is { } machine)
                {
                    var (checker, name) = (Stores.CheckerOf(group), $"store {store.Id}");
                    region.Run("fetch", () => checker.CheckAll("I-93", name, region.Machine, machine.LastIndex));
                }
            }
        }
    }

    /// <summary>Sends a command through some store; false if that is impossible now.</summary>
    public bool TrySend(GroupId group, byte[] command, Action<ClientCall> then) =>
        Clients.Open.Count(call => call.Group == group) < OpenMax
        && Clients.TrySend(AnyStore(group), group, command, term: null, then);

    /// <summary>Draws a store. Clients mostly know the leader.</summary>
    public SimulatedStore AnyStore(GroupId group) => _prng.Chance(2, 3) && World.TryGetLeader(group, out var leader)
        ? leader.Store
        : World.Stores[_prng.NextBelow(World.Stores.Count)];

    private void Repeat(Action act, int millisecondsMax) => World.PlanAfter(
        TimeSpan.FromMilliseconds(1 + _prng.NextBelow(millisecondsMax)),
        () =>
        {
            if (!_hasEnded)
            {
                act();
                Repeat(act, millisecondsMax);
            }
        });

    private void TrimByRetention()
    {
        var group = World.AnyGroup(_prng);
        var partition = QueueStores.Partitions[_prng.NextBelow(QueueStores.Partitions.Count)];
        var limits = new RetentionLimits(AgeMilliseconds: _prng.NextBelow(2000), SizeBytes: _prng.NextBelow(20_000));
        if (!HasStopped && QueueStores.Find(AnyStore(group), group) is { } region
            && region.Machine.PlanRetention(partition, limits, region.Process.Process.Clock.GetUtcNow().UtcTicks)
                is { } trim)
        {
            TrySend(group, QueueCommands.Trim(trim), static _ => { });
        }
    }
}
