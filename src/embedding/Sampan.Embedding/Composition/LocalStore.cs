using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Store;

namespace Sampan.Composition;

/// <summary>
/// What the parts of a <see cref="StoreHost"/> know about their store: its replicas, connections and environment. It
/// refers to none of these parts, so it is complete before the first of them is created. Any thread.
/// </summary>
internal sealed class LocalStore(StoreId self, SampanGroups declared, StoreEvents events, StoreEnvironment environment)
{
    /// <summary>The ID of the store.</summary>
    public StoreId Self => self;

    /// <summary>The clock.</summary>
    public TimeProvider Time => environment.Time;

    /// <summary>Logs what happens in the store.</summary>
    public StoreEvents Events => events;

    /// <summary>The connections; null before the store listens, or if it is alone.</summary>
    public IPeerNetwork? Transport { get; set; }

    /// <summary>The store; null before its data directory is open.</summary>
    public BuiltStore? Opened { get; set; }

    /// <summary>Whether the data directory is open. Only calls of the application can come earlier.</summary>
    public bool IsOpen => Opened is not null;

    /// <summary>The open store.</summary>
    public BuiltStore Store => Opened ?? throw new InvalidOperationException("The store has not started.");

    /// <summary>The other stores that the transport knows.</summary>
    public ulong[] Peers => [.. (Transport?.GetTraffic() ?? []).Select(peer => peer.Store.Value)];

    /// <summary>The status of each replica; none before the store is open.</summary>
    public IEnumerable<GroupStatus> Statuses => (Opened?.Groups.List() ?? []).Select(group => group.Status);

    /// <summary>Whether some groups refuse new data on this store, because its disk is nearly full.</summary>
    public bool IsShortOfSpace => declared.Ranges.Any(range => range.IsShortOfSpace);

    /// <inheritdoc cref="GroupRange.IsDamaged"/>
    public bool IsDamaged => declared.Ranges.Any(range => range.IsDamaged);

    /// <inheritdoc cref="StoreEnvironment.FindOpenRound"/>
    public int OpenRound => environment.FindOpenRound(Store);

    /// <inheritdoc cref="StoreEnvironment.NextRandom"/>
    public ulong NextRandom() => environment.NextRandom();

    /// <inheritdoc cref="StoreEnvironment.RunBlockingAsync"/>
    public Task<bool> RunBlockingAsync(string thread, Func<bool> call) =>
        environment.RunBlockingAsync(thread, call, Time);

    /// <summary>Finds how a group was declared; null if it was not.</summary>
    public GroupRange? Find(GroupId group) => declared.Find(group);

    /// <summary>Returns this store's replica of a group; null if it has none, or is not open.</summary>
    public IRaftGroup? ReplicaOf(GroupId group) => Opened?.Groups.TryGet(group, out var found) == true ? found : null;

    /// <summary>Returns the status of <see cref="ReplicaOf"/>.</summary>
    public GroupStatus? StatusOf(GroupId group) => ReplicaOf(group)?.Status;

    /// <summary>Returns when this store has a replica of a group: at the latest when that knows a leader.</summary>
    public async Task WaitForReplicaAsync(GroupId group, CancellationToken cancellation)
    {
        for (var elected = events.Leaders.Next; ReplicaOf(group) is null; elected = events.Leaders.Next)
        {
            await elected.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Whether a store is this one, or is connected to it.</summary>
    public bool CanReach(StoreId store) => store == Self || Transport?.IsConnected(store) == true;
}
