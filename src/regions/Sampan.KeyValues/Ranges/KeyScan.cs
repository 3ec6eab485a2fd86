using Sampan.Base;
using Sampan.Regions.Protocol;

namespace Sampan.Ranges;

/// <summary>What a scan reads.</summary>
/// <param name="Range">The keys.</param>
/// <param name="Kind">The query for its pages.</param>
internal readonly record struct KeyScan(KeyRange Range, RegionQueryKind Kind)
{
    // Many callers end a scan after a few keys.
    private const int FirstPageKeys = 100;

    /// <summary>Whether it returns the last key first.</summary>
    public bool IsBack => Kind == RegionQueryKind.ScanBack;

    /// <summary>A scan from one key to another one. An empty end means all keys that follow.</summary>
    public static KeyScan Of(Bytes from, Bytes to, RegionQueryKind kind) =>
        new(to.IsEmpty ? KeyRange.From(from.Memory) : KeyRange.Between(from.Memory, to.Memory), kind);

    /// <summary>Returns the key after all keys with a prefix; empty if there is none.</summary>
    public static Bytes EndOf(Bytes prefix) =>
        KeyRange.Prefix(prefix.Memory) is { IsUnbounded: false } range ? range.End : default;

    /// <summary>Reads its pages with a function, which gets the rest of the scan and the size of the page.</summary>
    public async IAsyncEnumerable<FoundKey> ReadAsync(Func<KeyScan, int, ValueTask<RegionResult>> readPage)
    {
        var left = Range;
        for (var keysMax = FirstPageKeys; !left.IsEmpty; keysMax = RegionLimits.KeysMax)
        {
            var page = await readPage(this with { Range = left }, keysMax).ConfigureAwait(false);
            foreach (var found in page.Found)
            {
                yield return found;
            }

            if (page.Next is not { } rest)
            {
                yield break;
            }

            left = IsBack ? KeyRange.Between(left.Start, rest) : left.Within(KeyRange.From(rest));
        }
    }
}
