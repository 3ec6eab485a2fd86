using Sampan.Base;
using Sampan.Model;
using Sampan.Raft.Quorum;

namespace Sampan.Raft.Membership;

/// <summary>
/// Verifies a report that this replica was removed. One report is not enough to delete data: the replica asks the
/// members of the configuration that lacks it, and a quorum must confirm it (A11, C14, C17).
/// </summary>
internal sealed class RemovalQuery
{
    private readonly List<ReplicaId> _confirmed = [];
    private readonly List<StoreId> _stores = [];

    /// <summary>
    /// A query about the configuration at <paramref name="index"/>, started at <paramref name="now"/>.
    /// </summary>
    public RemovalQuery(ulong index, Configuration configuration, Instant now)
    {
        Index = index;
        Configuration = configuration;
        AskedAt = now;
    }

    /// <summary>The index of the configuration that lacks this replica.</summary>
    public ulong Index { get; }

    /// <summary>That configuration.</summary>
    public Configuration Configuration { get; }

    /// <summary>When the members were last asked.</summary>
    public Instant AskedAt { get; set; }

    /// <summary>Records the confirmation of a member.</summary>
    public void Confirm(ReplicaId member)
    {
        if (!_confirmed.Contains(member))
        {
            _confirmed.Add(member);
            if (Configuration.TryGetMember(member, out var named))
            {
                _stores.Add(named.Store);
            }
        }
    }

    /// <summary>Whether a quorum of a configuration confirmed the removal.</summary>
    public bool IsConfirmedBy(Configuration configuration) =>
        JointQuorum.Result(configuration, new Confirmations(this, configuration, countAs: true)) == VoteResult.Won;

    /// <summary>Whether so many voters of a configuration confirmed it that the others are no quorum.</summary>
    public bool IsConfirmedByHalfOf(Configuration configuration) =>
        JointQuorum.Result(configuration, new Confirmations(this, configuration, countAs: false)) == VoteResult.Lost;

    // If a member was replaced on its store, the answer of its successor counts: its committed log is at least as long.
    private readonly struct Confirmations(RemovalQuery query, Configuration configuration, bool countAs) : IBallots
    {
        public bool TryGetVote(ReplicaId replica, out bool granted)
        {
            granted = countAs;
            return query._confirmed.Contains(replica)
                || (configuration.TryGetMember(replica, out var member) && query._stores.Contains(member.Store));
        }
    }
}
