using System.Buffers;
using System.Buffers.Text;
using System.Text;

namespace Sampan.Json;

/// <summary>
/// Writes and reads the most common values as the serializer's own converters do, but without a reader or writer. Both
/// methods fail for other types, and for every token that needs more than a copy of its digits or letters.
/// </summary>
internal static class PlainTokens
{
    /// <summary>The size of the longest token that <see cref="TryWrite"/> writes.</summary>
    public const int BytesMax = 20;

    // Printable ASCII, without the quote and the backslash.
    private static readonly SearchValues<byte> _letters = SearchValues.Create(
        " !#$%&'()*+,-./0123456789:;<=>?@ABCDEFGHIJKLMNOPQRSTUVWXYZ[]^_`abcdefghijklmnopqrstuvwxyz{|}~"u8);

    /// <summary>Writes an integer or a Boolean.</summary>
    public static bool TryWrite<TValue>(TValue value, Span<byte> token, out int length)
    {
        length = 0;
        return value switch
        {
            int number when typeof(TValue) == typeof(int) => Utf8Formatter.TryFormat(number, token, out length),
            long number when typeof(TValue) == typeof(long) => Utf8Formatter.TryFormat(number, token, out length),
            bool flag when typeof(TValue) == typeof(bool) => Utf8Formatter.TryFormat(flag, token, out length, 'l'),
            _ => false,
        };
    }

    /// <summary>Reads the integer, Boolean or text at the start of JSON. Returns its size, or 0.</summary>
    public static int Read<TValue>(ReadOnlySpan<byte> json, out TValue? value)
    {
        int length;
        if (typeof(TValue) == typeof(int) && IsNatural(json) && Utf8Parser.TryParse(json, out int small, out length))
        {
            value = (TValue)(object)small;
            return length;
        }

        if (typeof(TValue) == typeof(long) && IsNatural(json) && Utf8Parser.TryParse(json, out long large, out length))
        {
            value = (TValue)(object)large;
            return length;
        }

        if (typeof(TValue) == typeof(bool) && (json.StartsWith("true"u8) || json.StartsWith("false"u8)))
        {
            var isTrue = json[0] == 't';
            value = (TValue)(object)isTrue;
            return isTrue ? "true".Length : "false".Length;
        }

        if (typeof(TValue) == typeof(string) && json is [(byte)'"', .. var rest]
            && rest.IndexOfAnyExcept(_letters) is >= 0 and var end && rest[end] == '"')
        {
            value = (TValue)(object)Encoding.Latin1.GetString(rest[..end]);
            return end + 2;
        }

        value = default;
        return 0;
    }

    // The parser also accepts a plus sign and leading zeros, but JSON does not.
    private static bool IsNatural(ReadOnlySpan<byte> json) =>
        json is [>= (byte)'1' and <= (byte)'9', ..] or [(byte)'0'] or [(byte)'0', (byte)',' or (byte)'}', ..];
}
