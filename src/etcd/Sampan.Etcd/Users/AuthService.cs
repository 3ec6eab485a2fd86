using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Messages;
using Sampan.Etcd.Machine.Users;
using Sampan.Grpc;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Users;

/// <summary>
/// The Auth service: users, roles, permissions, tokens. The state machine executes the changes; the log of this store
/// lists them with their callers.
/// </summary>
internal sealed class AuthService
{
    private readonly EtcdRequests _requests;
    private readonly UserDirectory _users;
    private readonly ITokens _tokens;
    private readonly PasswordChecks _passwords;
    private readonly AuditLog _log;

    /// <summary>Creates the service.</summary>
    public AuthService(
        EtcdRequests requests, UserDirectory users, ITokens tokens, PasswordChecks passwords, AuditLog log)
    {
        _requests = requests;
        _users = users;
        _tokens = tokens;
        _passwords = passwords;
        _log = log;
    }

    /// <summary>Binds the methods.</summary>
    public GrpcServiceDefinition Build(ServiceDescriptor descriptor) => new GrpcServiceBuilder(
            descriptor, GrpcServiceBuilder.Anyone)
        .Parsed("Authenticate", AuthenticateRequest.Parser, AuthenticateAsync)
        .For(_requests.RequireCallerAsync)
        .Parsed("AuthStatus", AuthStatusRequest.Parser, StatusAsync)
        .RawUnary("AuthEnable", (_, call) => EnableAsync(call))
        .RawUnary("AuthDisable", (_, call) => _users.IsRequired
            ? throw EtcdErrors.UsersRequired
            : ChangeAsync(AuthChangeKind.Disable, default, "disabled authentication", call))
        .RawUnary("UserAdd", AddUserAsync)
        .RawUnary("UserChangePassword", ChangePasswordAsync)
        .RawUnary("UserDelete", (bytes, call) => ChangeAsync(
            AuthChangeKind.UserDelete,
            bytes,
            $"deleted the user {Parse(AuthUserDeleteRequest.Parser, bytes).Name}",
            call))
        .RawUnary("UserGrantRole", (bytes, call) => ChangeAsync(
            AuthChangeKind.UserGrantRole, bytes, Describe(Parse(AuthUserGrantRoleRequest.Parser, bytes)), call))
        .RawUnary("UserRevokeRole", (bytes, call) => ChangeAsync(
            AuthChangeKind.UserRevokeRole, bytes, Describe(Parse(AuthUserRevokeRoleRequest.Parser, bytes)), call))
        .RawUnary("RoleAdd", (bytes, call) => ChangeAsync(
            AuthChangeKind.RoleAdd, bytes, $"added the role {Parse(AuthRoleAddRequest.Parser, bytes).Name}", call))
        .RawUnary("RoleDelete", (bytes, call) => ChangeAsync(
            AuthChangeKind.RoleDelete,
            bytes,
            $"deleted the role {Parse(AuthRoleDeleteRequest.Parser, bytes).Role}",
            call))
        .RawUnary("RoleGrantPermission", GrantPermissionAsync)
        .RawUnary("RoleRevokePermission", (bytes, call) => ChangeAsync(
            AuthChangeKind.RoleRevokePermission,
            bytes,
            Describe(Parse(AuthRoleRevokePermissionRequest.Parser, bytes)),
            call))
        .Parsed("UserGet", AuthUserGetRequest.Parser, GetUserAsync)
        .Parsed("UserList", AuthUserListRequest.Parser, ListUsersAsync)
        .Parsed("RoleGet", AuthRoleGetRequest.Parser, GetRoleAsync)
        .Parsed("RoleList", AuthRoleListRequest.Parser, ListRolesAsync)
        .Build();

