namespace Sampan.Lives.Tests.Watches;

/// <summary>The values that one writer has given to keys, in their order. Null stands for an absent key.</summary>
internal sealed class KeyHistory
{
    private readonly Dictionary<string, List<string?>> _values = new(StringComparer.Ordinal);

    /// <summary>Notes a value before it is written.</summary>
    public void Add(string key, string? value) => Of(key).Add(value);

    public List<string?> Of(string key) => _values.GetValueOrDefault(key) ?? (_values[key] = [null]);
}
