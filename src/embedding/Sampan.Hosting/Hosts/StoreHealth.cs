using Microsoft.Extensions.Diagnostics.HealthChecks;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Hosts;

/// <summary>Reports whether the store can serve its groups.</summary>
internal sealed class StoreHealth(SampanStore store) : IHealthCheck
{
    // A store that is no member, or that has no data yet, cannot serve. The registry of services reads this, so callers
    // use other instances. The other degraded states can have a reason that all stores share, such as an election.
    private readonly Dictionary<string, object> _unready = new(StringComparer.Ordinal) { ["unready"] = true };

    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (store.Failure.IsCompletedSuccessfully)
        {
            return HealthCheckResult.Unhealthy(store.Failure.Result);
        }

        if (!store.IsStarted)
        {
            return HealthCheckResult.Unhealthy("the store has not started or is stopped");
        }

        // The deletion of a tenant's group is no failure.
        var groups = store.Raft.List().Select(group => group.Status)
            .Where(group => !group.IsRemoved || store.Find(group.Group)?.IsDynamic != true).ToArray();
        var added = await AddedGroups.FindAsync(store, groups, cancellationToken).ConfigureAwait(false);
        var waiting = added.Count == 0 ? string.Empty : $"; {added.Count} new ones wait until more stores are upgraded";
        // Most problems of a state affect all stores. If these became unready, a working application would be down.
        var (problem, isOutvoted) = store.Guards.Problems.FirstOrDefault();
        var notes = problem is null ? waiting : $"{waiting}; {problem}";
        return groups.FirstOrDefault(group => group.Failure is not null) is { } stopped
            ? HealthCheckResult.Unhealthy($"group {stopped.Group} is stopped on this store: {stopped.Failure}")
            : isOutvoted
            ? HealthCheckResult.Degraded(problem, data: _unready)
            : groups.Any(group => group.IsOutOfSpace)
            ? HealthCheckResult.Degraded("the disk is full: commands are refused until it has free space")
            : store.Host.FindMissing().FirstOrDefault(IsRequired) is { Value: > 0 } missing
            ? HealthCheckResult.Degraded(
                $"this store is not a member of group {missing}: {store.Obstacle ?? "a membership change can add it"}",
                data: _unready)
            : groups.Except(added).FirstOrDefault(group => group.Leader == ReplicaId.None) is { } leaderless
            ? HealthCheckResult.Degraded(
                $"group {leaderless.Group} has no known leader: {store.Obstacle ?? "an election is in progress"}",
                data: leaderless.CommitIndex == 0 ? _unready : null)
            : (store.Host.Refusal ?? store.Host.Warning) is { } warning
            ? HealthCheckResult.Degraded(warning)
            : HealthCheckResult.Healthy($"{groups.Length} groups, {groups.Count(IsLed)} led by this store{notes}");
    }

    private static bool IsLed(GroupStatus group) => group.IsLeader;

    // A store forwards requests for the regions that it does not have.
    private bool IsRequired(GroupId group) => store.Find(group) is { IsMovable: false };
}
