namespace Sampan.Raft;

/// <summary>Result of a request for a read index.</summary>
internal enum ReadStatus : byte
{
    /// <summary>Accepted. The result is reported as a <see cref="Events.ReadState"/> with the ticket.</summary>
    Accepted = 0,

    /// <summary>No leader is known.</summary>
    NoLeader = 1,

    /// <summary>The limit of waiting reads is reached.</summary>
    Busy = 2,

    /// <summary>This replica has no usable state to read (it waits for a snapshot).</summary>
    Unavailable = 3,
}
