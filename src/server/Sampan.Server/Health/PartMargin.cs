using Sampan.Health;
using Sampan.Regions.Health;

namespace Sampan.Server.Health;

/// <summary>Whether a part accepts writes, and how many further members may fail before it no longer does.</summary>
/// <param name="Part">The name of the part.</param>
/// <param name="Writes"><c>accepted</c>, <c>limited</c> or <c>refused</c>. Scripts rely on these words.</param>
/// <param name="Survives">The number of failures that its weakest group survives.</param>
internal sealed record PartMargin(string Part, string Writes, int Survives)
{
    /// <summary>Returns the margins of all parts that are in use.</summary>
    public static IEnumerable<PartMargin> Of(ClusterHealth health) => health.Groups
        .Where(group => !group.Plan.IsUnused).GroupBy(group => group.Plan.Part, StringComparer.Ordinal)
        .Select(part => !health.HasMajority || part.Any(group => !group.Commits || !CanWrite(health, group))
            ? new PartMargin(part.Key, "refused", Survives: 0)
            : new PartMargin(
                part.Key,
                part.Any(group => IsLimited(health, group)) ? "limited" : "accepted",
                part.Min(group => group.CountSpare([.. group.UpToDate.Where(one => HasDisk(health, one))]))));

    private static bool CanWrite(ClusterHealth health, GroupHealth group) =>
        group.IsMajority([.. group.Running.Where(member => HasDisk(health, member))]);

    private static bool HasDisk(ClusterHealth health, ulong member) => health.Reports[member].Disk < DiskState.Full;

    // With these problems, a group commits, but refuses new data or some keys.
    private static bool IsLimited(ClusterHealth health, GroupHealth group) => group.Running
        .SelectMany(member => health.Reports[member].Problems)
        .Any(problem => problem.Severity == Severity.Critical && problem.Code switch
        {
            "quota" or "memory" or "etcd_alarm" => group == health.Groups[0],
            "keys_blocked" => group.Plan.IsOfKeys,
            "disk_low" or "disk_full" => group.Plan.IsRegion,
            "requests_fail" => group.Plan is { IsRegion: true, IsOfKeys: false },
            _ => false,
        });
}
