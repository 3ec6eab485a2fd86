using Sampan.Etcd.Machine.Users;
using Sampan.Grpc;
using Sampan.Protocol.Auth;

namespace Sampan.Etcd.Watches;

/// <summary>
/// Ends a watch call whose user has lost a right to read. The client then creates its watchers again, and each is
/// checked. In etcd, they would continue. The receiver and the sender of the call both use it.
/// </summary>
internal sealed class WatchRights(Func<AuthState> getUsers)
{
    private Baseline? _baseline;

    /// <summary>Notes the rights with which a watcher is created.</summary>
    public void Note(AuthUser? user)
    {
        Check();
        _baseline = user is null ? null : new Baseline(user.Name, getUsers());
    }

    /// <summary>Throws if the user could read more when it created its last watcher.</summary>
    public void Check()
    {
        var now = getUsers();
        if (_baseline is not var (name, before) || ReferenceEquals(before, now) || !now.IsEnabled
            || before.Users.GetValueOrDefault(name) is not { } was)
        {
            return;
        }

        var ranges = was.Roles.SelectMany(
            role => before.Roles.GetValueOrDefault(role)?.RangesFor(Permission.Types.Type.Read) ?? []);
        if (now.Users.GetValueOrDefault(name) is not { } user
            || !(user.IsRoot || (!was.IsRoot && ranges.All(range => user.Reads.Covers(range)))))
        {
            throw new GrpcException(GrpcStatusCode.Unavailable, "sampan: the user has lost a permission; watch again");
        }
    }

    private sealed record Baseline(string Name, AuthState Users);
}
