using System.Security.Cryptography;
using System.Text.Json.Serialization.Metadata;
using Sampan.Json;

namespace Sampan.Machine;

/// <summary>The result of saving a state as JSON and loading it again. Any thread.</summary>
internal sealed class StateCheck(ulong index, byte[] json, JsonTypeInfo type, string? problem)
{
    private readonly Lazy<byte[]> _hash = new(() => SHA256.HashData(json));

    /// <summary>The index of the last command that had run on the state.</summary>
    public ulong Index { get; } = index;

    /// <summary>The JSON; empty if the state cannot be saved, or cannot be loaded again.</summary>
    public ReadOnlyMemory<byte> Json => json;

    /// <summary>The SHA-256 hash of the JSON.</summary>
    public ReadOnlyMemory<byte> Hash => _hash.Value;

    /// <summary>What JSON cannot restore, and what to do; null if the loaded state equals the original.</summary>
    public string? Problem { get; } = problem;

    /// <summary>The results of <see cref="FindDifference"/>, by the hash of the other JSON. One job uses it.</summary>
    public Dictionary<string, string?> Differences { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns the first path at which the JSON of another replica differs; null if there is none.</summary>
    public string? FindDifference(ReadOnlyMemory<byte> other) => StoredJson.FindDifference(json, other, type);
}
