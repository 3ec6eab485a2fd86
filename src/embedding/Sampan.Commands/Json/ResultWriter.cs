using System.Text;
using System.Text.Json;

namespace Sampan.Json;

/// <summary>
/// Encodes the result of one command or query: a byte that says what follows, and JSON or a message. One thread.
/// </summary>
internal sealed class ResultWriter(ValueWriter values)
{
    /// <summary>Whether a result is refused if its JSON would lose a part of it.</summary>
    public bool RefusesLoss { get; set; }

    /// <summary>The last result. The array never changes, so equal results can share it.</summary>
    public byte[] Written { get; private set; } = [];

    /// <summary>The declared type of the last value.</summary>
    public Type? LastType { get; private set; }

    /// <summary>Encodes a result.</summary>
    public void Write<TResult>(TResult result)
    {
        LastType = typeof(TResult);
        if (TryWritePlain(result))
        {
            return;
        }

        try
        {
            Written = Encode(ResultKind.Value, values.Write(result, typeof(TResult), RefusesLoss));
        }
        catch (CommandException loss) when (RefusesLoss)
        {
            // The caller must not conclude that its command had no effect.
            Refuse(ResultKind.Unreadable, loss.Message);
        }
        catch (Exception exception) when (UserCode.MayThrow(exception)
            && values.Json.TryGetTypeInfo(typeof(TResult), out var type) && type.Converter is ISerializedType)
        {
            // Each serializer has its own exceptions. As with JSON, the command is applied and the group continues.
            Refuse(
                ResultKind.Unreadable,
                $"the serializer cannot encode its result of type {typeof(TResult)}: {UserCode.Describe(exception)}");
        }
        catch (Exception exception) when (exception is JsonException or NotSupportedException or ArgumentException
            or InvalidOperationException)
        {
            // The command is applied, and every replica fails in the same way. So the group continues.
            Refuse(ResultKind.Unreadable, $"the result of type {typeof(TResult)} cannot be written as JSON");
        }
    }

    /// <summary>Encodes why there is no result.</summary>
    public void Refuse(ResultKind kind, string message) => Written = Encode(kind, Encoding.UTF8.GetBytes(message));

    /// <summary>Joins the kind of a result and its content.</summary>
    public static byte[] Encode(ResultKind kind, ReadOnlySpan<byte> content)
    {
        var bytes = new byte[content.Length + 1];
        bytes[0] = (byte)kind;
        content.CopyTo(bytes.AsSpan(1));
        return bytes;
    }

    private bool TryWritePlain<TResult>(TResult result)
    {
        Span<byte> token = stackalloc byte[PlainTokens.BytesMax];
        if (!PlainTokens.TryWrite(result, token, out var length) || !values.AllowsPlainTokens<TResult>())
        {
            return false;
        }

        if (Written.AsSpan() is not [(byte)ResultKind.Value, .. var last] || !last.SequenceEqual(token[..length]))
        {
            Written = Encode(ResultKind.Value, token[..length]);
        }

        return true;
    }
}
