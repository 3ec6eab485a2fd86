using Sampan.Composition;
using Sampan.Health;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Guarding;

/// <summary>
/// Admits commands with a <see cref="CommandId"/> when all members of their group can read them. Any thread.
/// </summary>
internal sealed class IdAdmission(StoreHost host, TimeSpan askingInterval)
{
    // Guards the latest refusal. Commands wait while the members are asked, so that happens once in an interval.
    private readonly Lock _gate = new();
    private (GuardedGroup Group, RaftException Reason, long Timestamp)? _refusal;

    /// <summary>Returns why a group cannot take such commands now; null if it can.</summary>
    public async ValueTask<RaftException?> FindObstacleAsync(GuardedGroup group, IRaftGroup raft)
    {
        if (group.Trust.HasIds)
        {
            return null;
        }

        lock (_gate)
        {
            if (_refusal is var (refused, reason, at) && refused == group
                && host.Time.GetElapsedTime(at) < askingInterval)
            {
                return reason;
            }
        }

        var obstacle = await host.Features
            .FindObstacleAsync(Feature.CommandIds, raft.Status.Configuration, id => $"{id}", CancellationToken.None)
            .ConfigureAwait(false);
        lock (_gate)
        {
            _refusal = obstacle is null ? null : (group, obstacle, host.Time.GetTimestamp());
        }

        return obstacle;
    }

    /// <summary>Asks the stores in advance, so that the first ID can also be used while one of them is down.</summary>
    public Task PrepareAsync(CancellationToken stopping) => host.Features.PrepareAsync(
        StoreHost.VotersOn(host.Peers.Union([host.Self.Value]).Take(Model.Configuration.MembersMax)),
        stopping,
        [Feature.CommandIds]);
}
