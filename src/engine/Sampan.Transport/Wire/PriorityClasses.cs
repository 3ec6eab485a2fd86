using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Transport.Streams;

namespace Sampan.Transport.Wire;

/// <summary>
/// The priority classes of a stream. Each one keeps its order, and lower ones are sent before higher ones.
/// </summary>
internal static class PriorityClasses
{
    /// <summary>Votes, heartbeats and responses. They are small and must not wait for data.</summary>
    public const byte Control = 0;

    /// <summary>Appends, and proposals that are forwarded to a leader.</summary>
    public const byte Data = 1;

    /// <summary>Parts of snapshots.</summary>
    public const byte Snapshot = 2;

    /// <summary>The number of priority classes.</summary>
    public const int Count = 3;

    /// <summary>Returns the kind of a message in the stream's queue.</summary>
    public static Traffic TrafficOf(StoreMessage message) => message.Kind switch
    {
        StoreMessageKind.Snapshot => Traffic.Snapshot,
        // In one order with proposals, because the leader accepts only rising sequence numbers.
        StoreMessageKind.Forward or StoreMessageKind.ForwardRun or StoreMessageKind.Control
            or StoreMessageKind.Query => Traffic.Forward,
        var kind when IsAnswer(kind) => Traffic.Answer,
        StoreMessageKind.Raft when message.Raft?.Kind == MessageKind.Append => Traffic.Append,
        _ => Traffic.Control,
    };

    /// <summary>Whether messages of a kind answer a forwarded request.</summary>
    public static bool IsAnswer(StoreMessageKind kind) => kind is StoreMessageKind.ForwardAnswer
        or StoreMessageKind.RunRefusal or StoreMessageKind.ControlAnswer or StoreMessageKind.QueryAnswer;

    /// <summary>Returns the priority class of a kind of message.</summary>
    public static byte Of(Traffic traffic) => traffic switch
    {
        Traffic.Append or Traffic.Forward => Data,
        Traffic.Snapshot => Snapshot,
        _ => Control,
    };
}
