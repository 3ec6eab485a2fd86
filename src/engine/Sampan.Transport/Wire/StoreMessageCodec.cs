using System.Diagnostics.CodeAnalysis;
using System.Text;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Transport.Wire;

/// <summary>
/// The encoding of a <see cref="StoreMessage"/>. docs/internals/wire-format.md describes every field.
/// </summary>
internal static class StoreMessageCodec
{
    /// <summary>Writes a message.</summary>
    public static void Write(ByteWriter writer, StoreMessage message)
    {
        writer.Byte((byte)message.Kind);
        switch (message)
        {
            case { Raft: { } raft }:
                RaftMessageCodec.Write(writer, raft);
                break;
            case { Forward: { } forward }:
                WriteForward(writer, forward);
                break;
            case { Snapshot: { } snapshot }:
                WriteSnapshot(writer, snapshot);
                break;
            case { Introduction: { } handshake }:
                HandshakeCodec.Write(writer, handshake);
                CommandNamesCodec.Write(writer, handshake.Commands);
                break;
            case { Heartbeat: { } heartbeat }:
                writer.Byte(0);
                writer.Byte(1);
                writer.Int64(heartbeat.Stamp.Ticks);
                writer.Int64(heartbeat.Echo.Ticks);
                writer.UInt64(heartbeat.StoppedLeaders);
                break;
            default:
                throw new ArgumentException($"a message of kind {message.Kind} has no content", nameof(message));
        }
    }

    /// <summary>Writes what precedes the entries of an append.</summary>
    public static void WriteHead(ByteWriter writer, StoreMessage message)
    {
        Invariant.Holds(message.Raft is not null);
        writer.Byte((byte)message.Kind);
        RaftMessageCodec.WriteHead(writer, message.Raft);
    }

    /// <summary>
    /// Reads a message, which must use all of <paramref name="bytes"/>. Its data is copied to <paramref name="kept"/>;
    /// if this is null, the message keeps slices of the bytes. Returns false for everything that <see cref="Write"/>
    /// would not write.
    /// </summary>
    public static bool TryRead(
        ReadOnlyMemory<byte> bytes, ByteChunks? kept, [NotNullWhen(true)] out StoreMessage? message)
    {
        message = null;
        var reader = new ByteReader(bytes, kept);
        var kind = (StoreMessageKind)reader.Byte();
        switch (kind)
        {
            case StoreMessageKind.Raft when RaftMessageCodec.TryRead(ref reader, out var raft):
                message = StoreMessage.Of(raft);
                break;
            case StoreMessageKind.Forward or StoreMessageKind.ForwardAnswer:
            case StoreMessageKind.Control or StoreMessageKind.ControlAnswer:
            case StoreMessageKind.Query or StoreMessageKind.QueryAnswer:
            case StoreMessageKind.ForwardRun or StoreMessageKind.RunRefusal:
                message = StoreMessage.Of(ReadForward(ref reader, kind));
                break;
            case StoreMessageKind.Snapshot when TryReadSnapshot(ref reader, out var snapshot):
                message = StoreMessage.Of(snapshot);
                break;
            case StoreMessageKind.Introduction:
                var facts = HandshakeCodec.Read(ref reader);
                message = StoreMessage.Of(facts with { Commands = CommandNamesCodec.Read(ref reader) });
                break;
            case StoreMessageKind.Heartbeat:
                message = StoreMessage.Of(ReadHeartbeat(ref reader));
                break;
            default:
                return false;
        }

        return reader.IsComplete;
    }

    private static StoreHeartbeat ReadHeartbeat(ref ByteReader reader)
    {
        if (reader.Byte() != 0 || reader.Byte() != 1)
        {
            reader.Fail();
        }

        return new StoreHeartbeat
        {
            Stamp = new Instant(reader.Natural()),
            Echo = new Instant(reader.Natural()),
            StoppedLeaders = reader.UInt64(),
        };
    }

    private static void WriteForward(ByteWriter writer, ForwardedProposal forward)
    {
        writer.UInt64(forward.Group.Value);
        writer.UInt64(forward.Replica.Value);
        writer.UInt64(forward.Origin.Store.Value);
        writer.UInt64(forward.Origin.Boot.Value);
        writer.UInt64(forward.Origin.Sequence);
        if (forward.Result is { } result)
        {
            ControlCodec.Write(writer, result);
        }
        else if (forward.Control is { } request)
        {
            ControlCodec.Write(writer, request);
        }
        else if (forward.RefusedCommand is { } position)
        {
            writer.Byte((byte)forward.Refused);
            writer.Int32(position);
        }
        else if (forward.Run is { } run)
        {
            writer.UInt64(forward.Term);
            writer.Int32(run.Length);
            foreach (var command in run)
            {
                writer.Bytes(command.Span);
            }
        }
        else if (forward.IsAnswer)
        {
            writer.LogId(forward.Accepted);
            writer.Byte((byte)forward.Refused);
        }
        else
        {
            writer.UInt64(forward.Term);
            writer.Bytes(forward.Command.Span);
        }
    }

