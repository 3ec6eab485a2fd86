using Sampan.Etcd.Machine.Users;
using Sampan.Grpc;
using Sampan.Protocol.Auth;

namespace Sampan.Etcd.Watches;

/// <summary>
/// Ends a watch call whose user has lost a right to read, or that began before authentication was enabled. The client
/// then creates its watchers again, and each is checked. The receiver and the sender of the call both use it.
/// </summary>
internal sealed class WatchRights(Func<AuthState> getUsers)
{
    private Baseline? _baseline;

    /// <summary>Notes the rights with which a watcher is created.</summary>
    public void Note(AuthUser? user)
    {
        Check();
        _baseline = new Baseline(user?.Name, getUsers());
    }

    /// <summary>Throws if the user could read more when it created its last watcher.</summary>
    public void Check()
    {
        var now = getUsers();
        if (_baseline is var (name, before) && now.IsEnabled && (name is null || HasLost(name, before, now)))
        {
            throw new GrpcException(GrpcStatusCode.Unavailable, "sampan: the user has lost a permission; watch again");
        }
    }

    private static bool HasLost(string name, AuthState before, AuthState now)
    {
        if (ReferenceEquals(before, now))
        {
            return false;
        }

        return before.Users.GetValueOrDefault(name) is not { } was || now.Users.GetValueOrDefault(name) is not { } user
            || !(user.IsRoot || (!was.IsRoot && was.Roles
                .SelectMany(role => before.Roles.GetValueOrDefault(role)?.RangesFor(Permission.Types.Type.Read) ?? [])
                .All(range => user.Reads.Covers(range))));
    }

    // The name is null if requests needed no user.
    private sealed record Baseline(string? Name, AuthState Users);
}
