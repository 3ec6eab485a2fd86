using System.Collections.Immutable;
using Sampan.Base;
using Sampan.Protocol.Auth;

namespace Sampan.Etcd.Machine.Users;

/// <summary>A user with its password hash and roles. Immutable.</summary>
internal sealed class AuthUser
{
    private AuthUser(string name, ReadOnlyMemory<byte> passwordHash, ulong credentialRevision)
    {
        Name = name;
        PasswordHash = passwordHash;
        CredentialRevision = credentialRevision;
    }

    /// <summary>The name.</summary>
    public string Name { get; }

    /// <summary>The hash of the password; empty if the user has none and needs a client certificate.</summary>
    public ReadOnlyMemory<byte> PasswordHash { get; }

    /// <summary>
    /// The revision of the users in which the password was set. Tokens contain it, so a new password, or a new user
    /// with the same name, makes older tokens invalid.
    /// </summary>
    public ulong CredentialRevision { get; }

    /// <summary>The names of the roles.</summary>
    public ImmutableSortedSet<string> Roles { get; private init; } = AuthState.NoNames;

    /// <summary>Whether the user may do everything.</summary>
    public bool IsRoot => Roles.Contains(AuthState.Root);

    /// <summary>The keys that the user may read.</summary>
    public KeyAccess Reads { get; private init; } = KeyAccess.None;

    /// <summary>The keys that the user may change.</summary>
    public KeyAccess Writes { get; private init; } = KeyAccess.None;

    /// <summary>Creates a user without roles.</summary>
    public static AuthUser Create(string name, ReadOnlyMemory<byte> passwordHash, ulong credentialRevision) =>
        new(name, passwordHash, credentialRevision);

    /// <summary>Returns the user with another password.</summary>
    public AuthUser WithPassword(ReadOnlyMemory<byte> passwordHash, ulong credentialRevision) =>
        new(Name, passwordHash, credentialRevision) { Roles = Roles, Reads = Reads, Writes = Writes };

    /// <summary>Returns the user with these roles, whose permissions are those in <paramref name="known"/>.</summary>
    public AuthUser WithRoles(ImmutableSortedSet<string> roles, ImmutableSortedDictionary<string, AuthRole> known)
    {
        var granted = roles.Where(known.ContainsKey).Select(role => known[role]).ToArray();
        return new AuthUser(Name, PasswordHash, CredentialRevision)
        {
            Roles = roles,
            Reads = AccessOf(granted, Permission.Types.Type.Read),
            Writes = AccessOf(granted, Permission.Types.Type.Write),
        };
    }

    private static KeyAccess AccessOf(AuthRole[] roles, Permission.Types.Type wanted) =>
        KeyAccess.Of(roles.SelectMany(role => role.RangesFor(wanted)));
}
