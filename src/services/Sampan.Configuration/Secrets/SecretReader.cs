using System.Security.Cryptography;
using System.Text.Json;
using Sampan.Documents;

namespace Sampan.Secrets;

/// <summary>A named public key. The holder of its private key can decrypt what is encrypted for the reader.</summary>
internal sealed class SecretReader
{
    private const int NameLengthMax = 63, FingerprintBytes = 16;

    private readonly byte[] _publicKey;

    /// <summary>Creates a reader with the public part of a key.</summary>
    public SecretReader(string name, RSA key)
    {
        Name = name;
        Fingerprint = FingerprintOf(key);
        _publicKey = key.ExportSubjectPublicKeyInfo();
    }

    /// <summary>The name, which is also valid as the name of a service.</summary>
    public string Name { get; }

    /// <summary>Identifies the key. The matching <see cref="PrivateKey"/> has the same fingerprint.</summary>
    public string Fingerprint { get; }

    /// <summary>The key as a SubjectPublicKeyInfo in Base64.</summary>
    public string PublicKey => Convert.ToBase64String(_publicKey);

    /// <summary>Reads a public key file. The reader is named after the file; see <see cref="NameOf"/>.</summary>
    /// <exception cref="SecretException">The file or its name cannot be used.</exception>
    public static SecretReader Load(string path)
    {
        using var key = KeyFile.ReadPublic(path);
        var name = NameOf(path);
        return ConfigurationKeys.IsName(name)
            ? new SecretReader(name, key)
            : throw new SecretException(
                $"The reader is named after the file {PlainText.Name(path)}, so the file's name must have 1 to "
                + $"{NameLengthMax} letters, digits and inner hyphens before its first dot.");
    }

    /// <summary>Returns the reader's name for a file: <c>keys/Node_1.pub.pem</c> becomes <c>node-1</c>.</summary>
    public static string NameOf(string path) => string.Concat(
        Path.GetFileName(path).Split('.')[0].Select(letter => letter == '_' ? '-' : char.ToLowerInvariant(letter)));

    /// <summary>Returns the reader at the key <c>PREFIX + NAME</c>. Warns and returns null if it is wrong.</summary>
    public static SecretReader? Read(EtcdKeyValue stored, string prefix)
    {
        var name = stored.Key[prefix.Length..];
        var record = RecordReader.Read(stored, DocumentJson.Readable.ReaderRecord, read =>
            !ConfigurationKeys.IsName(name) ? "its name does not end with the name of a reader"
            : read.Format != ReaderRecord.CurrentFormat ? $"this version cannot read its format {read.Format}"
            : null);
        if (record is null)
        {
            return null;
        }

        try
        {
            using var key = RSA.Create();
            key.ImportSubjectPublicKeyInfo(Convert.FromBase64String(record.PublicKey), out _);
            if (key.KeySize is >= SecretLimits.KeyBitsMin and <= SecretLimits.KeyBitsMax)
            {
                // Some damaged keys can be imported, and fail only when they are used.
                key.Encrypt([0], RSAEncryptionPadding.OaepSHA256);
                return new SecretReader(name, key);
            }
        }
        catch (Exception exception) when (exception is FormatException or CryptographicException)
        {
            // The warning is the same as for a wrong size.
        }

        RecordReader.Skip(stored, "its public key is not an RSA key of an allowed size");
        return null;
    }

    /// <summary>Checks a complete set of readers: its size, and that no name or key occurs twice.</summary>
    /// <exception cref="SecretException">The set is not allowed.</exception>
    public static void Validate(IReadOnlyList<SecretReader> readers)
    {
        if (readers.Count > SecretLimits.ReadersMax)
        {
            throw new SecretException(
                $"There would be {readers.Count} readers; the limit is {SecretLimits.ReadersMax}.");
        }

        var names = new HashSet<string>(StringComparer.Ordinal);
        var keys = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var reader in readers)
        {
            if (!names.Add(reader.Name))
            {
                throw new SecretException(
                    $"There is already a reader named {reader.Name}; give the file of a new key another name.");
            }

            if (!keys.TryAdd(reader.Fingerprint, reader.Name))
            {
                throw new SecretException(
                    $"{reader.Name} has the same key as the reader {keys[reader.Fingerprint]}; each reader needs a "
                    + "key of its own.");
            }
        }
    }

    /// <summary>Returns the first 32 hexadecimal digits of the SHA-256 hash of the public key in DER.</summary>
    public static string FingerprintOf(RSA key) =>
        Convert.ToHexStringLower(SHA256.HashData(key.ExportSubjectPublicKeyInfo()), 0, FingerprintBytes);

    /// <summary>Whether a text has the form of a fingerprint.</summary>
    public static bool IsFingerprint(string text) =>
        text.Length == 2 * FingerprintBytes && text.All(char.IsAsciiHexDigitLower);

    /// <summary>Returns the value to store, which <see cref="Read"/> reads.</summary>
    public string ToJson() => JsonSerializer.Serialize(
        new ReaderRecord { Format = ReaderRecord.CurrentFormat, PublicKey = PublicKey },
        DocumentJson.Readable.ReaderRecord);

    /// <summary>Encrypts the AES key of one value.</summary>
    public byte[] Wrap(ReadOnlySpan<byte> contentKey)
    {
        using var key = RSA.Create();
        key.ImportSubjectPublicKeyInfo(_publicKey, out _);
        return key.Encrypt(contentKey, RSAEncryptionPadding.OaepSHA256);
    }
}
