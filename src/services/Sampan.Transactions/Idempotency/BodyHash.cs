using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Sampan.Idempotency;

/// <summary>
/// Hashes a body without what a client changes when it writes the same request again: the notation of JSON, and the
/// random boundary of a form. It is not thread-safe.
/// </summary>
internal sealed class BodyHash : IDisposable
{
    // Larger JSON is compared by its bytes.
    private const int KeptBytesMax = 1 << 20;

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly ArrayBufferWriter<byte> _kept = new();
    private readonly byte[] _delimiter = [];
    private bool _isWholeJson;

    /// <summary>Begins the hash for the content type of a request.</summary>
    public BodyHash(HttpRequest request)
    {
        _isWholeJson = request.HasJsonContentType();
        if (MediaTypeHeaderValue.TryParse(request.ContentType, out var type) && type.Boundary.Length > 0)
        {
            // The first delimiter has no line break of its own.
            _delimiter = Encoding.UTF8.GetBytes($"\r\n--{HeaderUtilities.RemoveQuotes(type.Boundary)}");
            _kept.Write("\r\n"u8);
        }
    }

    /// <summary>Adds the next bytes. How the body is divided does not change the hash.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        _kept.Write(bytes);
        if (_kept.WrittenCount > KeptBytesMax)
        {
            _isWholeJson = false;

            // The last bytes can be the beginning of a delimiter.
            HashKept(restBytes: _delimiter.Length);
        }
    }

    /// <summary>Returns a text that only this request and its retries have.</summary>
    public string Finish()
    {
        if (_isWholeJson && TryDescribeJson() is { } json)
        {
            return $"json {Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(json)))}";
        }

        HashKept(restBytes: 0);
        return $"bytes {Convert.ToHexStringLower(_hash.GetHashAndReset())}";
    }

    /// <inheritdoc/>
    public void Dispose() => _hash.Dispose();

    private string? TryDescribeJson()
    {
        try
        {
            using var document = JsonDocument.Parse(_kept.WrittenMemory);
            return CanonicalJson.Of(document.RootElement);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            // The body is compressed, for example, or has a string that is not Unicode.
            return null;
        }
    }

    private void HashKept(int restBytes)
    {
        var kept = _kept.WrittenSpan;
        while (_delimiter.Length > 0 && kept.IndexOf(_delimiter) is var at and >= 0)
        {
            // The hash of all earlier parts stands in for the delimiter.
            _hash.AppendData(kept[..at]);
            _hash.AppendData(_hash.GetHashAndReset());
            kept = kept[(at + _delimiter.Length)..];
        }

        var end = Math.Max(0, kept.Length - restBytes);
        _hash.AppendData(kept[..end]);
        var rest = kept[end..].ToArray();
        _kept.ResetWrittenCount();
        _kept.Write(rest);
    }
}
