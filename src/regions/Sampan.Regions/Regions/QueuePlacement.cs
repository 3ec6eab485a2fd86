using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Regions.Agents;
using Sampan.Sessions;

namespace Sampan.Regions;

/// <summary>
/// What the message queue of a store and the placement tell each other. <see cref="RegionAgent"/> creates, reports and
/// moves queue regions; the queue only declares their groups. Set the properties before the store starts. Any thread.
/// </summary>
internal sealed class QueuePlacement(RegionReplicas replicas, GoalSignal goals)
{
    private static readonly TimeSpan _requestTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _creationInterval = TimeSpan.FromMilliseconds(10);

    // How long a caller waits for further regions when some are ready. Its partitions would share too few otherwise.
    private static readonly TimeSpan _growthWait = TimeSpan.FromSeconds(2);

    /// <summary>Whether Kafka's clients can connect to this store. Otherwise it leads no queue region.</summary>
    public bool HasKafkaAddress { get; set; }

    /// <summary>Returns the bytes of messages in this store's replica of a queue region. Any thread calls it.</summary>
    public Func<GroupId, long> SizeOf { get; set; } = _ => 0;

    /// <summary>
    /// Makes the cluster create the placement group and the queue regions, unless they exist, and returns those that
    /// may get partitions, by ascending ID: at least one. Waits until it is canceled if no region gets all its voters.
    /// Throws a <see cref="RaftException"/> if the demand fails, for example because a member runs an earlier release.
    /// </summary>
    public async Task<IReadOnlyList<GroupId>> DemandAsync(StoreHost host, CancellationToken cancellation)
    {
        if (!replicas.State.HasQueue)
        {
            await ProposeDemandAsync(host, cancellation).ConfigureAwait(false);
        }

        for (long? firstReady = null; ;)
        {
            var changed = replicas.Changed;
            var state = replicas.State;
            if (QueueRegions.FindReady(state) is { Length: > 0 } ready)
            {
                firstReady ??= host.Time.GetTimestamp();
                if (!QueueRegions.AreGrowing(state) || host.Time.GetElapsedTime(firstReady.Value) >= _growthWait)
                {
                    return [.. ready.Select(RegionNumber.ToGroup)];
                }
            }

            await changed.WaitAsync(_growthWait, host.Time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    private async Task ProposeDemandAsync(StoreHost host, CancellationToken cancellation)
    {
        await host.EnsureGroupAsync(RegionNumber.Placement, cancellation).ConfigureAwait(false);
        while (host.Groups?.TryGet(RegionNumber.Placement, out _) != true)
        {
            await Task.Delay(_creationInterval, host.Time, cancellation).ConfigureAwait(false);
        }

        goals.Wake();
        var client = new CommandClient<PlacementState>(
            PlacementCommands.CreateSet(), new LocalChannel(RegionNumber.Placement, host), _requestTimeout, host.Time);
        await client.ProposeAsync(new DemandQueue(), term: null, cancellation).ConfigureAwait(false);
    }
}
