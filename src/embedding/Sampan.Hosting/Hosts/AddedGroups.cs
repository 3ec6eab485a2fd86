using Sampan.Members;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Hosts;

/// <summary>
/// Finds the groups that a new version of the application adds. Such a group is created only when all stores are
/// upgraded, and a rolling upgrade continues only when they are ready.
/// </summary>
internal static class AddedGroups
{
    private static readonly TimeSpan _timeLimit = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Returns the groups that have never worked, or that another store does not declare yet. The other stores are
    /// asked, because a store that has lost its disk also has groups that never worked there.
    /// </summary>
    public static async Task<GroupId[]> FindAsync(
        SampanStore store, IReadOnlyList<GroupStatus> groups, CancellationToken cancellation)
    {
        if (groups.All(group => group.Leader == ReplicaId.None))
        {
            return [];
        }

        GroupId[] unused =
        [
            .. from status in groups
               where status.Leader == ReplicaId.None && status.CommitIndex == 0
                   && store.Find(status.Group) is { IsDynamic: false }
               select status.Group,
            .. store.Host.FindMissing().Where(group => !store.Host.WasRemoved(group)),
        ];
        var answers = await Task.WhenAll(
            unused.Select(group => store.Host.Replicas.AskPeersAsync(group, _timeLimit, cancellation)))
            .ConfigureAwait(false);
        return [.. unused.Where((_, i) => IsAdded(answers[i]))];

        // All stores get the group at the same moment, so they must not become unready during its first election.
        bool IsAdded(ReplicaAnswer[] others) => Array.Exists(others, other => !other.IsDeclared)
            || (!store.Creation.IsFirstStart && others.Length > 0 && others.All(other => other.CommitIndex == 0));
    }
}
