using Sampan.Base;
using Sampan.Model;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Recovery;

/// <summary>The marks of one backup that show all keys at one point in time (I-107).</summary>
/// <remarks>
/// The marks alone prove this, without an answer from the member that made the backup:
/// <list type="number">
/// <item><see cref="Backups.FrozenRegions"/> lets the first region resume only after the last one holds its writes.
/// </item>
/// <item>A region gets its mark only if it has executed no write and begun no move since its hold began.</item>
/// <item>It can have received keys from a region that has resumed earlier. Then their two marks overlap.</item>
/// </list>
/// </remarks>
internal sealed class RecoveryPoint
{
    private readonly Dictionary<GroupId, RegionMark> _byRegion;

    private RecoveryPoint(RegionMark[] marks)
    {
        Marks = marks;
        Time = new DateTimeOffset(marks.Min(mark => mark.TimeTicks), TimeSpan.Zero);
        _byRegion = marks.ToDictionary(mark => mark.Region);
    }

    /// <summary>Invariant: they are in the order of their keys, and have each key once, or it is excluded.</summary>
    public IReadOnlyList<RegionMark> Marks { get; }

    /// <summary>The ID of the backup.</summary>
    public ulong Backup => Marks[0].Backup;

    /// <summary>Its time, by the clocks of the regions' leaders.</summary>
    public DateTimeOffset Time { get; }

    /// <summary>Returns the point of these marks of a backup; null unless they have each key once.</summary>
    /// <param name="marks">The marks.</param>
    /// <param name="isExcluded">Whether the store does without these keys, which a recovery reports as lost.</param>
    public static RecoveryPoint? TryCreate(IEnumerable<RegionMark> marks, Func<KeyRange, bool>? isExcluded)
    {
        RegionMark[] sorted = [.. marks.OrderBy(mark => mark.Keys.Start.ToArray(), new ByteOrder())];
        return !sorted.Zip(sorted.Skip(1)).Any(pair => pair.First.Keys.Overlaps(pair.Second.Keys))
            && FindHoles(sorted.Select(mark => mark.Keys)).All(hole => isExcluded?.Invoke(hole) == true)
                ? new RecoveryPoint(sorted)
                : null;
    }

    /// <summary>Returns the keys that are in none of these ranges.</summary>
    public static IEnumerable<KeyRange> FindHoles(IEnumerable<KeyRange> ranges)
    {
        ReadOnlyMemory<byte> next = default;
        foreach (var range in ranges.OrderBy(range => range.Start.ToArray(), new ByteOrder()))
        {
            if (next.Span.SequenceCompareTo(range.Start.Span) < 0)
            {
                yield return KeyRange.Between(next, range.Start);
            }

            if (range.IsUnbounded)
            {
                yield break;
            }

            next = range.IsBeforeEnd(next.Span) ? range.End : next;
        }

        yield return KeyRange.From(next);
    }

    /// <summary>Whether it has all writes of a region in this state. No move lowers a revision.</summary>
    public bool Includes(GroupId region, RegionReport report) => report.Range is not { } keys
        || (_byRegion.GetValueOrDefault(region) is { } own && own.Keys.Includes(keys)
            ? own.Report.Revision >= report.Revision
            : Marks.All(mark => !mark.Keys.Overlaps(keys) || mark.Report.Revision >= report.Revision));
}
