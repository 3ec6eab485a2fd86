using System.Buffers;
using System.Buffers.Text;

namespace Sampan.Grpc.Json;

/// <summary>Decodes the base64 of requests.</summary>
internal static class JsonBase64
{
    /// <summary>The space after base64 that <see cref="TryDecode"/> needs.</summary>
    public const int PaddingMax = 3;

    /// <summary>
    /// Decodes base64 in place: the standard one or that of URLs, with or without padding. Line ends are ignored.
    /// </summary>
    /// <param name="text">The base64, and <see cref="PaddingMax"/> bytes of space.</param>
    /// <param name="length">The length of the base64.</param>
    /// <param name="decoded">The number of decoded bytes.</param>
    public static bool TryDecode(Span<byte> text, int length, out int decoded)
    {
        var kept = 0;
        for (var i = 0; i < length; i++)
        {
            var one = text[i];
            if (one is (byte)' ' or (byte)'\t')
            {
                // The decoder would ignore them. Then it would accept many a text that is no base64.
                decoded = 0;
                return false;
            }

            if (one is not ((byte)'\r' or (byte)'\n'))
            {
                text[kept++] = one switch { (byte)'-' => (byte)'+', (byte)'_' => (byte)'/', _ => one };
            }
        }

        while (kept % 4 != 0 && kept < length + PaddingMax)
        {
            text[kept++] = (byte)'=';
        }

        return Base64.DecodeFromUtf8InPlace(text[..kept], out decoded) == OperationStatus.Done;
    }
}
