namespace Sampan.Persistence;

/// <summary>The keys from one (inclusive) to another one (exclusive).</summary>
internal readonly record struct KeySpan(string From, string To)
{
    /// <summary>Whether it has only the key <see cref="From"/>.</summary>
    public bool IsOneKey =>
        To.Length == From.Length + 1 && To[^1] == '\0' && To.StartsWith(From, StringComparison.Ordinal);

    /// <summary>Returns one key.</summary>
    public static KeySpan Of(string key) => new(key, $"{key}\0");

    /// <summary>
    /// Returns the keys that begin with a text. No text has the byte 0xFF, which this surrogate means.
    /// </summary>
    public static KeySpan Prefix(string prefix) =>
        new(prefix, prefix.EndsWith('/') ? Records.SagaKeys.EndOf(prefix) : $"{prefix}\udcff");

    /// <summary>Returns its keys after one; all if that is null.</summary>
    public KeySpan After(string? key) => key is null ? this : this with { From = $"{key}\0" };

    /// <summary>Whether both have a key in common. One of them must consist of ASCII characters.</summary>
    public bool Overlaps(KeySpan other) =>
        string.CompareOrdinal(From, other.To) < 0 && string.CompareOrdinal(other.From, To) < 0;
}
