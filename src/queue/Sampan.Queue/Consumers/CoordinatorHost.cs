using Sampan.Composition;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Hosting;

namespace Sampan.Queue.Consumers;

/// <summary>Runs the coordinator of all consumer groups while this member leads the catalog. Any thread.</summary>
internal sealed class CoordinatorHost(CatalogAccess catalog, QueueStoreOptions options, TimeProvider time)
{
    private static readonly TimeSpan _loadTimeMax = TimeSpan.FromSeconds(1);

    // Guards the two fields below.
    private readonly Lock _gate = new();
    private CoordinatorTerm? _current;
    private readonly ChangeSignal _changes = new();

    /// <summary>The catalog.</summary>
    public CatalogAccess Catalog => catalog;

    /// <summary>
    /// Returns the coordinator, or null if another member has it. A new leader waits briefly until it has loaded the
    /// consumer groups, because clients pause much longer after an error.
    /// </summary>
    public async ValueTask<CoordinatorTerm?> FindAsync(CancellationToken cancellation)
    {
        var (current, next) = GetCurrent();
        if (current is null && catalog.Status is { IsLeader: true })
        {
            await ChangeSignal.WaitAsync(next, _loadTimeMax, time, cancellation).ConfigureAwait(false);
            (current, _) = GetCurrent();
        }

        return current;
    }

    /// <summary>Returns the member that coordinates, or null if clients cannot reach one at present.</summary>
    public async Task<KafkaMember?> FindCoordinatorAsync(CancellationToken cancellation)
    {
        try
        {
            // The read waits for an election, and a member that is cut off does not name a former leader.
            await catalog.EnsureAsync(cancellation).ConfigureAwait(false);
            return (await catalog.ReadViewAsync(cancellation).ConfigureAwait(false)).FindMember(catalog.LeaderStore);
        }
        catch (RaftException)
        {
            return null;
        }
    }

    /// <summary>Whether a group is new and has no room. The coordinator lacks groups that only have offsets.</summary>
    public async ValueTask<bool> IsFullForAsync(string group, CancellationToken cancellation) =>
        catalog.Use.Groups.Used >= ConsumerLimits.GroupsMax && await catalog
            .ReadAsync(state => state.Consumers.Find(group) is null, ReadConsistency.Local, cancellation)
            .ConfigureAwait(false);

    private (CoordinatorTerm? Current, Task Next) GetCurrent()
    {
        lock (_gate)
        {
            return (_current is { HasEnded: false } ? _current : null, _changes.Next);
        }
    }

    /// <summary>Coordinates for one term. It can be called again after a <see cref="RaftException"/>.</summary>
    public async Task LeadAsync(LeaderTerm term)
    {
        while (true)
        {
            await CoordinateAsync(term).ConfigureAwait(false);
        }
    }

    private async Task CoordinateAsync(LeaderTerm term)
    {
        // If the job fails while this member still leads, the waiting consumers must be released all the same.
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(term.Ended);
        try
        {
            var (stored, losses) = await catalog.ReadAsync(
                state => (ConsumerCoordinator.CopyMemberships(state), state.Losses),
                ReadConsistency.Linearizable,
                term.Ended).ConfigureAwait(false);
            var coordinator = new CoordinatorTerm(catalog, term with { Ended = ended.Token }, stored, options, time);
            SetCurrent(coordinator);
            await coordinator.RunAsync(losses).ConfigureAwait(false);
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            lock (_gate)
            {
                _current = null;
            }
        }
    }

    private void SetCurrent(CoordinatorTerm coordinator)
    {
        lock (_gate)
        {
            _current = coordinator;
            _changes.Raise();
        }
    }
}
