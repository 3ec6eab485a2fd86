using System.Buffers;
using System.Globalization;
using System.Text;

namespace Sampan;

/// <summary>
/// Cleans and cuts text that a user or another client wrote, before it reaches a terminal, a log or a message. Without
/// this, the text could move the cursor, forge a log line, reverse the words around it, or fill a disk.
/// </summary>
internal static class PlainText
{
    /// <summary>The limit for a name, such as a key, a user or an ID.</summary>
    public const int NameLengthMax = 200;

    /// <summary>The limit if the caller gives none.</summary>
    public const int LengthMax = 2_000;

    private const string Ellipsis = "...";

    /// <summary>Returns a name as one line of at most <see cref="NameLengthMax"/> characters.</summary>
    public static string Name(string? text) => Line(text, NameLengthMax);

    /// <summary>
    /// Returns the text as one line. Control characters and line breaks become spaces. Characters that change the
    /// direction of writing, and those that are not valid Unicode, become U+FFFD.
    /// </summary>
    /// <param name="text">The text.</param>
    /// <param name="lengthMax">A longer result is cut, and ends with three dots within the limit.</param>
    /// <param name="bytesMax">The same limit in bytes of UTF-8.</param>
    public static string Line(string? text, int lengthMax = LengthMax, int bytesMax = int.MaxValue) =>
        Clean(text ?? string.Empty, keepsLines: false, lengthMax, bytesMax);

    /// <summary>Like <see cref="Line"/>, but keeps line feeds.</summary>
    public static string Lines(string? text, int lengthMax = LengthMax, int bytesMax = int.MaxValue) =>
        Clean(text ?? string.Empty, keepsLines: true, lengthMax, bytesMax);

    /// <summary>
    /// Returns JSON with the same meaning, in which the characters that <see cref="Line"/> replaces are escaped.
    /// Serializers for readable JSON leave some of them as they are.
    /// </summary>
    public static string Json(string json)
    {
        var clean = new StringBuilder(json.Length);
        foreach (var character in json)
        {
            // Outside of strings, JSON has only ASCII.
            _ = character > '~' && Rune.TryCreate(character, out var rune) && Replace(rune, keepsLines: true) != rune
                ? clean.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:X4}")
                : clean.Append(character);
        }

        return clean.ToString();
    }

    private static string Clean(string text, bool keepsLines, int lengthMax, int bytesMax)
    {
        if (text.Length <= Math.Min(lengthMax, bytesMax) && !text.AsSpan().ContainsAnyExceptInRange(' ', '~'))
        {
            return text;
        }

        var clean = new StringBuilder();
        Span<char> units = stackalloc char[2];
        var (bytes, lengthBeforeDots) = (0L, 0);
        for (var rest = text.AsSpan(); !rest.IsEmpty;)
        {
            if (keepsLines && rest is ['\r', '\n', ..])
            {
                rest = rest[1..];
            }

            var isValid = Rune.DecodeFromUtf16(rest, out var rune, out var used) == OperationStatus.Done;
            rest = rest[used..];
            rune = isValid ? Replace(rune, keepsLines) : Rune.ReplacementChar;
            clean.Append(units[..rune.EncodeToUtf16(units)]);
            bytes += rune.Utf8SequenceLength;
            var left = Math.Min(lengthMax - clean.Length, bytesMax - bytes);
            if (left < 0)
            {
                clean.Length = lengthBeforeDots;
                return clean.Append(Ellipsis, 0, Math.Clamp(Math.Min(lengthMax, bytesMax), 0, Ellipsis.Length))
                    .ToString();
            }

            lengthBeforeDots = left >= Ellipsis.Length ? clean.Length : lengthBeforeDots;
        }

        return clean.ToString();
    }

    private static Rune Replace(Rune rune, bool keepsLines) => rune.Value switch
    {
        '\n' when keepsLines => rune,
        < 0x20 or (>= 0x7F and <= 0x9F) or 0x2028 or 0x2029 => new Rune(' '),

        // The marks, embeddings, overrides and isolates of Unicode's bidirectional algorithm.
        0x061C or 0x200E or 0x200F or (>= 0x202A and <= 0x202E) or (>= 0x2066 and <= 0x2069) => Rune.ReplacementChar,
        _ => rune,
    };
}
