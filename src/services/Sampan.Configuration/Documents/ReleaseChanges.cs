using System.Text.Json.Serialization;

namespace Sampan.Documents;

/// <summary>What a release of format 2 changes in the release before it.</summary>
/// <remarks>
/// No release has all values, and yet old releases can be deleted:
/// 1. Each release also repeats a few unchanged values. A sweep does that for all names, in their order.
/// 2. When a sweep ends, each value was either repeated or changed since the sweep began.
/// 3. Readers then begin with the first release of that sweep. So they need the releases of at most two sweeps.
/// </remarks>
internal sealed record ReleaseChanges
{
    private const int RepeatedLength = 1024;

    // JSON needs up to six bytes for a character, and a part must fit into a request.
    private const int PartLength = 128 << 10;

    /// <summary>The release that is changed. It differs from the base only if a change has several parts.</summary>
    public int Previous { get; init; }

    /// <summary>The oldest release that a reader needs.</summary>
    public int First { get; init; }

    /// <summary>The release that began the sweep.</summary>
    public int Sweep { get; init; }

    /// <summary>The name at which the sweep continues; null if the next release begins a new sweep.</summary>
    public string? Next { get; init; }

    /// <summary>The names that are removed.</summary>
    [JsonRequired]
    public List<string> Unset { get; init; } = [];

    /// <summary>The new, changed and repeated values.</summary>
    [MayContainNull]
    [JsonRequired]
    public Dictionary<string, string?> Set { get; init; } = new(StringComparer.Ordinal);

    /// <summary>Returns the releases that turn the main release into these values. Few changes need only one.</summary>
    public static List<ReleaseChanges> Between(
        DocumentState state, Release main, SortedDictionary<string, string?> values)
    {
        var part = new ReleaseChanges
        {
            Previous = state.Release,
            First = main.Changes?.First ?? (state.Release > 0 ? state.Release : state.Last + 1),
            Sweep = main.Changes is { Next: not null } running ? running.Sweep : state.Last + 1,
        };
        var (repeated, next) = Repeat(values, main.Changes?.Next);
        var (parts, length) = (new List<ReleaseChanges> { part }, 0);
        foreach (var name in main.Values.Keys.Except(values.Keys, StringComparer.Ordinal))
        {
            PartFor(name.Length).Unset.Add(name);
        }

        var before = main.Values.ToDictionary(StringComparer.Ordinal);
        foreach (var (name, value) in values.Where(one => !before.Contains(one)).Concat(repeated))
        {
            PartFor(name.Length + (value?.Length ?? 0)).Set[name] = value;
        }

        parts[^1] = parts[^1] with { Next = next, First = next is null ? part.Sweep : part.First };
        return parts;

        ReleaseChanges PartFor(int added)
        {
            if (length > 0 && length + added > PartLength)
            {
                parts.Add(part with { Previous = state.Last + parts.Count, Unset = [], Set = new(part.Set.Comparer) });
                length = 0;
            }

            length += added;
            return parts[^1];
        }
    }

    /// <summary>Changes the values of the previous release.</summary>
    public void ApplyTo(SortedDictionary<string, string?> values)
    {
        Unset.ForEach(name => values.Remove(name));
        foreach (var (name, value) in Set)
        {
            values[name] = value;
        }
    }

    private static (List<KeyValuePair<string, string?>> Repeated, string? Next) Repeat(
        SortedDictionary<string, string?> values, string? start)
    {
        var (repeated, length) = (new List<KeyValuePair<string, string?>>(), 0);
        foreach (var one in values.SkipWhile(one => values.Comparer.Compare(one.Key, start) < 0))
        {
            if (length >= RepeatedLength)
            {
                return (repeated, one.Key);
            }

            repeated.Add(one);
            length += one.Key.Length + (one.Value?.Length ?? 0);
        }

        return (repeated, null);
    }
}
