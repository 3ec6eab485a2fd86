using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>A message between two stores. Only the property that belongs to its kind is set.</summary>
public sealed class StoreMessage
{
    private StoreMessage(StoreMessageKind kind, GroupId group)
    {
        Kind = kind;
        Group = group;
    }

    /// <summary>The kind of the content.</summary>
    public StoreMessageKind Kind { get; }

    /// <summary>The group that the message concerns.</summary>
    public GroupId Group { get; }

    /// <summary>A message between replicas.</summary>
    public Message? Raft { get; private init; }

    /// <summary>A forwarded proposal or control request, or the answer to one.</summary>
    public ForwardedProposal? Forward { get; private init; }

    /// <summary>A step of a snapshot transfer.</summary>
    public SnapshotFrame? Snapshot { get; private init; }

    /// <summary>Updated handshake facts of the sending store.</summary>
    public Handshake? Introduction { get; private init; }

    /// <summary>A heartbeat between stores.</summary>
    public StoreHeartbeat? Heartbeat { get; private init; }

    /// <summary>Creates a message that contains a message between replicas.</summary>
    public static StoreMessage Of(Message message) => new(StoreMessageKind.Raft, message.Group) { Raft = message };

    /// <summary>Creates a message that contains a forwarded proposal or control request, or its answer.</summary>
    public static StoreMessage Of(ForwardedProposal proposal)
    {
        var kind = proposal switch
        {
            { Result.Answer: not null } => StoreMessageKind.QueryAnswer,
            { Result: not null } => StoreMessageKind.ControlAnswer,
            { RefusedCommand: not null } => StoreMessageKind.RunRefusal,
            { Run: not null } => StoreMessageKind.ForwardRun,
            { IsAnswer: true } => StoreMessageKind.ForwardAnswer,
            { Control.Query: not null } => StoreMessageKind.Query,
            { Control: not null } => StoreMessageKind.Control,
            _ => StoreMessageKind.Forward,
        };
        return new StoreMessage(kind, proposal.Group) { Forward = proposal };
    }

    /// <summary>Creates a message that contains a step of a snapshot transfer.</summary>
    public static StoreMessage Of(SnapshotFrame frame) =>
        new(StoreMessageKind.Snapshot, frame.Group) { Snapshot = frame };

    /// <summary>Creates a message that contains updated handshake facts.</summary>
    public static StoreMessage Of(Handshake handshake) =>
        new(StoreMessageKind.Introduction, default) { Introduction = handshake };

    /// <summary>Creates a message that contains a heartbeat between stores.</summary>
    public static StoreMessage Of(StoreHeartbeat heartbeat) =>
        new(StoreMessageKind.Heartbeat, default) { Heartbeat = heartbeat };
}
