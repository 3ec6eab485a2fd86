using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Members;

/// <summary>
/// Keeps a voter that creates a group without all other stores from beginning a second history of it. The engine
/// prevents this with the records of the other first voters. A group with one voter has none, and a recovery has
/// replaced them, so in these cases the other stores are asked whether they have the group
/// (docs/internals/identity.md). Any thread.
/// </summary>
internal sealed class OwnCreation(StoreHost host, StoreSummaries summaries)
{
    private static readonly TimeSpan _connectionLimit = TimeSpan.FromSeconds(3);

    private readonly ulong _self = host.Self.Value;

    /// <summary>Throws a <see cref="RaftException"/> if this store must not create the group, or not yet.</summary>
    public Task CheckAsync(GroupId group, ulong[] voters, CancellationToken cancellation)
    {
        var lacksRecords = voters.Length == 1 || GroupClaims.GenerationOf(host, group) > 0;
        return lacksRecords && host.ReplicaOf(group) is null && !host.WasRemoved(group)
            ? RequireNewAsync(group, voters, cancellation)
            : Task.CompletedTask;
    }

    private async Task RequireNewAsync(GroupId group, ulong[] voters, CancellationToken cancellation)
    {
        var own = host.Groups.List();
        var members = own.SelectMany(one => one.Status.Configuration.Members.ToArray())
            .Select(member => member.Store.Value).Union(voters).ToHashSet();
        ulong[] others = [.. members.Union(summaries.Listed.Select(peer => peer.Store.Value)).Except([_self]).Order()];

        // A store with groups is intact or is being readmitted. It creates the group of a tenant without a delay, but
        // a restart must not create the declared groups that it still lacks.
        var probes = own.Count == 0 || host.Find(group)?.IsDynamic == false;
        var haveGroups = await Task.WhenAll(
            others.Select(store => probes ? MayHaveGroupsAsync(store, cancellation) : Task.FromResult<bool?>(null)))
            .ConfigureAwait(false);
        var answers = await AskAsync(group, others, [.. others.Where((_, i) => haveGroups[i] == true)], cancellation)
            .ConfigureAwait(false);

        // Other founders may have created the group a moment ago. It then has this store as a voter.
        var owner = others.FirstOrDefault(store => answers.GetValueOrDefault(store) is { } found
            && (voters.Length == 1 || !found.Contains(_self)));
        if (owner != 0 && !host.Groups.TryGet(group, out _))
        {
            throw new RaftException(
                RaftErrorCode.InvalidChange,
                RequestOutcome.NotApplied,
                $"store {owner} already has group {group}. Add or readmit store {_self} to it");
        }

        foreach (var (store, hasGroups) in others.Zip(haveGroups).Where(one => !answers.ContainsKey(one.First)))
        {
            if (hasGroups ?? (voters.Length > 1 ? members.Contains(store) : probes))
            {
                throw new RaftException(
                    RaftErrorCode.Unavailable,
                    RequestOutcome.NotApplied,
                    $"group {group} is not created yet, because store {store} may have it. " + (hasGroups is null
                        ? "Start that store, or remove it from Stores and from all groups"
                        : $"If store {_self} has lost its disk, readmit it to each group"));
            }
        }
    }

    // After a start, the connections need a moment.
    private async Task<Dictionary<ulong, IReadOnlyList<ulong>?>> AskAsync(
        GroupId group, ulong[] stores, ulong[] awaited, CancellationToken cancellation)
    {
        var begun = host.Time.GetTimestamp();
        while (true)
        {
            var answers = await host.Replicas.FindVotersAsync(stores, group, cancellation).ConfigureAwait(false);
            if (awaited.All(answers.ContainsKey) || host.Time.GetElapsedTime(begun) > _connectionLimit)
            {
                return answers;
            }

            await Task.Delay(_connectionLimit / 100, host.Time, cancellation).ConfigureAwait(false);
        }
    }

    // Returns null for a silent store. A store answers this even if it refuses the connections of this one.
    private async Task<bool?> MayHaveGroupsAsync(ulong store, CancellationToken cancellation)
    {
        if (host.Transport?.IsConnected(new StoreId(store)) == true)
        {
            return true;
        }

        var peer = summaries.Listed.FirstOrDefault(one => one.Store.Value == store);
        return peer != default && host.Transport is { } network
            && await network.AskMembersAsync(peer).WaitAsync(cancellation).ConfigureAwait(false) is { } answer
            ? answer.ClusterId == host.Store.Identity.ClusterId && answer.Contacts.Count > 0
            : null;
    }
}
