using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Members;

/// <summary>
/// Applies this store's entry of <see cref="SampanOptions.Priorities"/>, once for each replica and start. No store sets
/// the priority of another store, so stores with different settings do not undo each other's changes.
/// </summary>
internal sealed class OwnPriority(StoreHost host, int priority, bool isHighest)
{
    private const int ParallelGroups = 64;

    private readonly HashSet<IRaftGroup> _done = [];

    // The list of groups when all of them were done.
    private IReadOnlyList<IRaftGroup>? _complete;

    /// <summary>Handles the groups that are not done yet.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        var groups = host.Groups.List();
        if (ReferenceEquals(groups, _complete))
        {
            return;
        }

        _done.IntersectWith(groups);
        var open = groups.Except(_done).Where(group => host.Find(group.Id)?.IsOfApplication == true).ToArray();
        _complete = open.Length == 0 ? groups : null;
        foreach (var some in open.Chunk(ParallelGroups))
        {
            var areDone = await Task.WhenAll(some.Select(group => ApplyAsync(group, stopping))).ConfigureAwait(false);
            _done.UnionWith(some.Where((_, i) => areDone[i]));
        }
    }

    private async Task<bool> ApplyAsync(IRaftGroup group, CancellationToken stopping)
    {
        if (group.Status is not { IsConfigurationCommitted: true } known || !known.Configuration.IsVoter(known.Replica)
            || known.Leader == ReplicaId.None)
        {
            return false;
        }

        try
        {
            // After the read, this store has the changes that were made while it was down.
            await group.ReadAsync(new Barrier(), ReadConsistency.Linearizable, stopping).ConfigureAwait(false);
            var status = group.Status;
            if (LeaderSpread.LeaderOf(status) is not { } leader
                || !status.Configuration.TryGetMember(status.Replica, out var own))
            {
                return false;
            }

            if (own.Priority != priority)
            {
                await group.ChangeMembershipAsync(MembershipChange.SetPriority(own.Store, priority), stopping)
                    .ConfigureAwait(false);
                return false;
            }

            return !isHighest || leader.Priority >= priority
                || await LeaderSpread.TryMoveAsync(host, group, own, stopping).ConfigureAwait(false);
        }
        catch (RaftException exception) when (exception.Code == RaftErrorCode.InvalidChange && priority == 0)
        {
            host.Events.OnRemark($"group {group.Id} refuses the priority 0 of the setting Priorities: one of its "
                + "voters must have a priority above 0");
            return true;
        }
        catch (RaftException)
        {
            // The leader has changed, or another change is in progress.
            return false;
        }
    }

    private sealed class Barrier : IStateReader
    {
        public void Read(IStateMachine machine, LogId applied)
        {
            // Only the time of the call matters.
        }
    }
}
