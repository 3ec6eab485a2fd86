using System.Collections.Immutable;

namespace Sampan.Etcd.Machine.Users;

/// <summary>
/// The users and roles, and whether requests need a user. Immutable, so services can read it while the state machine
/// replaces it.
/// </summary>
internal sealed class AuthState
{
    /// <summary>The name of the user that must exist, and of the role that may do everything.</summary>
    public const string Root = "root";

    /// <summary>The state before the first change.</summary>
    public static AuthState Empty { get; } = new();

    /// <summary>No names, in the order that all replicas use.</summary>
    internal static ImmutableSortedSet<string> NoNames { get; } =
        ImmutableSortedSet<string>.Empty.WithComparer(StringComparer.Ordinal);

    /// <summary>Whether requests need a user.</summary>
    public bool IsEnabled { get; private init; }

    /// <summary>The number of changes. etcd starts with 1.</summary>
    public ulong Revision { get; private init; } = 1;

    /// <summary>The secret key that signs tokens. Empty until authentication is enabled for the first time.</summary>
    public ReadOnlyMemory<byte> TokenKey { get; private init; }

    /// <summary>The users by name.</summary>
    public ImmutableSortedDictionary<string, AuthUser> Users { get; private init; } =
        ImmutableSortedDictionary<string, AuthUser>.Empty.WithComparers(StringComparer.Ordinal);

    /// <summary>The roles by name.</summary>
    public ImmutableSortedDictionary<string, AuthRole> Roles { get; private init; } =
        ImmutableSortedDictionary<string, AuthRole>.Empty.WithComparers(StringComparer.Ordinal);

    /// <summary>Returns a stored state.</summary>
    public static AuthState Restore(
        bool isEnabled,
        ulong revision,
        ReadOnlyMemory<byte> tokenKey,
        IEnumerable<AuthUser> users,
        IEnumerable<AuthRole> roles) => new()
        {
            IsEnabled = isEnabled,
            Revision = revision,
            TokenKey = tokenKey,
            Users = Empty.Users.AddRange(users.Select(user => KeyValuePair.Create(user.Name, user))),
            Roles = Empty.Roles.AddRange(roles.Select(role => KeyValuePair.Create(role.Name, role))),
        };

    /// <summary>
    /// Returns the user that a caller claims to be; null if there is none, or its password has changed.
    /// </summary>
    public AuthUser? Find(in Caller caller) =>
        Users.GetValueOrDefault(caller.Name) is { } user
        && (caller.CredentialRevision == Caller.ByCertificate || caller.CredentialRevision >= user.CredentialRevision)
            ? user
            : null;

    /// <summary>Returns the state with this key, if it has none.</summary>
    public AuthState WithTokenKey(ReadOnlyMemory<byte> tokenKey) =>
        TokenKey.IsEmpty ? Changed(Revision, Users, Roles, IsEnabled, tokenKey) : this;

    /// <summary>
    /// Returns the state in which requests need a user. A given key is used only if there is none yet.
    /// </summary>
    internal AuthState Enabled(ReadOnlyMemory<byte> tokenKey) =>
        Changed(Revision, Users, Roles, isEnabled: true, TokenKey.IsEmpty ? tokenKey : TokenKey);

    /// <summary>Returns the state in which requests need no user.</summary>
    internal AuthState Disabled() => Changed(Revision + 1, Users, Roles, isEnabled: false, TokenKey);

    /// <summary>Returns the next state, with this user added or replaced.</summary>
    internal AuthState With(AuthUser user) =>
        Changed(Revision + 1, Users.SetItem(user.Name, user), Roles, IsEnabled, TokenKey);

    /// <summary>Returns the next state, without a user.</summary>
    internal AuthState WithoutUser(string name) =>
        Changed(Revision + 1, Users.Remove(name), Roles, IsEnabled, TokenKey);

    /// <summary>Returns the next state, with this role added or replaced.</summary>
    internal AuthState With(AuthRole role)
    {
        var roles = Roles.SetItem(role.Name, role);
        var users = Users.SetItems(Users
            .Where(user => user.Value.Roles.Contains(role.Name))
            .Select(user => KeyValuePair.Create(user.Key, user.Value.WithRoles(user.Value.Roles, roles))));
        return Changed(Revision + 1, users, roles, IsEnabled, TokenKey);
    }

    /// <summary>Returns the next state, without a role. Its users lose it.</summary>
    internal AuthState WithoutRole(string name)
    {
        var roles = Roles.Remove(name);
        var users = Users.SetItems(Users
            .Where(user => user.Value.Roles.Contains(name))
            .Select(user => KeyValuePair.Create(user.Key, user.Value.WithRoles(user.Value.Roles.Remove(name), roles))));
        return Changed(Revision + 1, users, roles, IsEnabled, TokenKey);
    }

    private static AuthState Changed(
        ulong revision,
        ImmutableSortedDictionary<string, AuthUser> users,
        ImmutableSortedDictionary<string, AuthRole> roles,
        bool isEnabled,
        ReadOnlyMemory<byte> tokenKey) => new()
        {
            Revision = revision,
            Users = users,
            Roles = roles,
            IsEnabled = isEnabled,
            TokenKey = tokenKey,
        };
}
