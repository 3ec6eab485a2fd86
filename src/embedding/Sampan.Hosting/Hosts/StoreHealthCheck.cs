using Microsoft.Extensions.Diagnostics.HealthChecks;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Hosts;

/// <summary>Reports whether the store can serve its groups.</summary>
internal sealed class StoreHealthCheck(SampanStore store) : IHealthCheck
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

        // The deletion of a tenant's group is no failure. Neither is the group of another version of the application,
        // which this store gets during a deployment, and keeps after a rollback.
        var all = store.Raft.List().Select(group => group.Status).ToLookup(group => IsDeclared(group.Group));
        var groups = all[true].Where(group => !group.IsRemoved || !IsTenant(group)).ToArray();
        var stopped = groups.Select(group => (Group: group, Reason: store.FailureOf(group)))
            .Where(one => one.Reason is not null).OrderBy(one => IsTenant(one.Group))
            .Select(
                one => (one.Group, Text: $"group {one.Group.Group} is stopped on this store: {one.Reason}")).ToArray();
        if (stopped is [var (first, text), ..] && !IsTenant(first))
        {
            return HealthCheckResult.Unhealthy(text);
        }

        // An error in the group of one tenant occurs on all stores. If these became unready, all tenants would be down.
        var working = groups.Except(stopped.Select(one => one.Group))
            .Where(group => !IsTenant(group) || !store.Presence.HasFailedElsewhere(group.Group)).ToArray();
        var added = await AddedGroups.FindAsync(store, working, cancellationToken).ConfigureAwait(false);
        var waiting = added.Length == 0 ? null : $"{added.Length} new ones wait until more stores are upgraded";
        var foreign = all[false].Select(group => $"group {group.Group} waits for a version that declares it");
        string?[] notes =
        [
            waiting, store.Creation.Obstacle, foreign.FirstOrDefault(),
            stopped.FirstOrDefault().Text ?? store.Guards.Problems.FirstOrDefault().Text,
        ];
        return FindDegradation(groups, [.. working.ExceptBy(added, group => group.Group)], added)
            ?? await FindLateAsync(working).WaitAsync(cancellationToken).ConfigureAwait(false)
            ?? HealthCheckResult.Healthy(string.Join(
                "; ",
                notes.OfType<string>()
                    .Prepend($"{groups.Length} groups, {groups.Count(group => group.IsLeader)} led by this store")));
    }

    private HealthCheckResult? FindDegradation(GroupStatus[] groups, GroupStatus[] working, GroupId[] added)
    {
        var problems = working.Select(group => store.Guards.Find(group.Group)?.Problem);
        if (problems.FirstOrDefault(one => one?.IsUnready == true) is var (problem, _))
        {
            return HealthCheckResult.Degraded(problem, data: _unready);
        }

        if (groups.Any(group => group.IsOutOfSpace))
        {
            return HealthCheckResult.Degraded("the disk is full: commands are refused until it has free space");
        }

        if (store.Host.FindMissing().Except(added).FirstOrDefault(IsRequired) is { Value: > 0 } missing)
        {
            return HealthCheckResult.Degraded(
                $"this store is not a member of group {missing}: {store.Obstacle ?? "a membership change can add it"}",
                data: _unready);
        }

        if (store.Presence.Lacking.Where(IsDeclared).ToArray() is [var lacking, ..] all)
        {
            return HealthCheckResult.Degraded(
                $"this store is a member of {all.Length} groups that do not run on it, such as group {lacking}: run "
                + $"`sampan group readmit {store.Options.Store}`");
        }

        if (groups.Length == 0 && store.Obstacle is { } obstacle)
        {
            return HealthCheckResult.Degraded($"this store has no group: {obstacle}", data: _unready);
        }

        if (Array.Find(working, group => group.Leader == ReplicaId.None) is { } leaderless)
        {
            return HealthCheckResult.Degraded(
                $"group {leaderless.Group} has no known leader: {store.Obstacle ?? "an election is in progress"}",
                data: leaderless.CommitIndex == 0 ? _unready : null);
        }

        return (store.Guards.Memory.Refusal ?? store.Host.Refusal ?? store.Host.Warning) is { } warning
            ? HealthCheckResult.Degraded(warning)
            : null;
    }

    // A large state pauses on all stores at the same moment, so one late answer does not send the callers away.
    private async Task<HealthCheckResult?> FindLateAsync(GroupStatus[] working) =>
        await store.Host.Readiness.FindLateAsync(working.Where(group => IsRequired(group.Group))).ConfigureAwait(false)
            is var (late, hasServed)
            ? HealthCheckResult.Degraded(
                $"group {late} is still catching up on this store", data: hasServed ? null : _unready)
            : null;

    private bool IsDeclared(GroupId group) => store.Find(group) is not null;

    private bool IsTenant(GroupStatus group) => store.Find(group.Group) is { IsDynamic: true } range
        && (range.IsOfApplication || group.IsRemoved);

    // A store forwards requests for the regions that it does not have.
    private bool IsRequired(GroupId group) => store.Find(group) is { IsMovable: false };
}
