namespace Sampan.Operations.Documents;

/// <summary>A value that differs between two versions of a document.</summary>
internal sealed record ValueChange(string Name, DocumentValue Before, DocumentValue After)
{
    /// <summary>Returns the differences, by name.</summary>
    public static List<ValueChange> Between(
        IReadOnlyDictionary<string, string?> before, IReadOnlyDictionary<string, string?> after) =>
    [
        .. new SortedSet<string>(after.Keys.Concat(before.Keys), StringComparer.OrdinalIgnoreCase)
            .Select(name => new ValueChange(name, DocumentValue.Find(before, name), DocumentValue.Find(after, name)))
            .Where(change => change.Before != change.After),
    ];
}
