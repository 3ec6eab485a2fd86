using System.Diagnostics.CodeAnalysis;

namespace Sampan.Documents;

/// <summary>The names of values. As everywhere in .NET's configuration, case does not matter in them.</summary>
internal static class SettingNames
{
    /// <summary>The same values by name. If two names differ only in case, the last one is used.</summary>
    [return: NotNullIfNotNull(nameof(values))]
    public static SortedDictionary<string, string?>? Sort(IEnumerable<KeyValuePair<string, string?>>? values)
    {
        if (values is null)
        {
            // A stored record lacks its values. Its reader refuses null, but would take an empty result for a release.
            return null;
        }

        if (values is SortedDictionary<string, string?> same && same.Comparer == StringComparer.OrdinalIgnoreCase)
        {
            // This copies the tree without comparing names.
            return new(same, same.Comparer);
        }

        var sorted = new SortedDictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var value in values)
        {
            sorted[value.Key] = value.Value;
        }

        return sorted;
    }
}
