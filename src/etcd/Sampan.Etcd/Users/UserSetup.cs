using Google.Protobuf;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Users;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Users;

/// <summary>
/// Changes users on behalf of a member, which needs no password. A call proposes only what this member's state lacks.
/// Several members can make the same calls at the same time. One call at a time.
/// </summary>
internal sealed class UserSetup(UserDirectory users, GroupClient etcd, AuditLog audit)
    : IDisposable
{
    private static readonly Caller _root = new(AuthState.Root, Caller.ByCertificate);

    private readonly PasswordChecks _passwords = new();

    /// <summary>The cause of the changes, for the log.</summary>
    public string Author { get; init; } = "the setting users-dir";

    /// <summary>Adds a user, or changes its password. A user of certificates, which has no password, stays.</summary>
    public async Task SetPasswordAsync(string name, string password, CancellationToken cancellation)
    {
        // Even a change to the same password would end the user's logins.
        var user = users.Stored.Users.GetValueOrDefault(name);
        if (user is not null && (user.PasswordHash.IsEmpty
            || await _passwords.CheckAsync(user, password, cancellation).ConfigureAwait(false)))
        {
            return;
        }

        var hash = await _passwords.HashAsync(password, cancellation).ConfigureAwait(false);
        var (kind, request, done) = user is null
            ? (AuthChangeKind.UserAdd,
                new AuthUserAddRequest { Name = name, HashedPassword = hash }.ToByteArray(),
                "added")
            : (AuthChangeKind.UserChangePassword,
                new AuthUserChangePasswordRequest { Name = name, HashedPassword = hash }.ToByteArray(),
                "changed the password of");
        await ChangeAsync(kind, request, $"{done} the user {name}", cancellation).ConfigureAwait(false);
    }

    /// <summary>Gives a user a role. The function returns the permissions that the role still lacks.</summary>
    public async Task GrantAsync(
        string user,
        string role,
        Func<IEnumerable<Permission>, IEnumerable<Permission>> findMissing,
        CancellationToken cancellation)
    {
        var known = users.Stored.Roles.GetValueOrDefault(role);
        if (known is null && role is not AuthState.Root)
        {
            var request = new AuthRoleAddRequest { Name = role }.ToByteArray();
            await ChangeAsync(AuthChangeKind.RoleAdd, request, $"added the role {role}", cancellation)
                .ConfigureAwait(false);
        }

        await PermitAsync(role, findMissing(known?.Permissions ?? []), cancellation).ConfigureAwait(false);
        if (users.Stored.Users.GetValueOrDefault(user)?.Roles.Contains(role) != true)
        {
            var request = new AuthUserGrantRoleRequest { User = user, Role = role }.ToByteArray();
            await ChangeAsync(
                AuthChangeKind.UserGrantRole, request, $"granted the role {role} to the user {user}", cancellation)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Adds permissions to a role.</summary>
    public async Task PermitAsync(string role, IEnumerable<Permission> permissions, CancellationToken cancellation)
    {
        foreach (var permission in permissions)
        {
            var grant = new AuthRoleGrantPermissionRequest { Name = role, Perm = permission };
            await ChangeAsync(
                AuthChangeKind.RoleGrantPermission, grant.ToByteArray(), AuthService.Describe(grant), cancellation)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Enables authentication. The user root must exist.</summary>
    public async Task EnableAsync(CancellationToken cancellation)
    {
        if (!users.Stored.IsEnabled)
        {
            await GrantAsync(AuthState.Root, AuthState.Root, _ => [], cancellation).ConfigureAwait(false);
            await ChangeAsync(
                AuthChangeKind.Enable, UserDirectory.NewTokenKey(), "enabled authentication", cancellation)
                .ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _passwords.Dispose();

    // A change fails if another member was faster. The next call then finds what is still missing.
    private async Task ChangeAsync(AuthChangeKind kind, byte[] message, string done, CancellationToken cancellation)
    {
        var command = _root.Wrap(
            (byte)EtcdCommandKind.ByCaller, EtcdCodec.Encode(EtcdCommandKind.AuthChange, [(byte)kind, .. message]));
        var applied = await etcd.ProposeAsync(command, cancellation).ConfigureAwait(false);
        if (EtcdCodec.Decode(applied.Result, out _) == EtcdError.None)
        {
            audit.Changed(Author, done);
        }
    }
}
