namespace Sampan.Load.Replicas;

/// <summary>A member of a measured cluster, which replicates a map of keys and values.</summary>
internal interface INode : IAsyncDisposable
{
    /// <summary>Whether this member leads.</summary>
    bool IsLeader { get; }

    /// <summary>The size of the values that callers write.</summary>
    int ValueBytes => 100;

    /// <summary>Replicates a pair: 8 bytes of a key and the value.</summary>
    ValueTask WriteAsync(ReadOnlyMemory<byte> pair);

    /// <summary>Reads the value of a key of 8 bytes, after all completed writes.</summary>
    ValueTask ReadAsync(ReadOnlyMemory<byte> key);
}
