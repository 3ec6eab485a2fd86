using Sampan.Base;
using Sampan.Placement.State;

namespace Sampan.Placement.Rules;

/// <summary>
/// Finds the rule of a key. The rules divide all keys into sections, and no region may extend over two of them.
/// </summary>
internal sealed class RuleTable
{
    private readonly List<(byte[] Start, PlacementRule Rule)> _sections = [];

    /// <summary>Creates a table of these rules, which must not change anymore.</summary>
    public RuleTable(IReadOnlyCollection<PlacementRule> rules)
    {
        var starts = new List<byte[]> { Array.Empty<byte>() };
        foreach (var rule in rules)
        {
            starts.Add(rule.Prefix);
            if (KeyRange.Prefix(rule.Prefix) is { IsUnbounded: false } range)
            {
                starts.Add(range.End.ToArray());
            }
        }

        starts.Sort((one, other) => one.AsSpan().SequenceCompareTo(other));
        foreach (var start in starts)
        {
            var rule = FindLongest(rules, start);
            if (_sections.Count == 0 || _sections[^1].Rule != rule)
            {
                _sections.Add((start, rule));
            }
        }
    }

    /// <summary>The rule of a key.</summary>
    public PlacementRule Find(ReadOnlySpan<byte> key) => _sections[IndexOf(key)].Rule;

    /// <summary>The rule of a region. An empty region has no keys, so it has the rule of most others.</summary>
    public PlacementRule Find(ReportedRegion region) => Find(region.Keys is { } keys ? keys.Start : []);

    /// <summary>Returns the first key at which another rule begins within a range; null if there is none.</summary>
    public byte[]? FindBoundary(KeyBounds keys)
    {
        var next = IndexOf(keys.Start) + 1;
        return next < _sections.Count && keys.CanDivideAt(_sections[next].Start) ? _sections[next].Start : null;
    }

    /// <summary>Whether the rules keep all keys of a range out of a zone.</summary>
    internal bool Excludes(KeyRange keys, string zone) => _sections.Skip(IndexOf(keys.Start.Span))
        .TakeWhile(section => keys.IsBeforeEnd(section.Start)).All(section => !section.Rule.AllowsCopyIn(zone));

    /// <summary>The most voters that a rule wants for some keys of a range.</summary>
    internal int MostVotersOf(KeyBounds keys) => _sections.Skip(IndexOf(keys.Start))
        .TakeWhile((section, position) => position == 0 || keys.CanDivideAt(section.Start))
        .Max(section => section.Rule.Voters);

    /// <summary>The most voters that a rule wants for the contents of a region; 0 if it is empty.</summary>
    internal int MostVotersOf(ulong region, KeyBounds? keys) =>
        RegionNumber.IsQueue(region) ? Find([]).Voters : keys is null ? 0 : MostVotersOf(keys);

    /// <summary>The rule of queue regions, which is that of the empty prefix.</summary>
    internal static PlacementRule OfQueue(IReadOnlyCollection<PlacementRule> rules) => FindLongest(rules, []);

    /// <summary>The rule of a key, without a table.</summary>
    internal static PlacementRule FindLongest(IReadOnlyCollection<PlacementRule> rules, ReadOnlySpan<byte> key)
    {
        var longest = PlacementRule.Default;
        foreach (var rule in rules)
        {
            if (rule.Prefix.Length >= longest.Prefix.Length && key.StartsWith(rule.Prefix))
            {
                longest = rule;
            }
        }

        return longest;
    }

    private int IndexOf(ReadOnlySpan<byte> key)
    {
        var (first, end) = (0, _sections.Count);
        while (end - first > 1)
        {
            var middle = (first + end) / 2;
            if (key.SequenceCompareTo(_sections[middle].Start) < 0)
            {
                end = middle;
            }
            else
            {
                first = middle;
            }
        }

        return first;
    }
}
