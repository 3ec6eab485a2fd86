using System.Text;
using Google.Protobuf;
using Sampan.Base;
using Sampan.Claims;
using Sampan.Etcd.Machine.Users;
using Sampan.Protocol.Auth;
using static Sampan.Protocol.Auth.Permission.Types.Type;

namespace Sampan.Server.Users;

/// <summary>Decides whether the role of a service gets a name that the service claims.</summary>
internal static class NameClaimRules
{
    /// <summary>Every member keeps all roles in memory, so a role with this many permissions gets no more.</summary>
    public const int PermissionsMax = 1_000;

    private const int NameLengthMax = 200;

    /// <summary>Returns for whom a role may claim, in the roots in which it is the role of a service.</summary>
    public static List<(string Root, string Claimant)> ClaimantsOf(AuthRole role)
    {
        var keys = role.Permissions.Where(one => one.PermType == Readwrite).Select(one => one.Key.ToStringUtf8())
            .ToList();
        var found = new List<(string Root, string Claimant)>();
        foreach (var key in keys)
        {
            if (key.Split('/') is [.. var root, "claims", var claimant, ""])
            {
                found.Add((string.Join('/', root), claimant));
            }
        }

        var roots = found.Where(one => keys.Contains($"{one.Root}/services/{one.Claimant}/", StringComparer.Ordinal))
            .Select(one => one.Root).ToList();
        return found.FindAll(one => roots.Contains(one.Root, StringComparer.Ordinal));
    }

    /// <summary>Returns the permissions to grant; none if the role has them or does not get them.</summary>
    /// <param name="claim">The claim.</param>
    /// <param name="roles">All roles.</param>
    /// <param name="stored">
    /// The prefixes of the name that have keys. These can belong to a service whose role allows all names.
    /// </param>
    /// <param name="isEnabled">
    /// Whether authentication is enabled. If not, the application uses the name already, possibly with others.
    /// </param>
    public static List<Permission> Grant(
        Claim claim, IReadOnlyList<AuthRole> roles, IReadOnlyList<string> stored, bool isEnabled)
    {
        var role = roles.FirstOrDefault(one => string.Equals(one.Name, claim.Role, StringComparison.Ordinal));
        if (role is null || claim.Name.Name.Length > NameLengthMax || role.Permissions.Length >= PermissionsMax)
        {
            return [];
        }

        // A former leader can have granted some of the prefixes, and the application has then written there.
        var missing = Array.FindAll(
            claim.Name.PrefixesIn(claim.Root),
            prefix => !role.RangesFor(Write).Any(range => Covers(range, RangeOf(prefix))));

        // The etcd keys of a saga say who has it. Its records in the key-value store follow them.
        var isTaken = missing.Where(prefix => !prefix.StartsWith(DeclaredName.KeyValues, StringComparison.Ordinal)).Any(
            prefix => stored.Contains(prefix, StringComparer.Ordinal) || IsOfAnother(RangeOf(prefix), claim, roles));
        if (missing.Length == 0 || (isEnabled && isTaken))
        {
            return [];
        }

        // The application starts when it has the other permissions, so these come first.
        var alarms = claim.Name.AlarmsIn(claim.Root)
            .Where(prefix => !role.RangesFor(Read).Any(range => Covers(range, RangeOf(prefix))));
        return
        [
            .. alarms.Select(prefix => PermissionFor(prefix, Read)),
            .. missing.Select(prefix => PermissionFor(prefix, Readwrite)),
        ];
    }

    /// <summary>Returns the keys with a prefix.</summary>
    public static KeyRange RangeOf(string prefix) => KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix));

    private static Permission PermissionFor(string prefix, Permission.Types.Type type) => new()
    {
        Key = ByteString.CopyFromUtf8(prefix),
        RangeEnd = ByteString.CopyFrom(RangeOf(prefix).End.Span),
        PermType = type,
    };

    // A role that allows all names of a kind, such as that of an operator, does not own any of them. Roles with the
    // same claimant share their names, as those of one service with two topic prefixes in one root do.
    private static bool IsOfAnother(KeyRange wanted, Claim claim, IReadOnlyList<AuthRole> roles)
    {
        var folder = RangeOf(claim.Name.FolderIn(claim.Root));
        return roles.Where(role => role.RangesFor(Write).Any(range => Overlap(range, wanted) && !Covers(range, folder)))
            .Any(role => !ClaimantsOf(role).Contains((claim.Root, claim.Claimant)));
    }

    private static bool Overlap(KeyRange one, KeyRange other) =>
        one.IsBeforeEnd(other.Start.Span) && other.IsBeforeEnd(one.Start.Span);

    private static bool Covers(KeyRange outer, KeyRange inner) => outer.Contains(inner.Start.Span)
        && (outer.IsUnbounded || inner.End.Span.SequenceCompareTo(outer.End.Span) <= 0);
}
