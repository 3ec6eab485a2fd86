using Sampan.Base;
using Sampan.Composition;
using Sampan.Etcd.Users;
using Sampan.Placement;

namespace Sampan.Server.Health;

/// <summary>Finds permissions that probably include more than their administrator intended. Any thread.</summary>
internal sealed class RoleProblems(StoreHost host, UserDirectory users)
{
    private static readonly KeyRange _all = KeyRange.Prefix("/sampan/"u8.ToArray());

    /// <summary>Returns the problems. They name no user or role, because clients read them without a login.</summary>
    public IEnumerable<Problem> Find()
    {
        // The placement group exists once the key-value store or the queue has been used.
        if (users.Current is { IsEnabled: true } state && host.ReplicaOf(RegionNumber.Placement) is not null
            && state.Users.Values.Any(user => !user.IsRoot && (user.Reads.Covers(_all) || user.Writes.Covers(_all))))
        {
            yield return new(
                "broad_permission", Severity.Note, "users",
                "A user without the role root has a permission for all of /sampan/, which includes the whole "
                + "key-value store and all messages.",
                "Find the role with `etcdctl role list` and `etcdctl role get NAME`, and grant only the prefixes that "
                + "it needs, such as /sampan/alarms/.");
        }
    }
}
