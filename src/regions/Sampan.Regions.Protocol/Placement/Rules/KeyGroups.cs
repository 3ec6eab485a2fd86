using Sampan.Base;

namespace Sampan.Placement.Rules;

/// <summary>
/// The keys that <see cref="PlacementRule.KeepTogether"/> keeps in one region: those with the same first parts, each of
/// which ends with <c>/</c>. A key with fewer parts is a group of its own. The keys of the outbox are one group.
/// </summary>
internal static class KeyGroups
{
    /// <summary>Returns the first possible key of the group of a key. Regions and chunks may begin there.</summary>
    public static ReadOnlySpan<byte> StartOf(ReadOnlySpan<byte> key, int parts)
    {
        if (OutboxKeys.Contains(key))
        {
            return key[..OutboxKeys.Prefix.Length];
        }

        var length = 0;
        for (var part = 0; part < parts; part++)
        {
            var next = key[length..].IndexOf((byte)'/');
            if (next < 0)
            {
                return key;
            }

            length += next + 1;
        }

        return parts == 0 ? key : key[..length];
    }

    /// <summary>Whether a region or chunk may begin with a key: no earlier key is in its group.</summary>
    public static bool MayBeginWith(ReadOnlySpan<byte> key, int parts) => StartOf(key, parts).Length == key.Length;

    /// <summary>
    /// Returns the first key after the group of a key; null if no key can follow. Regions and chunks may begin there.
    /// </summary>
    public static byte[]? EndOf(ReadOnlySpan<byte> key, int parts)
    {
        var start = StartOf(key, parts);
        var isWhole = start.Length == key.Length && (parts == 0 || key.Count((byte)'/') < parts);
        var group = isWhole && !OutboxKeys.Contains(key) ? KeyRange.Of(key) : KeyRange.Prefix(start.ToArray());
        return group.IsUnbounded ? null : group.End.ToArray();
    }

    /// <summary>
    /// Returns the key nearest to a requested one at which a range can be divided; null if all of its keys are in one
    /// group.
    /// </summary>
    public static byte[]? FindDivision(State.KeyBounds keys, ReadOnlySpan<byte> requested, int parts)
    {
        var start = StartOf(requested, parts);
        return keys.CanDivideAt(start) ? start.ToArray()
            : EndOf(requested, parts) is { } end && keys.CanDivideAt(end) ? end
            : null;
    }
}
