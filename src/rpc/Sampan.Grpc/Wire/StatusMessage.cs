using System.Globalization;
using System.Text;

namespace Sampan.Grpc.Wire;

/// <summary>
/// Encodes the grpc-message header: UTF-8 with percent-encoding for % and everything except printable ASCII.
/// </summary>
internal static class StatusMessage
{
    public static string Encode(string text)
    {
        if (!text.AsSpan().ContainsAnyExceptInRange(' ', '~') && !text.Contains('%', StringComparison.Ordinal))
        {
            return text;
        }

        var encoded = new StringBuilder(text.Length + 16);
        foreach (var one in Encoding.UTF8.GetBytes(text))
        {
            if (IsPlain((char)one))
            {
                encoded.Append((char)one);
            }
            else
            {
                encoded.Append(CultureInfo.InvariantCulture, $"%{one:X2}");
            }
        }

        return encoded.ToString();
    }

    private static bool IsPlain(char one) => one is >= ' ' and <= '~' and not '%';
}
