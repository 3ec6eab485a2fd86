using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Members;

/// <summary>
/// Creates the declared groups of an embedded store. A new cluster creates them on its founders. A group that a later
/// version declares is created on the current voters (docs/internals/embedding.md). Any thread.
/// </summary>
internal sealed class GroupCreation
{
    private readonly StoreHost _host;
    private readonly SampanOptions _options;
    private readonly StoreSummaries _summaries;
    private readonly OwnCreation _own;
    private readonly ulong[] _founders;

    // While this store may create groups on the founders, no other store may choose their voters. A thread that sees
    // the end of that late only lets the other store wait.
    private bool _mayUseFounders = true;

    /// <summary>Creates it for a store that has not started.</summary>
    public GroupCreation(StoreHost host, SampanOptions options, StoreSummaries summaries)
    {
        _host = host;
        _options = options;
        _summaries = summaries;
        _own = new OwnCreation(host, summaries);
        _founders = [.. OptionRules.FoundersOf(options)];
        _ = new GroupClaims(host, group => host.Find(group) is { } range && (range.IsDynamic || !_mayUseFounders));
    }

    /// <summary>Why a declared group has not been created; null if the store waits for none.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>Whether this store has started as a founder without a history.</summary>
    public bool IsFirstStart { get; private set; }

    // A founder that has lost its disk looks the same, so OwnCreation and the engine protect the existing groups.
    private bool IsNewFounder => _founders.Contains(_options.Store)
        && _host.Statuses.All(GroupClaims.IsOnlyFounded)
        && !_host.Store.LogTimes.Any(known => _host.WasRemoved(known.Group));

    /// <summary>
    /// Creates the declared groups that no store has. If other stores must answer first, a job continues. Throws a
    /// <see cref="RaftException"/> if the first group is impossible.
    /// </summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        IsFirstStart = IsNewFounder;
        List<GroupId> missing = [.. _host.FindMissing().Where(group => !_host.WasRemoved(group))];
        var doubt = await TryCreateAsync(missing, cancellation).ConfigureAwait(false);

        // Other stores need a moment to connect, which is not worth a warning.
        Report(IsFirstStart ? doubt : null);
        if (missing.Count > 0)
        {
            _ = _host.Jobs.Start(new StoreJob("create the groups", async stopping =>
            {
                while (missing.Count > 0)
                {
                    await Task.Delay(_options.ElectionTimeout, _host.Time, stopping).ConfigureAwait(false);
                    Report(await TryCreateAsync(missing, stopping).ConfigureAwait(false));
                }
            }));
        }
    }

    // Removes the groups that need nothing more from the list, and returns why the next one must wait.
    private async Task<string?> TryCreateAsync(List<GroupId> missing, CancellationToken cancellation)
    {
        missing.RemoveAll(group => _host.ReplicaOf(group) is not null);
        _mayUseFounders = missing.Count > 0 && IsNewFounder;

        // A store that waits to be added cannot tell which groups the cluster has.
        if (!_mayUseFounders && !_host.Statuses.Any())
        {
            return null;
        }

        for (; missing is [var group, ..]; missing.RemoveAt(0))
        {
            try
            {
                await (_mayUseFounders ? CreateFirstAsync(group, cancellation) : CreateLaterAsync(group, cancellation))
                    .ConfigureAwait(false);
            }
            catch (RaftException doubt) when (MayPass(doubt))
            {
                return doubt.Message;
            }
            catch (RaftException refusal) when (refusal.Code == RaftErrorCode.InvalidChange
                && (_host.Statuses.Any() || _founders.Length == 1 || _host.Store.RecoveryGeneration > 0))
            {
                // Another store has the group, for example. Then this one waits until a change adds it.
                _host.Events.OnRemark($"group {group} is not created on this store: {refusal.Message}");
            }
        }

        _mayUseFounders = false;
        return null;
    }

    // A running cluster does not refuse to start because of a further group, for which a store has no room yet.
    private bool MayPass(RaftException failure) => _mayUseFounders
        ? failure.Code == RaftErrorCode.Unavailable
        : failure.Code != RaftErrorCode.InvalidChange;

    private async Task CreateFirstAsync(GroupId group, CancellationToken cancellation)
    {
        var listed = _summaries.Listed.Select(peer => peer.Store.Value).Append(_options.Store);
        if (_founders.Except(listed).FirstOrDefault() is > 0 and var unknown)
        {
            _host.Events.OnRemark(
                $"group {group} is not created on this store: Founders names store {unknown}, which is not in Stores");
            return;
        }

        await _own.CheckAsync(group, _founders, cancellation).ConfigureAwait(false);
        await GroupClaims.RecordAsync(_host, group, _founders, cancellation).ConfigureAwait(false);
    }

    private async Task CreateLaterAsync(GroupId group, CancellationToken cancellation)
    {
        // Each store that serves has every declared group. So a store that is only listed cannot have this one, unless
        // it is the first.
        var survey = await _summaries.SurveyAsync(ReplicaQuestions.TimeLimit, cancellation).ConfigureAwait(false);
        var first = survey.FirstDeclared;
        var required = first.Value == 0 ? survey.All : survey.Members;
        await new FoundingAttempt(_host, group, required, isNamedVoter: false).RunAsync(FindVotersAsync, cancellation)
            .ConfigureAwait(false);

        async Task<ulong[]> FindVotersAsync()
        {
            if (first.Value == 0)
            {
                return required;
            }

            var newest = await _host.Replicas.FindNewestAsync(required, first, cancellation).ConfigureAwait(false);
            return newest is { Voters.Count: > 0 } ? [.. newest.Voters.Distinct().Order()] : throw new RaftException(
                RaftErrorCode.Unavailable,
                RequestOutcome.NotApplied,
                $"group {group} is not created yet, because no store tells the voters of group {first}");
        }
    }

    private void Report(string? obstacle)
    {
        if (obstacle is not null && !string.Equals(Obstacle, obstacle, StringComparison.Ordinal))
        {
            _host.Events.OnRemark(obstacle);
        }

        Obstacle = obstacle;
    }
}
