namespace Sampan.Operations.Documents;

/// <summary>What a document has under one name. Unlike a missing value, a null value overrides.</summary>
/// <param name="IsSet">Whether the document has the name.</param>
/// <param name="Text">The value.</param>
internal readonly record struct DocumentValue(bool IsSet, string? Text)
{
    /// <summary>Looks a name up.</summary>
    public static DocumentValue Find(IReadOnlyDictionary<string, string?> values, string name) =>
        new(values.TryGetValue(name, out var text), text);
}