    private static ForwardedProposal ReadForward(ref ByteReader reader, StoreMessageKind kind)
    {
        var isAnswer = kind == StoreMessageKind.ForwardAnswer;
        var isProposal = kind == StoreMessageKind.Forward;
        var isBlame = kind == StoreMessageKind.RunRefusal;
        var isRun = kind == StoreMessageKind.ForwardRun;
        var forward = new ForwardedProposal
        {
            Group = new GroupId(reader.UInt64()),
            Replica = new ReplicaId(reader.UInt64()),
            Origin = new Origin(new StoreId(reader.UInt64()), new BootId(reader.UInt64()), reader.UInt64()),
            IsAnswer = PriorityClasses.IsAnswer(kind),
            Accepted = isAnswer ? reader.LogId() : default,
            Refused = isAnswer || isBlame ? (RaftErrorCode)reader.Byte((byte)RaftErrorCode.NotLeader) : default,
            RefusedCommand = isBlame ? reader.Count(CommandRun.CommandsMax - 1) : null,
            Term = isProposal || isRun ? reader.UInt64() : 0,
            Command = isProposal ? reader.Data() : default,
            Run = isRun ? ReadRun(ref reader) : null,
            Control = kind == StoreMessageKind.Control ? ControlCodec.Read(ref reader)
                : kind == StoreMessageKind.Query ? new ControlRequest { Query = reader.Data() }
                : null,
            Result = kind == StoreMessageKind.ControlAnswer ? ControlCodec.ReadResult(ref reader)
                : kind == StoreMessageKind.QueryAnswer ? ControlCodec.ReadAnswer(ref reader)
                : null,
        };
        if (kind == StoreMessageKind.Control && forward.Control is null)
        {
            reader.Fail();
        }

        return forward;
    }

    private static ReadOnlyMemory<byte>[] ReadRun(ref ByteReader reader)
    {
        var commands = new ReadOnlyMemory<byte>[reader.Count(CommandRun.CommandsMax)];
        if (commands.Length == 0)
        {
            reader.Fail();
        }

        for (var i = 0; i < commands.Length; i++)
        {
            commands[i] = reader.Data();
        }

        return commands;
    }

    private static void WriteSnapshot(ByteWriter writer, SnapshotFrame frame)
    {
        writer.Byte((byte)frame.Kind);
        writer.UInt64(frame.Group.Value);
        writer.UInt64(frame.Transfer);
        switch (frame.Kind)
        {
            case SnapshotFrameKind.Offer when frame.Message is not null:
                RaftMessageCodec.Write(writer, frame.Message);
                writer.Bytes(frame.Manifest.Span);
                break;
            case SnapshotFrameKind.Credit:
                writer.UInt32((uint)frame.CreditBytes);
                break;
            case SnapshotFrameKind.Chunk:
                writer.UInt32((uint)frame.File);
                writer.Int64(frame.OffsetBytes);
                writer.Bytes(frame.Bytes.Span);
                break;
            case SnapshotFrameKind.Request:
                writer.Int64(frame.Range.OffsetBytes);
                writer.Int64(frame.Range.LengthBytes);
                writer.Bytes(Encoding.UTF8.GetBytes(frame.Range.File));
                break;
            case SnapshotFrameKind.Abort:
                writer.Bytes(Encoding.UTF8.GetBytes(frame.Reason));
                break;
            case SnapshotFrameKind.Done:
                break;
            default:
                throw new ArgumentException($"a frame of kind {frame.Kind} lacks its message", nameof(frame));
        }
    }

    private static bool TryReadSnapshot(ref ByteReader reader, [NotNullWhen(true)] out SnapshotFrame? frame)
    {
        var kind = (SnapshotFrameKind)reader.Byte();
        var group = new GroupId(reader.UInt64());
        var transfer = reader.UInt64();
        frame = kind switch
        {
            SnapshotFrameKind.Offer when RaftMessageCodec.TryRead(ref reader, out var message) => new SnapshotFrame
            {
                Kind = kind,
                Group = group,
                Transfer = transfer,
                Message = message,
                Manifest = reader.Data(),
            },
            SnapshotFrameKind.Credit => new SnapshotFrame
            {
                Kind = kind,
                Group = group,
                Transfer = transfer,
                CreditBytes = ReadCount(ref reader),
            },
            SnapshotFrameKind.Chunk => new SnapshotFrame
            {
                Kind = kind,
                Group = group,
                Transfer = transfer,
                File = ReadCount(ref reader),
                OffsetBytes = reader.Natural(),
                Bytes = reader.Data(),
            },
            SnapshotFrameKind.Request => new SnapshotFrame
            {
                Kind = kind,
                Group = group,
                Transfer = transfer,
                Range = ReadRange(ref reader),
            },
            SnapshotFrameKind.Abort => new SnapshotFrame
            {
                Kind = kind,
                Group = group,
                Transfer = transfer,
                Reason = WireText.Read(reader.Bytes().Span),
            },
            SnapshotFrameKind.Done => new SnapshotFrame { Kind = kind, Group = group, Transfer = transfer },
            _ => null,
        };
        return frame is not null && !reader.IsDamaged;
    }

    private static AttachedRange ReadRange(ref ByteReader reader)
    {
        var (offsetBytes, lengthBytes) = (reader.Natural(), reader.Natural());
        return new AttachedRange(WireText.Read(reader.Bytes().Span), offsetBytes, lengthBytes);
    }

    private static int ReadCount(ref ByteReader reader)
    {
        var value = reader.UInt32();
        if (value > int.MaxValue)
        {
            reader.Fail();
            return 0;
        }

        return (int)value;
    }
}
