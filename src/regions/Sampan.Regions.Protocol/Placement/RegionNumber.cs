using System.Globalization;
using Sampan.Model;

namespace Sampan.Placement;

/// <summary>
/// Regions are groups with high IDs. Administrators, commands and the state of the placement group use short numbers:
/// region 17 is the group 2³² + 17. The regions of the message queue follow all regions of keys: q1 has the
/// number 2³² + 1, and is the group 2³³ + 1.
/// </summary>
internal static class RegionNumber
{
    /// <summary>The number of the region that has all keys at first.</summary>
    public const ulong First = 1;

    private const ulong Offset = 1UL << 32;

    /// <summary>The placement group.</summary>
    public static GroupId Placement => new(Offset);

    /// <summary>The group of a region.</summary>
    public static GroupId ToGroup(ulong region) => new(Offset + region);

    /// <summary>The number of the region that a group stores; 0 if the group is not a region.</summary>
    public static ulong Of(GroupId group) => group.Value > Offset ? group.Value - Offset : 0;

    /// <summary>The number of a queue region, such as q1 for 1.</summary>
    public static ulong OfQueue(ulong position) => Offset + position;

    /// <summary>Whether a region stores partitions of the message queue instead of keys.</summary>
    public static bool IsQueue(ulong region) => region > Offset;

    /// <summary>Returns the name of a region for administrators: <c>17</c> or <c>q1</c>.</summary>
    public static string NameOf(ulong region) => IsQueue(region)
        ? string.Create(CultureInfo.InvariantCulture, $"q{region - Offset}")
        : region.ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns the number of the region with a name; 0 if the text is no name of a region.</summary>
    public static ulong Parse(string name) =>
        !uint.TryParse(name.AsSpan(name.StartsWith('q') ? 1 : 0), NumberStyles.None, null, out var position)
        || position == 0 ? 0
        : name.StartsWith('q') ? OfQueue(position)
        : position;
}
