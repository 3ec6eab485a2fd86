using Sampan.Etcd.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Regions.Agents;
using Sampan.Server.Parts;
using Sampan.Server.Stores;
using Member = Sampan.Protocol.Etcd.Member;

namespace Sampan.Server.Members;

/// <summary>
/// Follows the members of the cluster, which differ from the settings after a change: learns the names of new ones for
/// messages, and stops connecting to former ones. When the cluster has removed the store, it leaves all groups, which
/// deletes its replicas, and stops.
/// </summary>
internal sealed class MemberWatch(MemberCore core)
{
    /// <summary>The interval between two checks.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // The configuration, and the empty entry of the first leader.
    private const ulong FoundingEntries = 2;

    private readonly IGroupDirectory _groups = core.Host.Groups;
    private Configuration? _known;

    /// <summary>Runs all checks once.</summary>
    public async Task CheckAsync(CancellationToken stopping)
    {
        if (!_groups.TryGet(EtcdGroup.Id, out var group) || group.Status.IsRemoved)
        {
            if (await HasLeftAsync(stopping).ConfigureAwait(false))
            {
                core.Host.Events.FailRemoved(Removal.Explain(core.Options));
            }

            return;
        }

        var configuration = group.Status.Configuration;
        if (!ReferenceEquals(configuration, _known)
            && await ReadAsync(group, stopping).ConfigureAwait(false) is { } members)
        {
            Learn(configuration, members);
        }
    }

    // Whether the cluster has removed this store, and it has left all other groups, too. They may need its vote for its
    // removal.
    private async Task<bool> HasLeftAsync(CancellationToken stopping)
    {
        var hasLeft = await TryDeleteAsync(EtcdGroup.Id, stopping).ConfigureAwait(false);
        if (hasLeft)
        {
            var others = core.Options.Members.Select(member => member.Id).Union(core.Regions.Replicas.State.Stores.Keys)
                .Except([core.Options.Self.Id]);
            await GivenUpReplicas.DeleteAsync(core.Host, others, stopping).ConfigureAwait(false);
        }

        // A group that the program lacks is stopped here.
        foreach (var group in hasLeft ? _groups.List().Where(group => group.Status.Failure is null) : [])
        {
            if (group.Status is { Configuration.Members.Length: 1, LastIndex: <= FoundingEntries })
            {
                // This store has founded a region while it was being removed. No other store will ever join it.
                await _groups.AbandonAsync(group.Id, stopping).ConfigureAwait(false);
                continue;
            }

            try
            {
                await group.ChangeMembershipAsync(MembershipChange.Remove(new StoreId(core.Options.Self.Id)), stopping)
                    .ConfigureAwait(false);
            }
            catch (RaftException)
            {
                // The group has removed this store already, or no other member can lead it yet.
            }

            hasLeft &= await TryDeleteAsync(group.Id, stopping).ConfigureAwait(false);
        }

        return hasLeft;
    }

    // Deletes the replica of a group that has removed this store. Succeeds if it was deleted before, but not if there
    // never was one: a store that has not joined yet must wait.
    private async Task<bool> TryDeleteAsync(GroupId group, CancellationToken stopping)
    {
        try
        {
            await _groups.RemoveAsync(group, stopping).ConfigureAwait(false);
            return true;
        }
        catch (RaftException)
        {
            return false;
        }
    }

    // Reads again until all members have published their names.
    private void Learn(Configuration configuration, IReadOnlyDictionary<ulong, Member> members)
    {
        var areNamed = true;
        var current = new HashSet<ulong>();
        foreach (var member in configuration.Members)
        {
            var id = member.Store.Value;
            current.Add(id);
            if (members.GetValueOrDefault(id)?.Name is { Length: > 0 } name)
            {
                core.Text.Learn(id, name);
            }
            else
            {
                areNamed = false;
            }
        }

        // Otherwise this store would always try to connect to former members, whose URLs others may have now. The
        // transport learns the addresses of new members from the group.
        core.Host.Transport?.SetPeers(StoreSettings.PeersOf(core.Options, current.Contains));
        core.Host.Transport?.SetMembers(configuration.Members.ToArray());
        _known = areNamed ? configuration : null;
    }

    // Returns null if this store cannot answer now. The next check reads again.
    private async Task<IReadOnlyDictionary<ulong, Member>?> ReadAsync(IRaftGroup group, CancellationToken stopping)
    {
        using var limit = new CancellationTokenSource(Interval, core.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
        try
        {
            var read = await group.ReadAsync(
                EtcdCodec.Encode(EtcdQueryKind.MemberList, []), ReadConsistency.Local, linked.Token)
                .ConfigureAwait(false);
            EtcdCodec.Decode(read.Answer, out var bytes);
            return MemberListResponse.Parser.ParseFrom(bytes.Span).Members.ToDictionary(member => member.ID);
        }
        catch (RaftException)
        {
            // The store has no usable state.
            return null;
        }
        catch (OperationCanceledException)
        {
            // The store is busy.
            return null;
        }
    }
}
