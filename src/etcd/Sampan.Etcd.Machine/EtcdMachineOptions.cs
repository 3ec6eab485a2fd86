namespace Sampan.Etcd.Machine;

/// <summary>The identity and the limits of a store's state machine.</summary>
internal sealed record EtcdMachineOptions
{
    /// <summary>The ID of the cluster, for the header of every response.</summary>
    public required ulong ClusterId { get; init; }

    /// <summary>The ID of the store, for the header of every response.</summary>
    public required ulong MemberId { get; init; }

    /// <summary>
    /// The maximum number of keys that the apply worker reads for a query. For more keys, the caller reads from a view.
    /// </summary>
    public int PageKeysMax { get; init; } = 256;

    /// <summary>
    /// The maximum number of keys that the compares and ranges of a read-only transaction may read. The command of a
    /// transaction that changes data contains its own limit.
    /// </summary>
    public long TxnKeysMax { get; init; } = 1_000_000;

    /// <summary>The number of old versions that a compaction checks after each batch of commands.</summary>
    public int CompactionStepVersions { get; init; } = 512;

    /// <summary>Throws <see cref="ArgumentException"/> for a setting that is out of its bounds.</summary>
    public void Validate()
    {
        Require(PageKeysMax >= 1, nameof(PageKeysMax), PageKeysMax, "at least 1");
        Require(TxnKeysMax >= 1, nameof(TxnKeysMax), TxnKeysMax, "at least 1");
        Require(CompactionStepVersions >= 2, nameof(CompactionStepVersions), CompactionStepVersions, "at least 2");
    }

    private static void Require(bool condition, string setting, long value, string allowed)
    {
        if (!condition)
        {
            throw new ArgumentException($"{setting} is {value}; it must be {allowed}.", setting);
        }
    }
}
