using System.Globalization;
using System.Text;

namespace Sampan.Placement;

/// <summary>Keys are arbitrary bytes. Messages show them as text that fits into a line.</summary>
internal static class KeyText
{
    private const int BytesMax = 60;

    /// <summary>
    /// Returns a key with all bytes that are no printable ASCII characters as <c>\x0a</c>. Long keys end with dots.
    /// </summary>
    public static string Of(ReadOnlySpan<byte> key)
    {
        var text = new StringBuilder(key.Length);
        foreach (var one in key[..Math.Min(key.Length, BytesMax)])
        {
            if (one is > (byte)' ' and < 0x7f and not (byte)'\\')
            {
                text.Append((char)one);
            }
            else
            {
                text.Append(CultureInfo.InvariantCulture, $"\\x{one:x2}");
            }
        }

        return (key.Length > BytesMax ? text.Append("...") : text).ToString();
    }
}
