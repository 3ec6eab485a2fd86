using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Sampan.Io;

namespace Sampan.Transport.Tls;

/// <summary>
/// Reads PEM files as people and tools save them: with any line ends, and text around the blocks. All functions throw
/// <see cref="InvalidDataException"/> with a sentence that names the file, and never its content.
/// </summary>
internal static class PemFile
{
    private const string Begin = "-----BEGIN ";
    private const string CertificateLabel = "CERTIFICATE";
    private const string KeyLabel = "PRIVATE KEY";

    /// <summary>Returns the text of a file.</summary>
    public static string Decode(TlsFile file, byte[] bytes)
    {
        try
        {
            // Blocks need white space between them. Files that were joined can have nothing or a byte order mark there.
            return TextFile.Decode(bytes, $"{file}").Replace('\uFEFF', '\n')
                .Replace(Begin, $"\n{Begin}", StringComparison.Ordinal);
        }
        catch (InvalidDataException exception)
        {
            throw new InvalidDataException($"{exception.Message} The file must be in PEM format", exception);
        }
    }

    /// <summary>Returns the certificates of a file, at least one.</summary>
    public static X509Certificate2Collection Certificates(TlsFile file, string text)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(text);
        }
        catch (CryptographicException exception)
        {
            throw new InvalidDataException($"{file} contains a damaged certificate", exception);
        }

        // Blocks that are truncated or have a damaged encoding are skipped, for example while the file is written.
        var begun = text.AsSpan().Count($"{Begin}{CertificateLabel}-----");
        return begun == 0 ? throw new InvalidDataException($"{file} contains no certificate in PEM format")
            : begun != certificates.Count ? throw new InvalidDataException($"{file} contains an incomplete certificate")
            : certificates;
    }

    /// <summary>Returns the private key of a file, in PKCS #8, PKCS #1 or EC format.</summary>
    public static AsymmetricAlgorithm Key(TlsFile file, string text)
    {
        var rest = text.AsSpan();
        while (PemEncoding.TryFind(rest, out var fields))
        {
            var label = rest[fields.Label];
            if (label.EndsWith(KeyLabel, StringComparison.Ordinal))
            {
                var block = rest[fields.Location];
                return label.StartsWith("ENCRYPTED", StringComparison.Ordinal)
                    ? throw Encrypted(file)
                    : TryImport(RSA.Create(), block) ?? TryImport(ECDsa.Create(), block)
                    ?? throw new InvalidDataException(
                        $"{file} contains a private key that is damaged, or neither an RSA nor an EC key");
            }

            rest = rest[fields.Location.End..];
        }

        // The older format has headers in the block, which is therefore not found.
        throw text.Contains("ENCRYPTED", StringComparison.Ordinal) ? Encrypted(file)
            : new InvalidDataException($"{file} contains no complete private key in PEM format");
    }

    private static InvalidDataException Encrypted(TlsFile file) =>
        new($"{file} contains a private key with a password; save it without one (openssl pkey)");

    // Returns null if the key is of the other kind, or damaged.
    private static AsymmetricAlgorithm? TryImport(AsymmetricAlgorithm key, ReadOnlySpan<char> block)
    {
        try
        {
            key.ImportFromPem(block);
            return key;
        }
        catch (CryptographicException)
        {
            key.Dispose();
        }
        catch (ArgumentException)
        {
            key.Dispose();
        }
        catch (PlatformNotSupportedException)
        {
            // The curve of the key is unknown.
            key.Dispose();
        }

        return null;
    }
}
