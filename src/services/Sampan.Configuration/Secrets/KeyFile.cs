using System.Security.Cryptography;
using Sampan.Io;

namespace Sampan.Secrets;

/// <summary>Reads RSA keys from PEM files, and says what a wrong file is without quoting it.</summary>
internal static class KeyFile
{
    private const int BytesMax = 64 * 1024;

    private const string HowToCreate = "create one with `openssl genrsa -out NAME.key 3072`";

    /// <summary>Reads a public key: SubjectPublicKeyInfo or PKCS #1.</summary>
    /// <exception cref="SecretException">The file cannot be used.</exception>
    public static RSA ReadPublic(string path) => Read(path, "PUBLIC KEY");

    /// <summary>Reads a private key without a passphrase: PKCS #8 or PKCS #1.</summary>
    /// <exception cref="SecretException">The file cannot be used.</exception>
    public static RSA ReadPrivate(string path) => Read(path, "PRIVATE KEY");

    private static RSA Read(string path, string label)
    {
        var text = ReadText(path);
        var name = PlainText.Name(path);
        var keys = new List<string>();
        for (var rest = text; PemEncoding.TryFind(rest, out var found); rest = rest[found.Location.End..])
        {
            if (rest.AsSpan(found.Label).SequenceEqual(label) || rest.AsSpan(found.Label).SequenceEqual($"RSA {label}"))
            {
                keys.Add(rest[found.Location]);
            }
        }

        return keys switch
        {
            [var pem] => Import(pem, name),
            [] => throw new SecretException($"{name} {Explain(text, name, needsPrivate: label is "PRIVATE KEY")}."),
            _ => throw new SecretException($"{name} contains {keys.Count} keys, but must contain only one."),
        };
    }

    private static RSA Import(string pem, string name)
    {
        var key = RSA.Create();
        string problem;
        try
        {
            key.ImportFromPem(pem);
            if (key.KeySize is >= SecretLimits.KeyBitsMin and <= SecretLimits.KeyBitsMax)
            {
                // Some damaged keys can be imported, and fail only when they are used.
                key.Encrypt([0], RSAEncryptionPadding.OaepSHA256);
                return key;
            }

            problem = $"has {key.KeySize} bits, but an RSA key must have {SecretLimits.KeyBitsMin} to "
                + $"{SecretLimits.KeyBitsMax}";
        }
        catch (Exception exception) when (exception is CryptographicException or ArgumentException)
        {
            problem = "is not an RSA key";
        }

        key.Dispose();
        throw new SecretException($"{name} {problem}; {HowToCreate}.");
    }

    private static string Explain(string text, string name, bool needsPrivate)
    {
        bool Has(string part) => text.Contains(part, StringComparison.Ordinal);
        return text switch
        {
            _ when Has("BEGIN OPENSSH") || Has("BEGIN SSH2") || Has("ssh-rsa") || Has("ssh-ed") || Has("ecdsa-sha2") =>
                $"is an SSH key, but must be an RSA key in PEM format; {HowToCreate}",
            _ when Has("BEGIN EC ") || Has("BEGIN DSA ") => $"is not an RSA key; {HowToCreate}",
            _ when !needsPrivate && Has("PRIVATE KEY-") =>
                "is a private key, but a public key is needed; create it with "
                + $"`openssl rsa -in {name} -pubout -out NAME.pub`",
            _ when Has("BEGIN ENCRYPTED") || Has("4,ENCRYPTED") =>
                $"is protected by a passphrase; decrypt it with `openssl rsa -in {name} -out NAME.key`",
            _ when needsPrivate && Has("PUBLIC KEY-") => "is a public key, but the private key is needed",
            _ when Has(" KEY-") => "contains an incomplete or damaged key; copy the file again",
            _ when Has("BEGIN CERTIFICATE") => $"is a certificate, but must be an RSA key; {HowToCreate}",
            _ => $"is not an RSA key in PEM format; {HowToCreate}",
        };
    }

    private static string ReadText(string path)
    {
        // The key itself, as PEM or Base64, is easily put into the variable for its path. No message may repeat it.
        if (string.IsNullOrWhiteSpace(path) || path.Contains("-----", StringComparison.Ordinal)
            || path.Any(char.IsControl) || path.Length > 1024)
        {
            throw new SecretException("The path of a key file is needed, but the value is empty or is the key itself.");
        }

        try
        {
            return TextFile.Read(path, BytesMax);
        }
        catch (InvalidDataException exception)
        {
            throw new SecretException($"{exception.Message} A key file must be in PEM format.");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new SecretException($"The key file {PlainText.Name(path)} " + exception switch
            {
                FileNotFoundException or DirectoryNotFoundException => "does not exist.",
                _ when Directory.Exists(path) => "is a directory.",
                UnauthorizedAccessException => $"may not be read by the user {Environment.UserName}.",
                _ => $"cannot be read: {PlainText.Line(exception.Message)}",
            });
        }
    }
}
