using System.Globalization;
using System.Text;

namespace Sampan.Cli.KeyValues;

/// <summary>
/// Keys and values as text in one line. Printable characters of UTF-8 are themselves, a backslash is <c>\\</c>, and
/// each other byte is <c>\x</c> with two digits. A tab separates a key from its value. A quote at the start of a key is
/// escaped too, because an import refuses keys that look quoted.
/// </summary>
internal static class KeyLine
{
    /// <summary>Separates the key from the value.</summary>
    public const char Separator = '\t';

    /// <summary>Returns a line without its end.</summary>
    public static string Of(KeyValue found)
    {
        var line = new StringBuilder();
        AppendKey(line, found.Key.Span);
        Append(line.Append(Separator), found.Value.Span);
        return line.ToString();
    }

    /// <summary>Returns the text of a key, as its line begins.</summary>
    public static string OfKey(Bytes key)
    {
        var text = new StringBuilder();
        AppendKey(text, key.Span);
        return text.ToString();
    }

    /// <summary>Returns the text of a key or a value.</summary>
    public static string Of(Bytes bytes)
    {
        var text = new StringBuilder();
        Append(text, bytes.Span);
        return text.ToString();
    }

    /// <summary>Returns the key and the value of a line; null if it is damaged.</summary>
    public static (Bytes Key, Bytes Value)? TryParse(string line)
    {
        var tab = line.IndexOf(Separator, StringComparison.Ordinal);
        return tab > 0 && TryDecode(line.AsSpan(0, tab)) is { } key && TryDecode(line.AsSpan(tab + 1)) is { } value
            ? (key, value)
            : null;
    }

    /// <summary>Returns the bytes of a text; null if it has a backslash that means nothing.</summary>
    public static byte[]? TryDecode(ReadOnlySpan<char> text)
    {
        var bytes = new byte[Encoding.UTF8.GetMaxByteCount(text.Length)];
        var count = 0;
        while (!text.IsEmpty)
        {
            var end = text.IndexOf('\\');
            var plain = end < 0 ? text : text[..end];
            count += Encoding.UTF8.GetBytes(plain, bytes.AsSpan(count));
            text = text[plain.Length..];
            if (text.IsEmpty)
            {
                break;
            }

            if (text.StartsWith(@"\\"))
            {
                bytes[count++] = (byte)'\\';
                text = text[2..];
            }
            else if (text.StartsWith(@"\x") && text.Length >= 4
                && byte.TryParse(text[2..4], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var one))
            {
                bytes[count++] = one;
                text = text[4..];
            }
            else
            {
                return null;
            }
        }

        return bytes[..count];
    }

    private static void AppendKey(StringBuilder text, ReadOnlySpan<byte> key)
    {
        if (key is [(byte)'"', ..])
        {
            text.Append(@"\x22");
            key = key[1..];
        }

        Append(text, key);
    }

    private static void Append(StringBuilder text, ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var isText = Rune.DecodeFromUtf8(bytes, out var rune, out var length)
                == System.Buffers.OperationStatus.Done;
            if (isText && rune.Value == '\\')
            {
                text.Append(@"\\");
            }
            else if (isText && IsPrintable(rune))
            {
                text.Append(rune);
            }
            else
            {
                foreach (var one in bytes[..length])
                {
                    text.Append(CultureInfo.InvariantCulture, $"\\x{one:x2}");
                }
            }

            bytes = bytes[length..];
        }
    }

    // Other characters would end the line, or be invisible.
    private static bool IsPrintable(Rune rune) => Rune.GetUnicodeCategory(rune) is not (UnicodeCategory.Control
        or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator
        or UnicodeCategory.PrivateUse or UnicodeCategory.OtherNotAssigned);
}
