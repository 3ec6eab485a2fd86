namespace Sampan.Messaging;

/// <summary>
/// The memory of the open messages of a partition. It has three budgets, so that keys that fail or catch up take
/// nothing from the other keys. The lock of its <see cref="PartitionWork"/> guards it.
/// </summary>
internal sealed class PartitionMemory
{
    /// <summary>The limit of <see cref="Read"/>, and that of <see cref="Reread"/>.</summary>
    public const int BytesMax = 8 << 20;

    /// <summary>The limit of <see cref="Held"/>.</summary>
    public const int HeldBytesMax = 16 << 20;

    /// <summary>So many keys can be held, however large their messages are.</summary>
    public const int HeldKeysMin = 16;

    /// <summary>The messages that the consumer has read.</summary>
    public Budget Read { get; } = new(BytesMax);

    /// <summary>The messages that were dropped during a hold, and have been read again.</summary>
    public Budget Reread { get; } = new(BytesMax);

    /// <summary>The failed message of each held key.</summary>
    public Budget Held { get; } = new(HeldBytesMax);

    /// <summary>Whether no further key may fail, so that no further message may be read.</summary>
    public bool HoldsTooMany => Held.IsFull && Held.Count > HeldKeysMin;

    /// <summary>Counts messages and their bytes.</summary>
    internal sealed class Budget(long bytesMax)
    {
        public int Count { get; private set; }

        public long Bytes { get; private set; }

        public bool IsFull => Bytes >= bytesMax;

        /// <summary>Reading continues only when half is free, so that it does not stop again at once.</summary>
        public bool HasRoom => Bytes <= bytesMax / 2;

        public void Add(long bytes)
        {
            Count++;
            Bytes += bytes;
        }

        public void Remove(long bytes)
        {
            Count--;
            Bytes -= bytes;
        }
    }
}
