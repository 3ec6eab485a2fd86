namespace Sampan.Server.Gateways.Consul.KeyValues;

/// <summary>The request to write a key.</summary>
internal sealed class KeyValueChange
{
    /// <summary>The key.</summary>
    public required string Key { get; init; }

    /// <summary>The new value.</summary>
    public required ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>The new flags.</summary>
    public required ulong Flags { get; init; }

    /// <summary>The revision that the key must have; 0: it must not exist; null: any.</summary>
    public ulong? Revision { get; init; }

    /// <summary>The session that acquires the key.</summary>
    public string? Acquire { get; init; }

    /// <summary>The session that releases the key.</summary>
    public string? Release { get; init; }
}
