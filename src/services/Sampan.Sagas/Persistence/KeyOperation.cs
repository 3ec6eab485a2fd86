using System.Text;

namespace Sampan.Persistence;

/// <summary>One operation of an atomic write.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The new value; null to delete or to check the key.</param>
/// <param name="IsCheck">Whether the key stays as it is.</param>
internal readonly record struct KeyOperation(string Key, byte[]? Value, bool IsCheck)
{
    /// <summary>The revision that the key must have, or 0 if it must be absent; null for no condition.</summary>
    public ulong? Revision { get; init; }

    /// <summary>After which time the key expires; null if never.</summary>
    public TimeSpan? Life { get; init; }

    /// <summary>Sets the value of a key.</summary>
    public static KeyOperation Put(string key, byte[] value) => new(key, value, IsCheck: false);

    /// <summary>Sets the value of a key.</summary>
    public static KeyOperation Put(string key, string value) => Put(key, Encoding.UTF8.GetBytes(value));

    /// <summary>Deletes a key.</summary>
    public static KeyOperation Delete(string key) => new(key, Value: null, IsCheck: false);

    /// <summary>Requires the revision of a key.</summary>
    public static KeyOperation Check(string key, ulong revision) =>
        new(key, Value: null, IsCheck: true) { Revision = revision };
}
