using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Hosts;

/// <summary>
/// Finds the groups that a new version of the application adds. Such a group has no leader until most of its founders
/// are upgraded, other stores cannot join it before that, and a rolling upgrade continues only when they are ready.
/// </summary>
internal static class AddedGroups
{
    private static readonly TimeSpan _timeLimit = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Returns the groups that have never worked on this store, and that another store does not declare yet. The other
    /// stores are asked, because a store that has lost its disk also has groups that never worked there.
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
        var areAdded = await Task.WhenAll(
            unused.Select(group => store.Host.Replicas.IsUndeclaredAsync(group, _timeLimit, cancellation)))
            .ConfigureAwait(false);
        return [.. unused.Where((_, i) => areAdded[i])];
    }
}
