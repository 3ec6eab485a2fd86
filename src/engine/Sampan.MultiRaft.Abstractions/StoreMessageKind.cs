namespace Sampan.MultiRaft.Abstractions;

/// <summary>The kind of content of a <see cref="StoreMessage"/>. The values are part of the wire format.</summary>
public enum StoreMessageKind : byte
{
    /// <summary>A message between two replicas.</summary>
    Raft = 1,

    /// <summary>A proposal that the receiving store forwards to the leader.</summary>
    Forward = 2,

    /// <summary>The leader's answer to a forwarded proposal.</summary>
    ForwardAnswer = 3,

    /// <summary>A step of a snapshot transfer.</summary>
    Snapshot = 4,

    /// <summary>
    /// Updated handshake facts: the sender recorded the receiver's incarnation, or one of its replicas was activated.
    /// </summary>
    Introduction = 5,

    /// <summary>A membership change or leadership transfer that the receiving store forwards to the leader.</summary>
    Control = 6,

    /// <summary>The leader's answer to a forwarded membership change or leadership transfer.</summary>
    ControlAnswer = 7,

    /// <summary>A heartbeat between stores. Only stores with version 6 of the protocol read it.</summary>
    Heartbeat = 8,

    /// <summary>
    /// A query that the receiving store forwards to the leader. Only stores with version 7 of the protocol read it.
    /// </summary>
    Query = 9,

    /// <summary>The leader's answer to a forwarded query. A failure is a <see cref="ControlAnswer"/>.</summary>
    QueryAnswer = 10,

    /// <summary>
    /// Proposals that the leader appends together or not at all. Only stores with version 10 of the protocol read it.
    /// </summary>
    ForwardRun = 11,

    /// <summary>
    /// The leader's answer that one command has prevented a run. Other answers are a <see cref="ForwardAnswer"/>.
    /// </summary>
    RunRefusal = 12,
}
