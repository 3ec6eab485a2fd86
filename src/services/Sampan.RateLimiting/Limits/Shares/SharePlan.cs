using Sampan.Quotas;

namespace Sampan.Limits.Shares;

/// <summary>Computes the next table of shares.</summary>
/// <remarks>
/// Permits move in two steps, so that the instances never have more than the quota:
/// 1. One share is lowered. The permits stay reserved for this instance, which may not know the new share yet.
/// 2. The instance confirms that it uses the lower share. Only then another share is raised.
/// An allocator needs no memory for this: another one continues with the same keys.
/// </remarks>
internal static class SharePlan
{
    // Smaller changes are not worth a new table, which all instances read.
    private const int ChangeDivisor = 128;

    /// <summary>Returns the next table, or null if the shares suit the demand.</summary>
    /// <param name="table">The table as of a revision; null if there is none.</param>
    /// <param name="reports">The reports of all instances as of the same revision.</param>
    /// <param name="revision">The revision. It becomes the version of the table.</param>
    public static ShareTable? Next(
        ShareTable? table, IReadOnlyDictionary<string, ShareReport> reports, long revision)
    {
        if (reports.Count == 0)
        {
            return null;
        }

        // While the configuration changes, the instances know different quotas. The lowest is right for all of them.
        var quota = reports.Values.Min(report => report.PerSecond);
        var before = table?.Shares ?? [with(StringComparer.Ordinal)];
        var members = reports.OrderBy(report => report.Key, StringComparer.Ordinal)
            .Select(report => new Member(report.Key, report.Value, before.GetValueOrDefault(report.Key))).ToList();
        var free = quota - members.Sum(member => (long)member.Held);
        var isSameGroup = quota == table?.PerSecond && before.Count == members.Count
            && members.TrueForAll(member => member.Entry is not null);
        if (isSameGroup && free == 0 && members.TrueForAll(member => member.Report.Demand <= member.Share))
        {
            return null;
        }

        var targets = ShareDivision.Of(quota, [.. members.Select(member => member.Report.Demand)]);
        if (isSameGroup && free == 0
            && members.Index().All(member => IsSmall(member.Item.Share, targets[member.Index])))
        {
            return null;
        }

        var raises = members.Index().Sum(member => Math.Max(0L, targets[member.Index] - member.Item.Held));
        var next = new ShareTable { Version = revision, PerSecond = quota };
        foreach (var (index, member) in members.Index())
        {
            var raise = targets[index] - member.Held;
            var share = raise <= 0 ? targets[index]
                : free >= raises ? targets[index]
                : member.Held + (int)(raise * Math.Max(0, free) / raises);
            next.Shares.Add(member.Name, member.With(share, revision));
        }

        var isChanged = !isSameGroup || next.Shares.Any(entry => entry.Value.Version == revision);
        return isChanged ? next : null;
    }

    private static bool IsSmall(int share, int target) =>
        Math.Abs(target - share) <= Math.Max(1, share / ChangeDivisor);

    /// <summary>An instance with its entry, if it has one.</summary>
    private sealed record Member(string Name, ShareReport Report, ShareEntry? Entry)
    {
        public int Share => Entry?.Share ?? Report.InitialShare;

        /// <summary>The most that it may still use.</summary>
        public int Held => Entry is null ? Report.InitialShare
            : Report.Confirmed >= Entry.Version ? Entry.Share
            : Entry.Reserved;

        public ShareEntry With(int share, long revision) => new()
        {
            Version = Entry?.Share == share ? Entry.Version : revision,
            Share = share,
            Reserved = Math.Max(share, Held),
        };
    }
}
