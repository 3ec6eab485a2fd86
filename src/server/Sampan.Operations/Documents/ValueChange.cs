using Sampan.Secrets;

namespace Sampan.Operations.Documents;

/// <summary>A value that differs between two versions of a document. It is null in the one that lacks it.</summary>
internal sealed record ValueChange(string Name, string? Before, string? After)
{
    /// <summary>Returns the differences, by name.</summary>
    public static List<ValueChange> Between(
        IReadOnlyDictionary<string, string?> before, IReadOnlyDictionary<string, string?> after) =>
    [
        .. new SortedSet<string>(after.Keys.Concat(before.Keys), StringComparer.OrdinalIgnoreCase)
            .Select(name => new ValueChange(name, Find(before, name), Find(after, name)))
            .Where(change => !string.Equals(change.Before, change.After, StringComparison.Ordinal)),
    ];

    /// <summary>Returns a value as people may see it.</summary>
    public static string? Hide(string? value) => SecretValue.IsSecret(value) ? SecretValue.Hidden : value;

    /// <summary>Returns the change as people may see it.</summary>
    public ValueChange HideSecrets() => new(Name, Hide(Before), Hide(After));

    /// <summary>Makes the same change to other values.</summary>
    public void ApplyTo(IDictionary<string, string?> values)
    {
        if (After is null)
        {
            values.Remove(Name);
        }
        else
        {
            values[Name] = After;
        }
    }

    private static string? Find(IReadOnlyDictionary<string, string?> values, string name) =>
        values.TryGetValue(name, out var value) ? value ?? string.Empty : null;
}
