using System.Text;
using System.Text.Json;

namespace Sampan.Server.Gateways.Consul.KeyValues;

/// <summary>A value with what Consul stores beside it.</summary>
internal sealed record ConsulValue
{
    // JSON's escapes triple the size of emoji, and the request to the cluster could become too large. Up to this size,
    // text stays readable even if Base64 would be shorter.
    private const int EscapedBytesMax = 64 * 1024;

    private static readonly UTF8Encoding _strict =
        new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>The value, if it is text. Administrators can read it.</summary>
    public string? Value { get; init; }

    /// <summary>The value in Base64, if it is not text, or if it is long and much shorter in this form.</summary>
    public string? Base64 { get; init; }

    /// <summary>A number that only clients use.</summary>
    public ulong Flags { get; init; }

    /// <summary>The session that holds the key as a lock; null if none does.</summary>
    public string? Session { get; init; }

    /// <summary>How often a session has acquired the key.</summary>
    public ulong LockIndex { get; init; }

    /// <summary>
    /// A random text. If two clients write the same value and one gets no answer, it recognizes its own write by it.
    /// </summary>
    public string? Request { get; init; }

    /// <summary>The bytes of the value.</summary>
    public byte[] ToBytes() => Base64 is { } encoded
        ? Convert.FromBase64String(encoded)
        : _strict.GetBytes(Value ?? string.Empty);

    /// <summary>The value of the key.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, ConsulJson.Readable.ConsulValue);

    /// <summary>The same with other bytes.</summary>
    public ConsulValue With(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var text = _strict.GetString(bytes.Span);
            if (!text.Any(character => char.IsControl(character) && character is not ('\n' or '\r' or '\t'))
                && JsonEncodedText.Encode(text, ConsulJson.Readable.Options.Encoder).EncodedUtf8Bytes.Length
                    <= Math.Max(EscapedBytesMax, bytes.Length / 3 * 4))
            {
                return this with { Value = text, Base64 = null };
            }
        }
        catch (DecoderFallbackException)
        {
            // It is not text.
        }

        return this with { Value = null, Base64 = Convert.ToBase64String(bytes.Span) };
    }

    /// <summary>Reads the value of a key. If it has another form, it is the value itself.</summary>
    public static ConsulValue Read(EtcdKeyValue key) =>
        RecordReader.Parse(key.Value.Span, ConsulJson.Readable.ConsulValue).Record is { } value
        && (value.Base64 is null || System.Buffers.Text.Base64.IsValid(value.Base64))
            ? value
            : new ConsulValue().With(key.Value);
}
