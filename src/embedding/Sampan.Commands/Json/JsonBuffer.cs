using System.Buffers;
using System.Text.Json;

namespace Sampan.Json;

/// <summary>A writer with the serializer's settings, and memory that it uses again. One thread at a time.</summary>
#pragma warning disable CA1001 // Disposing the writer would only flush it.
internal sealed class JsonBuffer
#pragma warning restore CA1001
{
    private const int KeptBytesMax = 64 * 1024;

    private readonly Utf8JsonWriter _writer;
    private ArrayBufferWriter<byte> _bytes = new();

    /// <summary>An empty buffer.</summary>
    public JsonBuffer() => _writer = new Utf8JsonWriter(_bytes, new JsonWriterOptions { SkipValidation = true });

    /// <summary>Discards what was written, and returns the writer for the next value.</summary>
    public Utf8JsonWriter Begin()
    {
        _bytes.ResetWrittenCount();
        _writer.Reset();
        return _writer;
    }

    /// <summary>Returns a new array with a header and the JSON.</summary>
    public byte[] End(ReadOnlySpan<byte> header)
    {
        _writer.Flush();
        var all = new byte[header.Length + _bytes.WrittenCount];
        header.CopyTo(all);
        _bytes.WrittenSpan.CopyTo(all.AsSpan(header.Length));
        if (_bytes.Capacity > KeptBytesMax)
        {
            _bytes = new();
            _writer.Reset(_bytes);
        }

        return all;
    }
}
