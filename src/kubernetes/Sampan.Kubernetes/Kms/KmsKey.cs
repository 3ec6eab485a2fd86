using System.Security.Cryptography;
using Sampan.Secrets;

namespace Sampan.Kubernetes.Kms;

/// <summary>
/// A decrypted AES-256 key. It encrypts the seeds from which an API server derives the key of each secret. Immutable.
/// </summary>
/// <remarks>
/// In format 1, the stored key is a JWE with the <c>aad</c> "sampan/kms/1/ID". A ciphertext consists of the byte 1, the
/// nonce, the tag and the encrypted bytes.
/// </remarks>
internal sealed class KmsKey
{
    /// <summary>Kubernetes refuses a ciphertext of more than 1,024 bytes. Its seeds have 32 bytes.</summary>
    public const int PlainBytesMax = 1024 - HeaderBytes;

    private const byte Format = 1;
    private const int KeyBytes = 32, IdBytes = 8, NonceBytes = 12, TagBytes = 16;
    private const int HeaderBytes = 1 + NonceBytes + TagBytes;

    // Kubernetes refuses more than 32 KiB of annotations. The largest set of readers needs 23 KiB.
    private const int SealedLengthMax = 30_000;

    private readonly byte[] _bytes;

    private KmsKey(byte[] bytes, string json) => (_bytes, Id, Sealed) = (bytes, IdOf(bytes), json);

    /// <summary>Kubernetes' <c>key_id</c>. It is derived from the key, so a restore cannot cause its reuse.</summary>
    public string Id { get; }

    /// <summary>The key as the cluster stores it: encrypted for the readers.</summary>
    public string Sealed { get; }

    /// <summary>Creates a random key.</summary>
    public static KmsKey Create(IReadOnlyList<SecretReader> readers) =>
        Seal(RandomNumberGenerator.GetBytes(KeyBytes), readers);

    /// <summary>Decrypts a stored key. Returns null if it is damaged, has another ID or is for other readers.</summary>
    public static KmsKey? Open(string id, string json, PrivateKey reader) =>
        json.Length <= SealedLengthMax && Jwe.Decrypt(json, AadOf(id), reader) is { Length: KeyBytes } bytes
            && string.Equals(IdOf(bytes), id, StringComparison.Ordinal)
            ? new KmsKey(bytes, json)
            : null;

    /// <summary>Whether the text has the form of an ID.</summary>
    public static bool IsId(string text) => text.Length == 2 * IdBytes && text.All(char.IsAsciiHexDigitLower);

    /// <summary>Returns the same key, encrypted for other readers.</summary>
    public KmsKey SealFor(IReadOnlyList<SecretReader> readers) => Seal(_bytes, readers);

    /// <summary>Encrypts a seed.</summary>
    public byte[] Encrypt(ReadOnlySpan<byte> plain)
    {
        var result = new byte[HeaderBytes + plain.Length];
        result[0] = Format;
        var nonce = result.AsSpan(1, NonceBytes);
        RandomNumberGenerator.Fill(nonce);
        using var aes = new AesGcm(_bytes, TagBytes);
        aes.Encrypt(nonce, plain, result.AsSpan(HeaderBytes), result.AsSpan(1 + NonceBytes, TagBytes), [Format]);
        return result;
    }

    /// <summary>Decrypts a seed. Returns null if it was changed, or was encrypted with another key.</summary>
    public byte[]? Decrypt(ReadOnlySpan<byte> encrypted)
    {
        if (encrypted.Length < HeaderBytes || encrypted[0] != Format)
        {
            return null;
        }

        try
        {
            var plain = new byte[encrypted.Length - HeaderBytes];
            using var aes = new AesGcm(_bytes, TagBytes);
            var tag = encrypted.Slice(1 + NonceBytes, TagBytes);
            aes.Decrypt(encrypted.Slice(1, NonceBytes), encrypted[HeaderBytes..], tag, plain, [Format]);
            return plain;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    private static KmsKey Seal(byte[] bytes, IReadOnlyList<SecretReader> readers) =>
        new(bytes, Jwe.Encrypt(bytes, AadOf(IdOf(bytes)), readers));

    private static string AadOf(string id) => $"sampan/kms/{Format}/{id}";

    private static string IdOf(byte[] bytes) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(bytes, "sampan/kms/id"u8), 0, IdBytes);
}
