using System.Text;
using Google.Protobuf;
using Sampan.Base;
using Sampan.Claims;
using Sampan.Etcd.Machine.Users;
using Sampan.Protocol.Auth;
using static Sampan.Protocol.Auth.Permission.Types.Type;

namespace Sampan.Server.Users;

/// <summary>Decides whether the role of a service gets a name that the service claims.</summary>
internal static class ClaimRules
{
    /// <summary>Every member keeps all roles in memory, so a role with this many permissions gets no more.</summary>
    public const int PermissionsMax = 1_000;

    private const int NameLengthMax = 200;

    /// <summary>Returns the roots in which <c>sampan grant</c> has made the role that of a service.</summary>
    public static IEnumerable<string> RootsOf(AuthRole role)
    {
        var suffix = DeclaredName.ClaimsOf(root: string.Empty, role.Name);
        var keys = role.Permissions.Where(one => one.PermType == Readwrite).Select(one => one.Key.ToStringUtf8())
            .ToList();
        return keys.Where(key => key.EndsWith(suffix, StringComparison.Ordinal)).Select(key => key[..^suffix.Length])
            .Where(root => keys.Contains($"{root}/services/{role.Name}/", StringComparer.Ordinal));
    }

    /// <summary>Returns the permissions to grant; none if the role has them or does not get them.</summary>
    /// <param name="role">The role that claims the name.</param>
    /// <param name="root">The root of the service.</param>
    /// <param name="name">The name.</param>
    /// <param name="roles">All roles.</param>
    /// <param name="hasKeys">
    /// Whether the name has stored keys. They can belong to a service whose role allows all names.
    /// </param>
    public static List<Permission> Grant(
        AuthRole role, string root, DeclaredName name, IEnumerable<AuthRole> roles, bool hasKeys)
    {
        if (hasKeys || name.Name.Length > NameLengthMax || role.Permissions.Length >= PermissionsMax)
        {
            return [];
        }

        var wanted = Array.ConvertAll(name.PrefixesIn(root), RangeOf);
        var folder = RangeOf(name.FolderIn(root));

        // A role that allows all names of a kind, such as that of an operator, does not own any of them.
        var owned = roles.Where(other => !string.Equals(other.Name, role.Name, StringComparison.Ordinal))
            .SelectMany(other => other.RangesFor(Write)).Where(range => !Covers(range, folder));
        if (owned.Any(range => Array.Exists(wanted, one => Overlap(range, one))))
        {
            return [];
        }

        return
        [
            .. wanted.Where(one => !role.RangesFor(Write).Any(range => Covers(range, one))).Select(one => new Permission
            {
                Key = ByteString.CopyFrom(one.Start.Span),
                RangeEnd = ByteString.CopyFrom(one.End.Span),
                PermType = Readwrite,
            }),
        ];
    }

    /// <summary>Returns the keys with a prefix.</summary>
    public static KeyRange RangeOf(string prefix) => KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix));

    private static bool Overlap(KeyRange one, KeyRange other) =>
        one.IsBeforeEnd(other.Start.Span) && other.IsBeforeEnd(one.Start.Span);

    private static bool Covers(KeyRange outer, KeyRange inner) => outer.Contains(inner.Start.Span)
        && (outer.IsUnbounded || inner.End.Span.SequenceCompareTo(outer.End.Span) <= 0);
}
