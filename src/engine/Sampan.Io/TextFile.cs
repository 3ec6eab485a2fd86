using System.Text;

namespace Sampan.Io;

/// <summary>
/// Reads text files: UTF-8, or the encoding that a byte order mark names. Invalid text is refused, because a replaced
/// character would silently change a name or a password.
/// </summary>
internal static class TextFile
{
    // Stands for invalid UTF-8, so that an error can name the line. Unlike U+FFFD, it is not a character of any text.
    private const char Invalid = '\uFFFF';

    // This encoding has the byte order mark as its preamble. Otherwise, StreamReader would replace it after a mark.
    private static readonly Encoding _utf8 = Encoding.GetEncoding(
        "utf-8", EncoderFallback.ExceptionFallback, new DecoderReplacementFallback($"{Invalid}"));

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
        using var reader = Open(new MemoryStream(bytes));
        var text = reader.ReadToEnd();
        return FindProblem(reader, text) is (var index, var problem)
            ? throw new InvalidDataException(
                $"{path}: line {text.AsSpan(0, index).Count('\n') + 1} {problem}; save the file as UTF-8.")
            : text;
    }

    /// <summary>
    /// Returns a reader that leaves the stream open. The caller checks all text with <see cref="FindProblem"/>.
    /// </summary>
    public static StreamReader Open(Stream stream) =>
        new(stream, _utf8, detectEncodingFromByteOrderMarks: true, bufferSize: 16 * 1024, leaveOpen: true);

    /// <summary>Returns where and why the text from a reader is invalid; null if it is valid.</summary>
    public static (int Index, string Problem)? FindProblem(StreamReader reader, string text)
    {
        if (text.IndexOf('\0', StringComparison.Ordinal) is >= 0 and var zero)
        {
            return (zero, "has NUL characters, like binary data or UTF-16 without a byte order mark");
        }

        // After the mark of UTF-16 or UTF-32, StreamReader uses its own decoder, which turns invalid bytes into U+FFFD.
        var encoding = reader.CurrentEncoding;
        var invalid = text.IndexOf(ReferenceEquals(encoding, _utf8) ? Invalid : '\uFFFD', StringComparison.Ordinal);
        return invalid < 0 ? null : (invalid, $"is not valid {encoding.WebName.ToUpperInvariant()}");
    }
}