    private async ValueTask<AuthenticateResponse> AuthenticateAsync(AuthenticateRequest request, GrpcCall call)
    {
        var (header, state) = await ReadAsync(call).ConfigureAwait(false);
        if (!state.IsEnabled)
        {
            throw EtcdErrors.AuthNotEnabled;
        }

        var user = state.Users.GetValueOrDefault(request.Name);
        if (user is null || user.PasswordHash.IsEmpty
            || !await _passwords.CheckAsync(user, request.Password, call.Cancellation).ConfigureAwait(false))
        {
            _log.Refused(request.Name, call.Peer);
            throw EtcdErrors.AuthFailed;
        }

        if (_users.LacksTokenKey(state))
        {
            // The first key wins, if several clients log in at the same time.
            await _requests.ProposeAsync(EtcdCommandKind.TokenKey, UserDirectory.NewTokenKey(), call)
                .ConfigureAwait(false);
            (header, state) = await ReadAsync(call).ConfigureAwait(false);
        }

        return new AuthenticateResponse { Header = header, Token = _tokens.Issue(user, state) };
    }

    private async ValueTask<AuthStatusResponse> StatusAsync(AuthStatusRequest request, GrpcCall call)
    {
        var (header, state) = await ReadAsync(call).ConfigureAwait(false);
        _requests.Callers.RequireRoot(call);
        return new AuthStatusResponse { Header = header, Enabled = state.IsEnabled, AuthRevision = state.Revision };
    }

    private async ValueTask<ReadOnlyMemory<byte>> EnableAsync(GrpcCall call)
    {
        await _requests.Options.GuardUsersAsync(call.Cancellation).ConfigureAwait(false);
        return await ChangeAsync(AuthChangeKind.Enable, UserDirectory.NewTokenKey(), "enabled authentication", call)
            .ConfigureAwait(false);
    }

    private async ValueTask<ReadOnlyMemory<byte>> AddUserAsync(ReadOnlyMemory<byte> bytes, GrpcCall call)
    {
        var request = Parse(AuthUserAddRequest.Parser, bytes);
        await RequireRootAsync(call).ConfigureAwait(false);
        request.HashedPassword = request.Options?.NoPassword == true
            ? string.Empty
            : await _passwords.HashAsync(request.Password, call.Cancellation).ConfigureAwait(false);
        request.Password = string.Empty;
        return await ChangeAsync(
            AuthChangeKind.UserAdd, request.ToByteArray(), $"added the user {request.Name}", call)
            .ConfigureAwait(false);
    }

    private async ValueTask<ReadOnlyMemory<byte>> ChangePasswordAsync(ReadOnlyMemory<byte> bytes, GrpcCall call)
    {
        var request = Parse(AuthUserChangePasswordRequest.Parser, bytes);
        await RequireRootAsync(call).ConfigureAwait(false);
        request.HashedPassword =
            await _passwords.HashAsync(request.Password, call.Cancellation).ConfigureAwait(false);
        request.Password = string.Empty;
        return await ChangeAsync(
            AuthChangeKind.UserChangePassword,
            request.ToByteArray(),
            $"changed the password of the user {request.Name}",
            call).ConfigureAwait(false);
    }

    // The range is checked here and not in the state machine, because stored logs can contain any range.
    private async ValueTask<ReadOnlyMemory<byte>> GrantPermissionAsync(ReadOnlyMemory<byte> bytes, GrpcCall call)
    {
        var request = Parse(AuthRoleGrantPermissionRequest.Parser, bytes);
        if (request.Perm is { } permission && !HasKeys(permission))
        {
            await RequireRootAsync(call).ConfigureAwait(false);
            throw EtcdErrors.Of(EtcdError.InvalidAuthManagement);
        }

        return await ChangeAsync(AuthChangeKind.RoleGrantPermission, bytes, Describe(request), call)
            .ConfigureAwait(false);
    }

    // Whether the range of a permission can contain a key. An end of one zero byte means all keys from the first one
    // on.
    private static bool HasKeys(Permission permission) => !permission.Key.IsEmpty
        && (permission.RangeEnd.IsEmpty
            || permission.RangeEnd.Span is [0]
            || permission.Key.Span.SequenceCompareTo(permission.RangeEnd.Span) < 0);

    // The state machine checks this too, but a client without permission must not cause the slow hash of a password.
    private async ValueTask RequireRootAsync(GrpcCall call)
    {
        await ReadAsync(call).ConfigureAwait(false);
        _requests.Callers.RequireRoot(call);
    }

