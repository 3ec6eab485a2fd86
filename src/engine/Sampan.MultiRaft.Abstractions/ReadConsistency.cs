namespace Sampan.MultiRaft.Abstractions;

/// <summary>The consistency of a read.</summary>
public enum ReadConsistency : byte
{
    /// <summary>
    /// The read returns the state at one point in time between the request and the answer. In the key-value store, this
    /// also holds for a whole scan, a count, and a get of several keys.
    /// </summary>
    Linearizable = 0,

    /// <summary>
    /// The read returns the local state, which may be old. It needs neither a leader nor a quorum. The state is never
    /// older than before the store's restart: until everything is applied again that was known to be committed then,
    /// the read waits. If the store takes no part in the group or has no usable state of it, the read fails with
    /// <see cref="RaftErrorCode.Unavailable"/> (I-70).
    /// </summary>
    Local = 1,

    /// <summary>
    /// Like <see cref="Linearizable"/>, but a scan of the key-value store takes its snapshot at once, without trying
    /// whether one page suffices. For any other read, the two are equal.
    /// </summary>
    Snapshot = 2,

    /// <summary>
    /// A scan, a count or a get of several keys of the key-value store includes all earlier writes, but can include a
    /// part of a concurrent write. It needs no snapshot, so it can take any time. For any other read, this equals
    /// <see cref="Linearizable"/>.
    /// </summary>
    PageByPage = 3,
}
