using Sampan.Base;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.GroupAccess;

/// <summary>The answer to <see cref="Question.Request"/>.</summary>
internal sealed class ForwardedAnswer
{
    /// <summary>The result of each command, or the answer to the query.</summary>
    public ReadOnlyMemory<byte>[] Results { get; init; } = [];

    /// <summary>The last entry that was applied before a query.</summary>
    public LogId Applied { get; init; }

    /// <summary>Why the request has failed; null if it has succeeded.</summary>
    public RaftException? Failure { get; init; }

    /// <inheritdoc cref="CommandRun.Refusals"/>
    public RaftException?[] Refusals { get; init; } = [];

    /// <summary>Creates the answer for a failure.</summary>
    public static ForwardedAnswer Of(RaftErrorCode code, RequestOutcome outcome, string reason) =>
        new() { Failure = new RaftException(code, outcome, reason) };

    /// <summary>Decodes the answer of a store.</summary>
    public static ForwardedAnswer Decode(ulong store, ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            var reason = $"store {store} runs an earlier release, which takes no requests of other stores";
            return Of(RaftErrorCode.Unavailable, RequestOutcome.NotApplied, reason);
        }

        var reader = new ByteReader(bytes);
        var answer = new ForwardedAnswer
        {
            Failure = ReadFailure(ref reader),
            Applied = new LogId(reader.UInt64(), reader.UInt64()),
            Results = reader.List(),
            Refusals = new RaftException?[reader.ShortCount()],
        };
        for (var i = 0; i < answer.Refusals.Length; i++)
        {
            answer.Refusals[i] = ReadFailure(ref reader);
        }

        return reader.IsDamaged
            ? Of(RaftErrorCode.ReadFailed, RequestOutcome.Unknown, $"the answer of store {store} cannot be read")
            : answer;
    }

    /// <summary>Encodes it.</summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter();
        Write(writer, Failure);
        writer.UInt64(Applied.Term, Applied.Index);
        writer.List(Results);
        writer.ShortCount(Refusals.Length);
        foreach (var refusal in Refusals)
        {
            Write(writer, refusal);
        }

        return writer.Finish();
    }

    private static void Write(ByteWriter writer, RaftException? failure)
    {
        writer.Flag(failure is not null);
        if (failure is not null)
        {
            writer.Byte((byte)failure.Code);
            writer.Byte((byte)failure.Outcome);
            writer.Text(failure.Message);
            writer.Flag(failure.IsFinal);
        }
    }

    private static RaftException? ReadFailure(ref ByteReader reader) => reader.Flag()
        ? new((RaftErrorCode)reader.Byte(), (RequestOutcome)reader.Byte(), reader.Text()) { IsFinal = reader.Flag() }
        : null;
}
