using Sampan.Base;
using Sampan.Model;
using Sampan.Queue.Catalog;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Consumers;

/// <summary>
/// A consumer group whose members come and go, while the leaders of the catalog coordinate it. At the end, all members
/// share all partitions (I-96). In half of the runs, the members also change their protocol.
/// </summary>
internal sealed class ConsumerWorkload : IPartClients
{
    /// <summary>More calls could not be answered in the time allowed after the faults.</summary>
    public const int OpenMax = 30;

    private readonly Prng _prng;
    private readonly SimulatedMember[] _members;

    // If there are any, they act instead of the classic members.
    private readonly SwitchingMember[] _switching;
    private readonly List<SimulatedCoordinator> _coordinators = [];
    private bool _hasEnded;

    /// <summary>Creates the members.</summary>
    public ConsumerWorkload(SimulationWorld world, RegisterClients clients, GenerationChecker checker, Prng prng)
    {
        Checker = checker;
        World = world;
        Clients = clients;
        _prng = prng;
        _members = [new(this, null, prng.Fork()), new(this, null, prng.Fork()), new(this, "static", prng.Fork())];
        _switching = prng.Chance(1, 2)
            ? [new(this, null, prng.Fork()), new(this, null, prng.Fork()), new(this, "static", prng.Fork())]
            : [];
    }

    /// <summary>The group of the catalog.</summary>
    public static GroupId Group => new(1);

    /// <summary>The simulation.</summary>
    public SimulationWorld World { get; }

    /// <summary>Sends and checks the commands.</summary>
    public RegisterClients Clients { get; }

    /// <summary>The commands of the catalog.</summary>
    public CommandSet<CatalogState> Commands { get; } = CatalogCommands.CreateSet();

    /// <summary>The checker.</summary>
    public GenerationChecker Checker { get; }

    /// <summary>The term of the latest coordinator.</summary>
    public ulong LastTerm { get; private set; }

    /// <summary>The members that may have lost partitions without knowing it.</summary>
    public HashSet<string> Fenced { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether members only try to get their partitions.</summary>
    public bool HasStopped { get; private set; }

    /// <summary>The generations of the consumer group.</summary>
    public int Successes => _members.Select(one => one.Generation).Concat(_switching.Select(one => one.Epoch)).Max();

    /// <summary>The term in which a store believes that it leads the catalog; 0 if it does not.</summary>
    public static ulong LeadingTerm(SimulatedStore store) =>
        store.Groups?.TryGet(Group, out var found) == true && found.Status.IsLeader ? found.Status.Term : 0;

    /// <inheritdoc/>
    public void Start() => World.PlanAfter(TimeSpan.FromMilliseconds(1 + _prng.NextBelow(10)), () =>
    {
        _coordinators.RemoveAll(coordinator => !coordinator.IsActive);
        foreach (var store in World.Stores.Where(store => LeadingTerm(store) > LastTerm))
        {
            LastTerm = LeadingTerm(store);
            _coordinators.Add(new SimulatedCoordinator(this, store, LastTerm));
            _coordinators[^1].Start();
        }

        _coordinators.ForEach(host => host.Call(static (coordinator, now) => coordinator.Tick(now)));
        if (!HasStopped && Clients.Open.Count < OpenMax && _prng.Chance(1, 3))
        {
            _coordinators.ForEach(host => host.FetchOffset(_prng.NextBelow(GenerationChecker.Partitions)));
        }

        var next = _prng.NextBelow(_members.Length);
        Action act = _switching.Length > 0 ? _switching[next].Act : _members[next].Act;
        act();
        if (!_hasEnded)
        {
            Start();
        }
    });

    /// <inheritdoc/>
    public void Stop() => HasStopped = true;

    /// <inheritdoc/>
    public void AwaitEnd(Recovery recovery) => recovery.AwaitClients(HaveAllEnded, Describe);

    /// <inheritdoc/>
    public SimulationReport Complete(SimulationReport report) => report with { QueueSuccesses = Successes };

    private bool HaveAllEnded() => _hasEnded |= _switching.Length > 0
        ? Array.TrueForAll(_switching, one => one.Reading.Length > 0) && _switching.SelectMany(one => one.Reading)
            .Order().SequenceEqual(Enumerable.Range(0, GenerationChecker.Partitions))
        : Array.TrueForAll(_members, one => one.Partitions is not null && one.Generation == _members[0].Generation)
            && _members.Sum(member => member.Partitions?.Length) == GenerationChecker.Partitions;

    private string Describe() => "the consumer group is not stable (I-96): its members are in the generations "
        + string.Join(", ", _switching.Length > 0
            ? _switching.Select(member => $"{member.Epoch} with [{string.Join(' ', member.Reading)}]")
            : _members.Select(member => $"{member.Generation}"));

    /// <summary>A member begins to read a partition. Any other reader of it must be fenced.</summary>
    public void CheckOwner(SwitchingMember member, int partition)
    {
        Checker.Took(partition, member.Epoch, member.Id);
        if (!Fenced.Contains(member.Id)
            && Array.Find(_switching, one => one.Reading.Contains(partition) && !Fenced.Contains(one.Id)) is { } other)
        {
            Checker.Fail($"{member.Id} got partition {partition} in epoch {member.Epoch}, while {other.Id} reads it");
        }
    }

    /// <summary>Returns a coordinator, which may be a former one; null if none is ready.</summary>
    public SimulatedCoordinator? FindCoordinator() =>
        _coordinators.FindAll(coordinator => coordinator.IsReady) is { Count: > 0 } ready
            ? ready[_prng.NextBelow(ready.Count)]
            : null;

    /// <summary>Draws the time of a message or of a busy thread.</summary>
    public TimeSpan DrawDelay() =>
        TimeSpan.FromMicroseconds(_prng.NextBelow(!HasStopped && _prng.Chance(1, 10) ? 150_000 : 1000));

    /// <summary>Delivers a request or an answer later, or loses it.</summary>
    public void Deliver(Action action)
    {
        if (HasStopped || !_prng.Chance(1, 100))
        {
            World.PlanAfter(DrawDelay(), action);
        }
    }
}
