using System.Security.Cryptography;
using System.Text;

namespace Sampan.Transport.Tls;

/// <summary>The contents of the files of <see cref="TlsSettings"/>, read at one time.</summary>
internal sealed class TlsContents
{
    // Lists of revoked certificates can be large. The limit protects against devices that never end.
    private const int BytesMax = 64 * 1024 * 1024;

    private readonly Dictionary<string, byte[]> _bytes = new(StringComparer.Ordinal);

    /// <summary>
    /// Reads all files. Throws <see cref="InvalidDataException"/> with a sentence if one cannot be read.
    /// </summary>
    public TlsContents(TlsSettings settings)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var file in settings.Files)
        {
            var bytes = Read(file);
            _bytes[file.Path] = bytes;
            hash.AppendData(BitConverter.GetBytes(bytes.Length));
            hash.AppendData(bytes);
        }

        SelfSignedPem = settings.SelfSigned?.Current();
        hash.AppendData(Encoding.UTF8.GetBytes(SelfSignedPem ?? string.Empty));
        Hash = hash.GetHashAndReset();
    }

    /// <summary>The self-signed certificate with its key, if the settings have one.</summary>
    public string? SelfSignedPem { get; }

    /// <summary>A hash of all contents.</summary>
    public byte[] Hash { get; }

    /// <summary>The bytes of a file.</summary>
    public byte[] BytesOf(TlsFile file) => _bytes[file.Path];

    /// <summary>The text of a PEM file, ready for a parser.</summary>
    public string TextOf(TlsFile file) => PemFile.Decode(file, _bytes[file.Path]);

    private static byte[] Read(TlsFile file)
    {
        try
        {
            if (Directory.Exists(file.Path))
            {
                throw new InvalidDataException($"{file} is a directory, not a file");
            }

            using var stream = new FileStream(file.Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            using var found = new MemoryStream();
            var buffer = new byte[64 * 1024];
            while (stream.Read(buffer) is > 0 and var count)
            {
                found.Write(buffer, 0, count);
                if (found.Length > BytesMax)
                {
                    throw new InvalidDataException($"{file} is larger than {BytesMax} bytes");
                }
            }

            return found.ToArray();
        }
        catch (IOException exception)
        {
            throw Unreadable(file, exception);
        }
        catch (UnauthorizedAccessException exception)
        {
            throw Unreadable(file, exception);
        }
    }

    private static InvalidDataException Unreadable(TlsFile file, Exception cause) =>
        new($"{file} cannot be read: {cause.Message.TrimEnd('.')}", cause);
}