    // As in etcd, users can read what concerns themselves.
    private async ValueTask<AuthUserGetResponse> GetUserAsync(AuthUserGetRequest request, GrpcCall call)
    {
        var (header, state) = await ReadAsync(call).ConfigureAwait(false);
        if (!string.Equals(_requests.Callers.FindUser(call)?.Name, request.Name, StringComparison.Ordinal))
        {
            _requests.Callers.RequireRoot(call);
        }

        return state.Users.TryGetValue(request.Name, out var user)
            ? new AuthUserGetResponse { Header = header, Roles = { user.Roles } }
            : throw EtcdErrors.Of(EtcdError.UserNotFound);
    }

    private async ValueTask<AuthRoleGetResponse> GetRoleAsync(AuthRoleGetRequest request, GrpcCall call)
    {
        var (header, state) = await ReadAsync(call).ConfigureAwait(false);
        if (_requests.Callers.FindUser(call)?.Roles.Contains(request.Role) != true)
        {
            _requests.Callers.RequireRoot(call);
        }

        if (!state.Roles.TryGetValue(request.Role, out var role))
        {
            throw EtcdErrors.Of(EtcdError.RoleNotFound);
        }

        var isRoot = string.Equals(role.Name, AuthState.Root, StringComparison.Ordinal);
        return new AuthRoleGetResponse
        {
            Header = header,
            Perm =
            {
                isRoot
                    ? [new Permission { PermType = Permission.Types.Type.Readwrite, RangeEnd = ByteString.CopyFrom(0) }]
                    : role.Permissions,
            },
        };
    }

    private async ValueTask<AuthUserListResponse> ListUsersAsync(AuthUserListRequest request, GrpcCall call)
    {
        var (header, state) = await ReadAsync(call).ConfigureAwait(false);
        _requests.Callers.RequireRoot(call);
        return new AuthUserListResponse { Header = header, Users = { state.Users.Keys } };
    }

    private async ValueTask<AuthRoleListResponse> ListRolesAsync(AuthRoleListRequest request, GrpcCall call)
    {
        var (header, state) = await ReadAsync(call).ConfigureAwait(false);
        _requests.Callers.RequireRoot(call);
        return new AuthRoleListResponse { Header = header, Roles = { state.Roles.Keys } };
    }

    // After a linearizable read, this store knows all changes that were acknowledged before the call.
    private async ValueTask<(ResponseHeader Header, AuthState State)> ReadAsync(GrpcCall call)
    {
        _requests.RequireLeader(call);
        var bytes = await _requests.ReadAsync(EtcdQueryKind.Status, default, ReadConsistency.Linearizable, call)
            .ConfigureAwait(false);
        return (Parse(StatusResponse.Parser, bytes).Header, _users.Current);
    }

    private async ValueTask<ReadOnlyMemory<byte>> ChangeAsync(
        AuthChangeKind kind, ReadOnlyMemory<byte> message, string done, GrpcCall call)
    {
        _requests.RequireLeader(call);
        _requests.CheckSize(message);
        var caller = _requests.Callers.Describe(call);
        var response = await _requests.ProposeAsync(
            EtcdCommandKind.AuthChange, (byte[])[(byte)kind, .. message.Span], call).ConfigureAwait(false);
        _log.Changed(caller, done);
        return response;
    }

    private static string Describe(AuthUserGrantRoleRequest request) =>
        $"granted the role {request.Role} to the user {request.User}";

    private static string Describe(AuthUserRevokeRoleRequest request) =>
        $"revoked the role {request.Role} from the user {request.Name}";

    /// <summary>Describes a grant for the audit log.</summary>
    internal static string Describe(AuthRoleGrantPermissionRequest request) =>
        $"granted {request.Perm?.PermType} for {Describe(request.Perm?.Key, request.Perm?.RangeEnd)} to the role "
        + request.Name;

    private static string Describe(AuthRoleRevokePermissionRequest request) =>
        $"revoked the permission for {Describe(request.Key, request.RangeEnd)} from the role {request.Role}";

    private static string Describe(ByteString? key, ByteString? end) => end is null or { IsEmpty: true }
        ? $"the key \"{key?.ToStringUtf8()}\""
        : $"the keys from \"{key?.ToStringUtf8()}\" to \"{end.ToStringUtf8()}\"";

    private static T Parse<T>(MessageParser<T> parser, ReadOnlyMemory<byte> bytes)
        where T : IMessage<T>, new() => EtcdRequests.Parse(RequestParsers.Lean(parser), bytes);
}
