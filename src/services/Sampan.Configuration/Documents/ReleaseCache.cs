namespace Sampan.Documents;

/// <summary>The release that was read last, so that only later changes must be read. Any thread.</summary>
internal sealed class ReleaseCache
{
    // It is replaced as a whole, and its values never change.
    private Entry? _last;

    /// <summary>Returns the values of a key, or null. After a restore, its number can mean another release.</summary>
    public SortedDictionary<string, string?>? Find(EtcdKeyValue key) =>
        _last is { } last && key.IsSameAs(last.Key) ? last.Values : null;

    /// <summary>Keeps values, which the caller must not change afterward.</summary>
    public void Keep(EtcdKeyValue key, SortedDictionary<string, string?> values) => _last = new(key, values);

    private sealed record Entry(EtcdKeyValue Key, SortedDictionary<string, string?> Values);
}
