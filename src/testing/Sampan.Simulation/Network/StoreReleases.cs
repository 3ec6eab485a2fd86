using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Faults;
using Sampan.Simulation.Stores;

namespace Sampan.Simulation.Network;

/// <summary>
/// In some runs, all stores begin with a release that only knows version 4 of the peer protocol. Restarts upgrade them,
/// and can undo that while no configuration has addresses. The program of such a store is the present one, but it
/// exchanges only what version 4 has.
/// </summary>
internal sealed class StoreReleases
{
    private readonly SimulationWorld _world;
    private readonly HashSet<StoreId> _earlier = [];
    private readonly HashSet<StoreId> _rolledBack = [];
    private readonly Prng _prng;

    /// <summary>Draws the releases at the begin of a run.</summary>
    public StoreReleases(SimulationWorld world, IEnumerable<StoreId> stores)
    {
        _world = world;
        // Its own random numbers, so that the rest of a run does not depend on it.
        _prng = new Prng(world.Options.Seed + 0x4E1);

        // A cluster gets queue regions only when all stores can request attached files.
        AreMixed = world.Options.HasFaults && !world.Shape.HasQueue && _prng.Chance(1, 8);
        _earlier.UnionWith(AreMixed ? stores : []);
    }

    /// <summary>Whether stores run different releases in this run.</summary>
    public bool AreMixed { get; }

    /// <summary>Whether a store runs the earlier release.</summary>
    public bool IsEarlier(StoreId store) => _earlier.Contains(store);

    /// <summary>Whether a store has returned to the earlier release, which can no longer take part.</summary>
    public bool IsRolledBackTooLate(StoreId store) => IsEarlier(store) && _rolledBack.Contains(store) && NeedsUpgrade;

    /// <summary>Draws the release with which a store restarts.</summary>
    public void Restart(SimulatedStore store)
    {
        if (!AreMixed)
        {
            return;
        }

        if (IsEarlier(store.Id))
        {
            if (NeedsUpgrade || _prng.Chance(1, 2))
            {
                _earlier.Remove(store.Id);
                _world.FaultCounts.Count(FaultKind.StoreUpgraded, store.Id);
            }
        }
        else if (!NeedsUpgrade && _prng.Chance(1, 3))
        {
            _earlier.Add(store.Id);
            _rolledBack.Add(store.Id);
            _world.FaultCounts.Count(FaultKind.StoreDowngraded, store.Id);
        }
    }

    /// <summary>
    /// Whether the earlier release can no longer take part. After the faults, all groups must become complete again,
    /// which can need changes of members.
    /// </summary>
    public bool NeedsUpgrade =>
        (_world.HaveFaultsStopped && (_world.Shape.ChangesMembers || _world.Shape.DamagesDisks))
        || _world.Checkers.Values.SelectMany(checker => Membership.ConfigurationsOf(checker.History)).Any(HasAddresses);

    /// <summary>The handshake as another store receives it.</summary>
    public Handshake Translate(Handshake hello, StoreId to) => IsEarlier(hello.Store) || IsEarlier(to)
        ? hello with { Protocol = Handshake.OldestProtocol, Address = null, Contacts = [], Commands = [] }
        : hello;

    /// <summary>The message as another store receives it; null if the earlier release does not have it.</summary>
    public StoreMessage? Translate(StoreId from, StoreId to, StoreMessage message) =>
        !IsEarlier(from) && !IsEarlier(to) ? message
        : message.ProtocolMin > Handshake.OldestProtocol ? null
        : message.Introduction is { } facts ? StoreMessage.Of(Translate(facts, to))
        : message;

    /// <summary>Whether a store closes the connection because it cannot read the message.</summary>
    public bool IsUnreadable(StoreId to, StoreMessage message) => IsEarlier(to)
        && (message.Raft ?? message.Snapshot?.Message) is { } raft
        && (HasAddresses(raft.Configuration) || HasAddresses(raft.Snapshot?.Configuration.Configuration)
            || raft.Entries.Any(entry => entry.Kind == EntryKind.Configuration
                && entry.Payload.Span[0] >= ConfigurationCodec.RolesFormat));

    private static bool HasAddresses(Configuration? configuration) =>
        configuration is not null && ConfigurationCodec.FormatOf(configuration) >= ConfigurationCodec.RolesFormat;
}
