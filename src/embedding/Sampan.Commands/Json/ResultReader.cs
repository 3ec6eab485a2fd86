using System.Text;
using System.Text.Json;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Json;

/// <summary>Decodes what <see cref="ResultWriter"/> has written.</summary>
internal static class ResultReader
{
    /// <summary>Returns the value of a command's result, or throws what its caller gets instead.</summary>
    public static TResult Decode<TResult>(ReadOnlyMemory<byte> result, ValueWriter values)
    {
        if (result.Span is [(byte)ResultKind.Value, .. { IsEmpty: false } json]
            && PlainTokens.Read(json, out TResult? value) == json.Length && value is not null
            && values.AllowsPlainTokens<TResult>())
        {
            return value;
        }

        return Decode<TResult>(result, values.Json);
    }

    /// <summary>Returns the value of a result, or throws what its caller gets instead.</summary>
    public static TResult Decode<TResult>(ReadOnlyMemory<byte> result, JsonSerializerOptions json)
    {
        var content = result.Span[1..];
        var kind = (ResultKind)result.Span[0];
        return kind switch
        {
            // It is null only if the command returned null.
            ResultKind.Value => JsonSerializer.Deserialize(
                content, json.GetTypeInfo<TResult>())!,
            ResultKind.Refused => throw new CommandException(Encoding.UTF8.GetString(content)),
            ResultKind.Unreadable => throw new InvalidOperationException(
                $"The request succeeded, but {Encoding.UTF8.GetString(content)}."),
            ResultKind.IdConflict => throw new RaftException(
                RaftErrorCode.IdConflict,
                RequestOutcome.NotApplied,
                "The group has applied another command with this CommandId. Give each command its own ID, and send "
                + "the same values in a retry."),
            ResultKind.IdsFull => throw new RaftException(
                RaftErrorCode.NoSpace,
                RequestOutcome.NotApplied,
                $"The results that the group keeps for command IDs fill {Sessions.KeptId.BytesMax >> 20} MiB. "
                + "Retry when some IDs have expired, and use a shorter retention or more groups."),
            _ => throw new RaftException(
                RaftErrorCode.SessionEnded,
                RequestOutcome.Unknown,
                $"The group has no result for the command ({kind})."),
        };
    }
}
