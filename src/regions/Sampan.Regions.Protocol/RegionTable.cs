using Sampan.Base;
using Sampan.Model;

namespace Sampan.Regions.Protocol;

/// <summary>
/// Which region serves each key, as far as a client knows. For each key it keeps the report with the highest version.
/// Each new owner of a key has a higher version than all before (I-86), so reports can arrive in any order, and all
/// tables become equal. Not thread-safe.
/// </summary>
internal sealed class RegionTable
{
    // Sorted by start, without overlaps. Keys between them have no known owner.
    private readonly List<Owner> _owners = [];

    // The latest report of each region.
    private readonly Dictionary<GroupId, RegionRoute> _reports = [];

    /// <summary>The number of ranges with a known owner.</summary>
    public int Count => _owners.Count;

    /// <summary>The ranges with a known owner, in the order of their keys.</summary>
    public IEnumerable<(KeyRange Range, GroupId Region)> Owners => _owners.Select(owner => (owner.Range, owner.Region));

    /// <summary>Finds the region of a key; null if none is known.</summary>
    public GroupId? Find(ReadOnlySpan<byte> key)
    {
        var position = CountTo(key) - 1;
        return position >= 0 && _owners[position].Range.IsBeforeEnd(key) ? _owners[position].Region : null;
    }

    /// <summary>Divides a range that is not empty wherever its owner changes, or becomes unknown.</summary>
    public List<KeyRange> Cut(KeyRange range)
    {
        var parts = new List<KeyRange>(1);
        var first = Math.Max(CountTo(range.Start.Span) - 1, 0);
        for (var i = first; i < _owners.Count && range.IsBeforeEnd(_owners[i].Range.Start.Span); i++)
        {
            CutAt(_owners[i].Range.Start);
            if (!_owners[i].Range.IsUnbounded)
            {
                CutAt(_owners[i].Range.End);
            }
        }

        parts.Add(range);
        return parts;

        void CutAt(ReadOnlyMemory<byte> key)
        {
            if (range.Contains(key.Span) && Find(key.Span) != Find(range.Start.Span))
            {
                parts.Add(KeyRange.Between(range.Start, key));
                range = range.Within(KeyRange.From(key));
            }
        }
    }

    /// <summary>Adds a report. One that is not newer than the latest of its region changes nothing.</summary>
    public void Add(in RegionRoute report)
    {
        if (_reports.TryGetValue(report.Region, out var before) && before.Version >= report.Version)
        {
            return;
        }

        _reports[report.Region] = report;
        var (region, version) = (report.Region, report.Version);
        if (before.Range is { } old)
        {
            Replace(old, owner => owner.Region == region, next: null);
        }

        if (report.Range is { } range)
        {
            Replace(range, owner => owner.Version < version, new Owner(range, region, version));
        }
    }

    // Removes some owners of a range. The next one, if any, gets their keys and those without an owner.
    private void Replace(in KeyRange range, Func<Owner, bool> isReplaced, Owner? next)
    {
        Divide(range.Start);
        if (!range.IsUnbounded)
        {
            Divide(range.End);
        }

        var first = CountTo(range.Start.Span);
        first -= first > 0 && _owners[first - 1].Range.StartsWith(range) ? 1 : 0;
        var end = first;
        var kept = new List<Owner>();
        KeyRange? free = range;
        for (; end < _owners.Count && range.IsBeforeEnd(_owners[end].Range.Start.Span); end++)
        {
            var owner = _owners[end];
            if (isReplaced(owner))
            {
                continue;
            }

            if (next is { } given && free is { } gap && !gap.StartsWith(owner.Range))
            {
                kept.Add(given with { Range = KeyRange.Between(gap.Start, owner.Range.Start) });
            }

            kept.Add(owner);
            free = free is { } rest && rest.EndsAfter(owner.Range) ? rest.After(owner.Range) : null;
        }

        if (next is { } last && free is { } remaining)
        {
            kept.Add(last with { Range = remaining });
        }

        _owners.RemoveRange(first, end - first);
        _owners.InsertRange(first, kept);
    }

    // Divides the owner of a key into two parts, of which the second one begins with the key.
    private void Divide(ReadOnlyMemory<byte> key)
    {
        var position = CountTo(key.Span) - 1;
        var owner = position < 0 ? default : _owners[position];
        if (!owner.Range.IsBeforeEnd(key.Span) || owner.Range.Start.Span.SequenceEqual(key.Span))
        {
            return;
        }

        var rest = owner.Range.IsUnbounded ? KeyRange.From(key) : KeyRange.Between(key, owner.Range.End);
        _owners[position] = owner with { Range = KeyRange.Between(owner.Range.Start, key) };
        _owners.Insert(position + 1, owner with { Range = rest });
    }

    // The number of owners whose range begins at a key or before it.
    private int CountTo(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, _owners.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_owners[middle].Range.Start.Span.SequenceCompareTo(key) <= 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    private readonly record struct Owner(KeyRange Range, GroupId Region, ulong Version);
}
