using System.Security.Cryptography;

namespace Sampan.Secrets;

/// <summary>The private key of a reader. It owns the RSA object, and several threads can use it at once.</summary>
internal sealed class PrivateKey(RSA key) : IDisposable
{
    /// <summary>The <see cref="SecretReader.Fingerprint"/> of its reader.</summary>
    public string Fingerprint { get; } = SecretReader.FingerprintOf(key);

    /// <summary>A sentence to log or print if all users of the computer can read the file; otherwise null.</summary>
    public string? Warning { get; private init; }

    /// <summary>Reads a private key file.</summary>
    /// <exception cref="SecretException">The file cannot be used.</exception>
    public static PrivateKey Load(string path) => new(KeyFile.ReadPrivate(path))
    {
        // The group may read it: that is how systemd's credentials and Kubernetes' fsGroup give a file to a service.
        Warning = !OperatingSystem.IsWindows() && File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherRead)
            ? $"Other users can read the private key {PlainText.Name(path)}; restrict it with `chmod 600`."
            : null,
    };

    /// <summary>Decrypts the AES key of one value. Returns null if it was not encrypted for this key.</summary>
    public byte[]? Unwrap(byte[] encryptedKey)
    {
        try
        {
            return key.Decrypt(encryptedKey, RSAEncryptionPadding.OaepSHA256);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => key.Dispose();
}
