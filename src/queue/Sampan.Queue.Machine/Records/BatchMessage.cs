using System.Buffers;
using System.Text;

namespace Sampan.Queue.Machine.Records;

/// <summary>One message of a batch. It refers to the bytes of that batch.</summary>
/// <param name="Offset">The offset in its partition.</param>
/// <param name="Timestamp">The timestamp, in Unix milliseconds.</param>
/// <param name="Key">The key; null differs from an empty key.</param>
/// <param name="Value">The value; null differs from an empty value.</param>
/// <param name="HeaderCount">The number of headers.</param>
/// <param name="HeaderBytes">The headers in Kafka's encoding, without their number.</param>
internal readonly record struct BatchMessage(
    long Offset,
    long Timestamp,
    ReadOnlyMemory<byte>? Key,
    ReadOnlyMemory<byte>? Value,
    int HeaderCount,
    ReadOnlyMemory<byte> HeaderBytes)
{
    // An attribute byte, five numbers of up to 5 bytes, and a timestamp of up to 10.
    private const int OverheadBytesMax = 36;

    /// <summary>An upper bound of the bytes that this message needs in a batch without compression.</summary>
    public int SizeBytes => OverheadBytesMax + (Key?.Length ?? 0) + (Value?.Length ?? 0) + HeaderBytes.Length;

    /// <summary>Returns the headers in their order. A name can occur several times.</summary>
    public IEnumerable<(ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte>? Value)> GetHeaders()
    {
        for (var rest = HeaderBytes; !rest.IsEmpty;)
        {
            yield return (RecordFields.TakeRequired(ref rest), RecordFields.TakeBytes(ref rest));
        }
    }

    /// <summary>Returns the value of the last header with this ASCII name, or null if there is none.</summary>
    public ReadOnlyMemory<byte>? FindHeader(string name) =>
        GetHeaders().LastOrDefault(header => Ascii.Equals(header.Name.Span, name)).Value;

    /// <summary>Like <see cref="FindHeader"/>, for a value in UTF-8.</summary>
    public string? FindText(string name) => FindHeader(name) is { } value ? Encoding.UTF8.GetString(value.Span) : null;

    /// <summary>Returns the message without the headers that have one of these ASCII names.</summary>
    public BatchMessage Without(params ReadOnlySpan<string> names)
    {
        var kept = new ArrayBufferWriter<byte>(HeaderBytes.Length + RecordFields.NumberBytesMax);
        var count = 0;
        foreach (var (name, value) in GetHeaders())
        {
            var isKept = true;
            foreach (var removed in names)
            {
                isKept &= !Ascii.Equals(name.Span, removed);
            }

            if (isKept)
            {
                RecordFields.Write(kept, name);
                RecordFields.Write(kept, value);
                count++;
            }
        }

        return this with { HeaderCount = count, HeaderBytes = kept.WrittenMemory };
    }

    /// <summary>Returns the message with more headers, whose values are text.</summary>
    public BatchMessage With(IReadOnlyCollection<KeyValuePair<string, string>> headers)
    {
        var all = new ArrayBufferWriter<byte>();
        all.Write(HeaderBytes.Span);
        foreach (var (name, text) in headers)
        {
            RecordFields.Write(all, Encoding.UTF8.GetBytes(name).AsMemory());
            RecordFields.Write(all, Encoding.UTF8.GetBytes(text).AsMemory());
        }

        return this with { HeaderCount = HeaderCount + headers.Count, HeaderBytes = all.WrittenMemory };
    }

    /// <summary>Returns the message with one more header.</summary>
    public BatchMessage With(string name, ReadOnlyMemory<byte> value)
    {
        var all = new ArrayBufferWriter<byte>(
            HeaderBytes.Length + name.Length + value.Length + (2 * RecordFields.NumberBytesMax));
        all.Write(HeaderBytes.Span);
        RecordFields.Write(all, Encoding.UTF8.GetBytes(name).AsMemory());
        RecordFields.Write(all, value);
        return this with { HeaderCount = HeaderCount + 1, HeaderBytes = all.WrittenMemory };
    }
}
