using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Transport;

namespace Sampan.Members;

/// <summary>
/// Creates the groups of an embedded store, unless that could begin a second history of a group. The engine prevents
/// this with the records of the other first voters. A group with one voter has none, and a recovery has replaced them,
/// so in these cases the other stores are asked whether they have the group (docs/internals/identity.md). Any thread.
/// </summary>
internal sealed class GroupCreation(StoreHost host, SampanOptions options)
{
    private static readonly TimeSpan _connectionLimit = TimeSpan.FromSeconds(3);

    /// <summary>The other stores in the settings.</summary>
    public IReadOnlyList<PeerAddress> Listed { get; set; } = EmbeddedSettings.PeersOf(options);

    /// <summary>Why a declared group has not been created; null if the store waits for none.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>
    /// Creates the missing declared groups, if this store is a founder. If other stores must answer first, a job
    /// continues. Throws a <see cref="RaftException"/> if the first group is impossible.
    /// </summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        var founders = OptionRules.FoundersOf(options).ToArray();
        List<GroupId> missing = founders.Contains(options.Store) ? [.. host.FindMissing()] : [];
        if (founders.Except([options.Store, .. options.Stores.Keys]).FirstOrDefault() is > 0 and var unknown)
        {
            missing.ForEach(group => Skip(group, $"Founders names store {unknown}, which is not in Stores"));
        }
        else if (!await TryCreateAsync(missing, founders, cancellation).ConfigureAwait(false))
        {
            _ = host.Jobs.Start(new StoreJob("create the groups", async stopping =>
            {
                do
                {
                    await Task.Delay(options.ElectionTimeout, host.Time, stopping).ConfigureAwait(false);
                }
                while (!await TryCreateAsync(missing, founders, stopping).ConfigureAwait(false));
            }));
        }
    }

    /// <summary>Creates a group with a voter on each of these stores. Does nothing if this store has it.</summary>
    public async Task CreateAsync(GroupId group, ulong[] voters, CancellationToken cancellation)
    {
        // The key-value store replaces its own groups after a recovery.
        var generation = host.Find(group)?.IsOfApplication == true ? host.Store.RecoveryGeneration : 0;
        if ((voters.Length == 1 || generation > 0) && voters.Contains(options.Store)
            && !host.Store.Groups.TryGet(group, out _) && !host.WasRemoved(group))
        {
            await RequireNewAsync(group, voters, cancellation).ConfigureAwait(false);
        }

        await host.Store.Groups.CreateAsync(group, StoreHost.VotersOn(voters, generation), cancellation)
            .ConfigureAwait(false);
    }

    private async Task<bool> TryCreateAsync(List<GroupId> missing, ulong[] founders, CancellationToken cancellation)
    {
        for (; missing is [var group, ..]; missing.RemoveAt(0))
        {
            try
            {
                await CreateAsync(group, founders, cancellation).ConfigureAwait(false);
            }
            catch (RaftException doubt) when (doubt.Code == RaftErrorCode.Unavailable)
            {
                if (!string.Equals(Obstacle, doubt.Message, StringComparison.Ordinal))
                {
                    host.Events.OnRemark(Obstacle = doubt.Message);
                }

                return false;
            }
            catch (RaftException refusal) when (refusal.Code == RaftErrorCode.InvalidChange
                && (host.Groups.List().Count > 0 || host.WasRemoved(group) || founders.Length == 1
                    || host.Store.RecoveryGeneration > 0))
            {
                // The store was removed from the group, for example. Then it waits until a change adds it again.
                Skip(group, refusal.Message);
            }
        }

        Obstacle = null;
        return true;
    }

    private void Skip(GroupId group, string reason) =>
        host.Events.OnRemark($"group {group} is not created on this store: {reason}");

    private async Task RequireNewAsync(GroupId group, ulong[] voters, CancellationToken cancellation)
    {
        var own = host.Groups.List();
        var members = own.SelectMany(one => one.Status.Configuration.Members.ToArray())
            .Select(member => member.Store.Value).Union(voters).ToHashSet();
        ulong[] others = [.. members.Union(Listed.Select(peer => peer.Store.Value)).Except([options.Store]).Order()];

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
            && (voters.Length == 1 || !found.Contains(options.Store)));
        if (owner != 0 && !host.Groups.TryGet(group, out _))
        {
            throw new RaftException(
                RaftErrorCode.InvalidChange,
                RequestOutcome.NotApplied,
                $"store {owner} already has group {group}. Add or readmit store {options.Store} to it");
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
                        : $"If store {options.Store} has lost its disk, readmit it to each group"));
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

        var peer = Listed.FirstOrDefault(one => one.Store.Value == store);
        return peer != default && host.Transport is { } network
            && await network.AskMembersAsync(peer).WaitAsync(cancellation).ConfigureAwait(false) is { } answer
            ? answer.ClusterId == host.Store.Identity.ClusterId && answer.Contacts.Count > 0
            : null;
    }
}
