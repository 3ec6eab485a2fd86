namespace Sampan.Queue.Machine;

/// <summary>Why a producer's batch is refused before it is proposed.</summary>
internal enum BatchProblem
{
    /// <summary>The batch is valid.</summary>
    None,

    /// <summary>The batch is incomplete, or its CRC is wrong.</summary>
    Corrupt,

    /// <summary>The batch has a format other than 2, the format of Kafka 0.11 and later.</summary>
    OldFormat,

    /// <summary>The batch is larger than the limit.</summary>
    TooLarge,

    /// <summary>The numbers in the header contradict the messages, or a second batch follows.</summary>
    InvalidRecords,

    /// <summary>The compression is none of gzip, Snappy, LZ4 and Zstandard.</summary>
    UnknownCompression,

    /// <summary>The batch is part of a transaction, or a control batch.</summary>
    Transactional,
}
