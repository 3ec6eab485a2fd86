using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Members;

/// <summary>Creates the groups of <c>AddGroups</c> for callers on this store. Any thread.</summary>
internal sealed class DynamicCreation(StoreHost host, SampanOptions options, StoreSummaries summaries)
{
    private const int FinishedMax = 16;

    private readonly OwnCreation _own = new(host, summaries);
    private readonly RequestRetries _retries = new(options.RequestTimeout, host.Time);

    // Guards the voters that running calls have chosen. The summaries of the stores do not count these groups yet.
    private readonly Lock _gate = new();
    private readonly Dictionary<GroupId, ulong[]> _chosen = [];

    // One job uses these: the groups that waited for their first leader at its last step, and their revision.
    private GroupId[] _waiting = [];
    private long? _revision;

    /// <summary>Creates a group unless it exists. Throws a <see cref="RaftException"/>.</summary>
    /// <param name="group">The group.</param>
    /// <param name="voters">Its stores in ascending order; null for those with the fewest groups.</param>
    /// <param name="cancellation">Ends the wait, not the creation.</param>
    public async Task CreateAsync(GroupId group, ulong[]? voters, CancellationToken cancellation)
    {
        if (host.StatusOf(group) is { } own && !GroupClaims.IsOnlyFounded(own))
        {
            return;
        }

        RequireKnown(group, voters ?? []);
        if (voters?.Contains(options.Store) == true)
        {
            await CreateAsVoterAsync(group, voters, cancellation).ConfigureAwait(false);
        }
        else
        {
            var found = await RepeatAsync(limit => FoundAsync(group, voters, limit), cancellation)
                .ConfigureAwait(false);
            var start = new GroupStart(host, group, found);
            await RepeatAsync(start.RequireAsync, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Gives the other first voters their replicas of groups whose creation was interrupted.</summary>
    public async Task FinishAsync(CancellationToken stopping)
    {
        var revision = host.Store.GroupsRevision;
        if (revision == _revision && _waiting.Length == 0)
        {
            return;
        }

        var waiting = host.Statuses.Where(status => GroupClaims.IsOnlyFounded(status)
            && host.Find(status.Group) is { IsDynamic: true, IsOfApplication: true }).ToArray();
        var late = waiting.IntersectBy(_waiting, status => status.Group).ToArray();
        _waiting = Array.ConvertAll(waiting, status => status.Group);
        _revision = revision;

        // The health check already reports a group without a leader, and the next step tries again.
        Task attempts = Task.WhenAll(late.OrderBy(_ => host.NextRandom()).Take(FinishedMax)
            .Select(status => FinishAsync(status, stopping)));
        await attempts.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (attempts.Exception?.InnerExceptions.All(failure => failure is RaftException) == false)
        {
            await attempts.ConfigureAwait(false);
        }
    }

    private async Task FinishAsync(GroupStatus waiting, CancellationToken stopping)
    {
        try
        {
            await FoundAsync(waiting.Group, StoreList.VotersOf(waiting.Configuration), stopping).ConfigureAwait(false);
        }
        catch (RaftException refusal) when (refusal is
        { Code: RaftErrorCode.InvalidChange, Outcome: RequestOutcome.NotApplied })
        {
            // The group was deleted before its start, while this store was down.
            await host.Replicas.DeleteOwnAsync(waiting.Group).ConfigureAwait(false);
        }
    }

    // A group with a mistyped voter could never start.
    private void RequireKnown(GroupId group, ulong[] voters)
    {
        ulong[] known = [.. summaries.Listed.Select(peer => peer.Store.Value).Union([options.Store, .. host.Peers])];
        if (voters.Except(known).ToArray() is [var unknown, ..])
        {
            throw new RaftException(
                RaftErrorCode.InvalidChange,
                RequestOutcome.NotApplied,
                $"group {group} is not created, because its voter {unknown} is not in Stores. The stores are "
                + string.Join(", ", known.Order()));
        }
    }

    private async Task CreateAsVoterAsync(GroupId group, ulong[] voters, CancellationToken cancellation)
    {
        await _own.CheckAsync(group, voters, cancellation).ConfigureAwait(false);
        ulong[] listed = [.. voters.Union(summaries.Listed.Select(peer => peer.Store.Value))];
        var founding = new FoundingAttempt(host, group, listed, isNamedVoter: true);
        var found = await RepeatAsync(limit => founding.RunAsync(() => Task.FromResult(voters), limit), cancellation)
            .ConfigureAwait(false);
        if (found.SequenceEqual(voters))
        {
            // The other voters may have elected a leader before this store was asked.
            await GroupClaims.RecordAsync(host, group, voters, cancellation).ConfigureAwait(false);
        }
        else if (!found.Contains(options.Store) && host.ReplicaOf(group) is null)
        {
            throw new RaftException(
                RaftErrorCode.InvalidChange,
                RequestOutcome.NotApplied,
                $"group {group} already exists on the stores {string.Join(", ", found)}. Add store {options.Store} to "
                + "it");
        }
    }

    private ValueTask<ulong[]> RepeatAsync(
        Func<CancellationToken, Task<ulong[]>> attempt, CancellationToken cancellation) => _retries.SendAsync(
            attempt,
            RepeatedRequest.Recognized,
            static (run, limit) => new ValueTask<ulong[]>(run(limit)),
            cancellation);

    private async Task<ulong[]> FoundAsync(GroupId group, ulong[]? voters, CancellationToken cancellation)
    {
        var survey = await summaries.SurveyAsync(ReplicaQuestions.TimeLimit, cancellation).ConfigureAwait(false);
        try
        {
            return await new FoundingAttempt(host, group, [.. survey.All.Union(voters ?? [])], isNamedVoter: false)
                .RunAsync(() => Task.FromResult(voters ?? Choose(group, survey)), cancellation).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _chosen.Remove(group);
            }
        }
    }

    private ulong[] Choose(GroupId group, StoreSurvey survey)
    {
        lock (_gate)
        {
            if (_chosen.TryGetValue(group, out var voters))
            {
                return voters;
            }

            foreach (var store in _chosen.Values.SelectMany(stores => stores))
            {
                survey.Expect(store);
            }

            return _chosen[group] = [.. survey.Rank(group).Take(StoreSurvey.Voters).Order()];
        }
    }
}
