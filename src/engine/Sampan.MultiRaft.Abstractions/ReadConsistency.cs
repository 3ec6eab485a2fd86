namespace Sampan.MultiRaft.Abstractions;

/// <summary>The consistency of a read.</summary>
public enum ReadConsistency : byte
{
    /// <summary>The read returns the state at one point in time between the request and the answer.</summary>
    Linearizable = 0,

    /// <summary>
    /// The read returns the local state, which may be old. It needs neither a leader nor a quorum. The state is never
    /// older than before the store's restart: until everything is applied again that was known to be committed then,
    /// the read waits. If the store takes no part in the group or has no usable state of it, the read fails with
    /// <see cref="RaftErrorCode.Unavailable"/> (I-70).
    /// </summary>
    Local = 1,

    /// <summary>
    /// Like <see cref="Linearizable"/>, but all pages of a scan of the key-value store, or all keys of one get, show
    /// the same point in time. For any other read, the two are equal.
    /// </summary>
    Snapshot = 2,
}
