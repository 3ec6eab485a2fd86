namespace Sampan.Queue.Catalog.Consumers;

/// <summary>
/// How much of their limits the consumer groups use, and which family uses most. A family consists of the groups whose
/// names differ only in a generated ending, such as <c>cache-17</c> and <c>cache-a3f9</c>. The object never changes.
/// </summary>
/// <param name="Groups">The number of consumer groups.</param>
/// <param name="Offsets">The number of committed offsets.</param>
/// <param name="Metadata">The length of the texts of these offsets.</param>
internal sealed record ConsumerUse(ConsumerUse.Share Groups, ConsumerUse.Share Offsets, ConsumerUse.Share Metadata)
{
    /// <summary>The use of an empty catalog.</summary>
    public static ConsumerUse None { get; } = new(
        new(ConsumerLimits.GroupsMax), new(ConsumerLimits.OffsetsMax), new(ConsumerLimits.AllMetadataLengthMax));

    /// <summary>Whether <see cref="ObjectionToCommit"/> can refuse a group.</summary>
    public bool IsNearlyFull => Groups.IsNearlyFull || Offsets.IsNearlyFull || Metadata.IsNearlyFull;

    /// <summary>Returns the beginning that a name shares with its family. It is empty for a UUID.</summary>
    public static string FamilyOf(string name)
    {
        if (name.AsSpan().IndexOfAnyInRange('0', '9') is not (>= 0 and var digit))
        {
            return name;
        }

        var head = name.AsSpan(0, digit);
        return head.LastIndexOfAny("-_.:/") is >= 0 and var separator
            ? name[..(separator + 1)]
            : head.TrimEnd("abcdefABCDEF").ToString();
    }

    /// <summary>Returns the use after a change of the table, on the thread that applies commands.</summary>
    public ConsumerUse After(ConsumerGroupTable table) =>
        (table.Groups.Count, table.OffsetCount, table.MetadataLength) == (Groups.Used, Offsets.Used, Metadata.Used)
            ? this
            : new(
                Groups.After(table, table.Groups.Count, _ => 1),
                Offsets.After(table, table.OffsetCount, CountOffsets),
                Metadata.After(table, table.MetadataLength, CountMetadata));

    /// <summary>
    /// Returns why a group may not store its first offsets, or null. The last tenth of a limit is not for a family
    /// whose abandoned groups use half of it. Deleting them instead could lose the offsets of a stopped application.
    /// </summary>
    public string? ObjectionToCommit(ConsumerGroupTable table, string name)
    {
        if (table.Find(name)?.Offsets.Count > 0)
        {
            return null;
        }

        var family = FamilyOf(name);
        var abandoned = table.Groups
            .Where(pair => pair.Value is { Membership.Members.Length: 0, Offsets.Count: > 0 }
                && string.Equals(FamilyOf(pair.Key), family, StringComparison.Ordinal))
            .Select(pair => pair.Value)
            .ToList();
        return Check(Groups, _ => 1, "consumer groups") ?? Check(Offsets, CountOffsets, "offsets")
            ?? Check(Metadata, CountMetadata, "characters of offset metadata");

        string? Check(Share share, Func<ConsumerGroup, int> count, string unit) =>
            share.IsNearlyFull && abandoned.Sum(count) is var used && used >= share.Max / 2
                ? $"groups with similar names and no members use {used} of the {share.Max} {unit} that a cluster can "
                    + "have, and the rest is reserved for other applications"
                : null;
    }

    private static int CountOffsets(ConsumerGroup group) => group.Offsets.Values.Sum(partitions => partitions.Count);

    private static int CountMetadata(ConsumerGroup group) =>
        group.Offsets.Values.Sum(partitions => partitions.Values.Sum(offset => offset.Metadata.Length));

    /// <summary>The use of one limit.</summary>
    /// <param name="Max">The limit.</param>
    /// <param name="Used">The use of all consumer groups.</param>
    /// <param name="Family">The family that uses most; null while little is used.</param>
    /// <param name="UsedAtSearch">The use when that family was found.</param>
    internal readonly record struct Share(int Max, int Used = 0, string? Family = null, int UsedAtSearch = 0)
    {
        /// <summary>Whether only a tenth of the limit is left.</summary>
        public bool IsNearlyFull => Used >= Max / 10 * 9;

        /// <summary>Visits all groups only if the use has changed by a hundredth of the limit.</summary>
        public Share After(ConsumerGroupTable table, int used, Func<ConsumerGroup, int> count) =>
            Math.Abs(used - UsedAtSearch) < Max / 100
                ? this with { Used = used }
                : new(Max, used, FindLargest(table, count), used);

        private static string? FindLargest(ConsumerGroupTable table, Func<ConsumerGroup, int> count) => table.Groups
            .GroupBy(pair => FamilyOf(pair.Key), pair => count(pair.Value), StringComparer.Ordinal)
            .MaxBy(family => family.Sum())?.Key;
    }
}
