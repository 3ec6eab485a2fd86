using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Unicode;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Transport.Wire;

/// <summary>The encoding of <see cref="ControlRequest"/> and <see cref="ControlResult"/>.</summary>
internal static class ControlCodec
{
    private const byte Transfer = 0;
    private const byte Change = 1;
    private const int StepBytesMin = 1 + 8 + 8 + 16 + 4 + 4;

    /// <summary>Writes a request.</summary>
    public static void Write(ByteWriter writer, ControlRequest request)
    {
        if (request.Query is { } query)
        {
            writer.Bytes(query.Span);
            return;
        }

        if (request.Change is not { } change)
        {
            writer.Byte(Transfer);
            writer.UInt64(request.Target.Value);
            return;
        }

        writer.Byte(Change);
        writer.Byte((byte)change.Transition);
        writer.Byte((byte)change.Steps.Count);
        foreach (var (kind, member) in change.Steps)
        {
            writer.Byte((byte)kind);
            writer.UInt64(member.Replica.Value);
            writer.UInt64(member.Store.Value);
            writer.Incarnation(member.Incarnation);
            writer.UInt32((uint)member.Priority);
            writer.Bytes(Encoding.UTF8.GetBytes(member.Address ?? string.Empty));
        }
    }

    /// <summary>Reads a change or a transfer; null if it is invalid.</summary>
    public static ControlRequest? Read(ref ByteReader reader)
    {
        if (reader.Byte(highest: Change) == Transfer)
        {
            return new ControlRequest { Target = new ReplicaId(reader.UInt64()) };
        }

        var transition = (MembershipTransition)reader.Byte((byte)MembershipTransition.JointExplicit);
        var count = reader.Byte(highest: ControlRequest.StepsMax);
        if (reader.IsDamaged || reader.Left < count * StepBytesMin)
        {
            return null;
        }

        var steps = new MemberChange[count];
        for (var i = 0; i < count; i++)
        {
            if (!TryReadStep(ref reader, out steps[i]))
            {
                return null;
            }
        }

        return new ControlRequest { Change = new MembershipChange(steps, transition) };
    }

    /// <summary>Writes a result.</summary>
    public static void Write(ByteWriter writer, ControlResult result)
    {
        if (result.Answer is { } answer)
        {
            writer.LogId(answer.Applied);
            writer.Bytes(answer.Answer.Span);
            return;
        }

        writer.Byte(result.IsDone ? (byte)1 : (byte)0);
        writer.Byte((byte)result.Code);
        writer.Byte((byte)result.Outcome);
        writer.Bytes(Encoding.UTF8.GetBytes(result.Reason));
    }

    /// <summary>Reads the answer to a query.</summary>
    public static ControlResult ReadAnswer(ref ByteReader reader) =>
        ControlResult.Done with { Answer = new ReadResult(reader.LogId(), reader.Data(), View: null) };

    /// <summary>Reads another result.</summary>
    public static ControlResult ReadResult(ref ByteReader reader) => new(
        reader.Byte(highest: 1) == 1,
        (RaftErrorCode)reader.Byte((byte)RaftErrorCode.UnknownCommand),
        (RequestOutcome)reader.Byte((byte)RequestOutcome.Unknown),
        WireText.Read(reader.Bytes().Span));

    private static bool TryReadStep(ref ByteReader reader, out MemberChange step)
    {
        var kind = (MemberChangeKind)reader.Byte((byte)MemberChangeKind.Promote);
        var member = new Member(
            new ReplicaId(reader.UInt64()),
            new StoreId(reader.UInt64()),
            reader.Incarnation(),
            (int)reader.UInt32());
        var address = reader.Bytes().Span;
        step = new MemberChange(kind, member);
        if (!TryReadAddress(address, out var text))
        {
            return false;
        }

        step = new MemberChange(kind, member with { Address = text });
        return !reader.IsDamaged;
    }

    private static bool TryReadAddress(ReadOnlySpan<byte> bytes, [MaybeNull] out string text)
    {
        text = bytes.IsEmpty ? null : Encoding.UTF8.GetString(bytes);
        return text is null || (Utf8.IsValid(bytes) && StoreAddress.TryParse(text, out _));
    }
}
