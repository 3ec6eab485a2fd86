using System.Collections.Immutable;
using Sampan.Base;
using Sampan.Etcd.Machine.Keys;
using Sampan.Protocol.Auth;

namespace Sampan.Etcd.Machine.Users;

/// <summary>A role: a name for permissions. Immutable.</summary>
internal sealed class AuthRole
{
    /// <summary>Creates a role with these permissions.</summary>
    public AuthRole(string name, ImmutableArray<Permission> permissions)
    {
        Name = name;
        Permissions = permissions;
    }

    /// <summary>The name.</summary>
    public string Name { get; }

    /// <summary>The permissions by key, then by end of the range. Their objects never change.</summary>
    public ImmutableArray<Permission> Permissions { get; }

    /// <summary>Returns the ranges with this kind of permission.</summary>
    public IEnumerable<KeyRange> RangesFor(Permission.Types.Type wanted) => Permissions
        .Where(permission => permission.PermType == wanted
            || permission.PermType == Permission.Types.Type.Readwrite)
        .Select(permission => EtcdRanges.Of(permission.Key, permission.RangeEnd));

    /// <summary>Returns the role with this permission, which replaces the one for the same range.</summary>
    public AuthRole With(Permission permission) => new(
        Name,
        Without(permission).Permissions.Add(permission).Sort(static (x, y) =>
            x.Key.Span.SequenceCompareTo(y.Key.Span) is not 0 and var order
                ? order
                : x.RangeEnd.Span.SequenceCompareTo(y.RangeEnd.Span)));

    /// <summary>Returns the role without the permission for this range.</summary>
    public AuthRole Without(Permission range) => new(
        Name, Permissions.RemoveAll(other => other.Key.Equals(range.Key) && other.RangeEnd.Equals(range.RangeEnd)));
}
