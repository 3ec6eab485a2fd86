namespace Sampan.Etcd.Machine.Keys;

/// <summary>A transaction in the bytes of a command, without a copy.</summary>
internal readonly ref struct BoundedTxn
{
    internal BoundedTxn(long keysMax, ReadOnlySpan<byte> message)
    {
        KeysMax = keysMax;
        Message = message;
    }

    /// <summary>The maximum number of keys that its compares and ranges may read.</summary>
    public long KeysMax { get; }

    /// <summary>The <c>TxnRequest</c>.</summary>
    public ReadOnlySpan<byte> Message { get; }
}
