using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Members;

/// <summary>
/// Spreads the leaders of an application's dynamic groups after a restart, which has moved them to the other stores.
/// It ends when they are spread, so it does not undo the transfers that the application makes later.
/// </summary>
internal static class LeaderSpread
{
    // The job also ends after so many rounds without a transfer, for example because a member is down.
    private const int IdleRoundsMax = 120;
    private const int TransfersMax = 64;

    // A transfer blocks proposals until its target has caught up.
    private const ulong LagMax = 1000;

    /// <summary>Runs the job for the groups that the store has now.</summary>
    public static async Task RunAsync(StoreHost host, TimeSpan interval, CancellationToken stopping)
    {
        var groups = host.Groups.List()
            .Where(group => host.Find(group.Id) is { IsDynamic: true, IsOfApplication: true }).ToList();
        for (var idle = 0; idle < IdleRoundsMax && groups.Count > 1; idle++)
        {
            await Task.Delay(interval, host.Time, stopping).ConfigureAwait(false);
            groups.RemoveAll(group => group.Status.Failure is not null);
            var all = groups.ConvertAll(group => group.Status);
            var moves = Plan(all, (status, member) => host.Disk.CompareWithLeader(status, member) >= 0);
            if (moves.Count == 0 && all.TrueForAll(status => LeaderOf(status) is not null))
            {
                return;
            }

            // Some groups may be unable to move, so each idle round tries other groups.
            var batches = moves.Chunk(TransfersMax).DefaultIfEmpty([]).ToArray();
            var moved = await Task.WhenAll(batches[idle % batches.Length].Select(
                move => TryMoveAsync(host, groups[move.Group], move.Target, stopping))).ConfigureAwait(false);
            idle -= moved.Contains(true) ? 1 : 0;
        }
    }

    /// <summary>
    /// Returns transfers to voters that lead at least two groups fewer and have no lower priority. A group is a
    /// position in the list. Stores that start together plan the same transfers.
    /// </summary>
    public static IReadOnlyList<(int Group, Member Target)> Plan(
        IReadOnlyList<GroupStatus> groups, Func<GroupStatus, Member, bool> isUsable)
    {
        var led = groups.Select(LeaderOf).OfType<Member>().CountBy(leader => leader.Store).ToDictionary();
        var moves = new List<(int, Member)>();
        foreach (var (i, status) in groups.Index())
        {
            if (LeaderOf(status) is not { } leader)
            {
                continue;
            }

            var target = status.Configuration.Members.ToArray()
                .Where(member => status.Configuration.IsIncomingVoter(member.Replica) && isUsable(status, member)
                    && member.Priority >= Math.Max(leader.Priority, 1))
                .DefaultIfEmpty(leader).MinBy(member => led.GetValueOrDefault(member.Store));
            if (led.GetValueOrDefault(target.Store) + 1 < led[leader.Store])
            {
                led[leader.Store]--;
                led[target.Store] = led.GetValueOrDefault(target.Store) + 1;
                moves.Add((i, target));
            }
        }

        return moves;
    }

    /// <summary>The leader of a group; null if it is unknown.</summary>
    public static Member? LeaderOf(GroupStatus status) =>
        status.Configuration.TryGetMember(status.Leader, out var leader) ? leader : null;

    /// <summary>Transfers the leadership to a member if it is up to date, and returns whether it leads then.</summary>
    public static async Task<bool> TryMoveAsync(
        StoreHost host, IRaftGroup group, Member target, CancellationToken stopping)
    {
        var status = await host.Replicas.InspectAsync(group.Status, stopping).ConfigureAwait(false);
        if (!status.Members.Any(member => member.Store == target.Store && member.Lag <= LagMax)
            || host.Disk.CompareWithLeader(status, target) < 0 || host.IsLeaving)
        {
            return false;
        }

        try
        {
            await group.TransferLeadershipAsync(target.Replica, stopping).ConfigureAwait(false);
            return true;
        }
        catch (RaftException)
        {
            return false;
        }
    }
}
