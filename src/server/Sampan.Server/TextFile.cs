using System.Text;

namespace Sampan.Server;

/// <summary>
/// Reads text files as editors save them: UTF-8 or UTF-16, with or without a byte order mark. Other encodings are
/// refused, because their characters would be read as others.
/// </summary>
internal static class TextFile
{
    /// <summary>Returns the text of a file.</summary>
    /// <param name="path">The file. It can be a pipe.</param>
    /// <param name="bytesMax">The size of the largest file.</param>
    /// <exception cref="InvalidDataException">The message names the file and the reason.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">The file may not be read.</exception>
    public static string Read(string path, int bytesMax)
    {
        // The file length is not used: pipes and devices do not have one, and they may never end.
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);
        using var bytes = new MemoryStream();
        var buffer = new byte[64 * 1024];
        while (file.Read(buffer) is > 0 and var count)
        {
            bytes.Write(buffer, 0, count);
            if (bytes.Length > bytesMax)
            {
                throw new InvalidDataException($"{path} is too large; it may have at most {bytesMax} bytes.");
            }
        }

        return Decode(bytes.ToArray(), path);
    }

    /// <summary>Returns the text of a file that was already read.</summary>
    /// <exception cref="InvalidDataException">The message names the path and the reason.</exception>
    public static string Decode(byte[] bytes, string path)
    {
        // The byte order mark decides. Without one the first character does, which is ASCII in JSON and YAML.
        var (encoding, start) = bytes switch
        {
            [0xEF, 0xBB, 0xBF, ..] => (Strict(new UTF8Encoding()), 3),
            [0xFF, 0xFE, ..] => (Strict(new UnicodeEncoding()), 2),
            [0xFE, 0xFF, ..] => (Strict(new UnicodeEncoding(bigEndian: true, byteOrderMark: false)), 2),
            [not 0, 0, ..] => (Strict(new UnicodeEncoding()), 0),
            [0, not 0, ..] => (Strict(new UnicodeEncoding(bigEndian: true, byteOrderMark: false)), 0),
            _ => (Strict(new UTF8Encoding()), 0),
        };
        try
        {
            var text = encoding.GetString(bytes, start, bytes.Length - start);
            return text.Contains('\0', StringComparison.Ordinal)
                ? throw new InvalidDataException($"{path} is not a text file.")
                : text;
        }
        catch (DecoderFallbackException exception)
        {
            var line = bytes.AsSpan(0, start + Math.Max(0, exception.Index)).Count((byte)'\n') + 1;
            throw new InvalidDataException(
                $"{path} is neither UTF-8 nor UTF-16 (line {line}); save it as UTF-8.", exception);
        }
    }

    private static Encoding Strict(Encoding encoding) => Encoding.GetEncoding(
        encoding.CodePage, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
}
