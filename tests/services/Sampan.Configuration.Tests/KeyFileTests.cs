using System.Security.Cryptography;
using System.Text;
using Sampan.Secrets;

namespace Sampan.Configuration.Tests;

/// <summary>Purpose: key files work as tools and editors save them, and a wrong one is named but not quoted.</summary>
public sealed class KeyFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-keys-").FullName;
    private readonly RSA _key = TestKey.Orders.Rsa;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Both_formats_work_in_each_encoding_with_the_line_ends_of_Windows()
    {
        Encoding[] encodings = [Encoding.ASCII, Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode];
        foreach (var encoding in encodings)
        {
            foreach (var pem in new[] { _key.ExportPkcs8PrivateKeyPem(), _key.ExportRSAPrivateKeyPem() })
            {
                using var key = PrivateKey.Load(Save(pem, encoding));
                Assert.Equal(TestKey.Orders.Reader.Fingerprint, key.Fingerprint);
            }

            foreach (var pem in new[] { _key.ExportSubjectPublicKeyInfoPem(), _key.ExportRSAPublicKeyPem() })
            {
                var reader = SecretReader.Load(Save(pem, encoding));
                Assert.Equal(("node-1", TestKey.Orders.Reader.Fingerprint), (reader.Name, reader.Fingerprint));
            }
        }
    }

    [Fact]
    public void A_wrong_file_gets_one_sentence()
    {
        using var curve = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var small = RSA.Create(1024);
        var pem = _key.ExportPkcs8PrivateKeyPem();
        var protection = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1);
        (string Text, string Problem)[] files =
        [
            (_key.ExportSubjectPublicKeyInfoPem(), "is a public key, but the private key is needed."),
            (_key.ExportEncryptedPkcs8PrivateKeyPem("word", protection), "is protected by a passphrase;"),
            (curve.ExportPkcs8PrivateKeyPem(), "is not an RSA key;"),
            (curve.ExportECPrivateKeyPem(), "is not an RSA key;"),
            (PemEncoding.WriteString("OPENSSH PRIVATE KEY", [1]), "is an SSH key,"),
            (PemEncoding.WriteString("CERTIFICATE", [1]), "is a certificate,"),
            (small.ExportPkcs8PrivateKeyPem(), "has 1024 bits, but an RSA key must have 2048 to 8192;"),
            (pem[..500], "contains an incomplete or damaged key;"),
            ($"{pem}\n{pem}", "contains 2 keys,"),
            (string.Empty, "is not an RSA key in PEM format;"),
        ];
        foreach (var (text, problem) in files)
        {
            var path = Save(text);
            Refused($"{path} {problem}", () => PrivateKey.Load(path));
        }

        Refused("is a private key, but a public key is needed;", () => SecretReader.Load(Save(pem)));
        var unmarked = new UnicodeEncoding(bigEndian: false, byteOrderMark: false);
        Refused("UTF-16 without a byte order mark", () => PrivateKey.Load(Save(pem, unmarked)));
        Refused("is a directory.", () => PrivateKey.Load(_folder));
        Refused("does not exist.", () => PrivateKey.Load(Path.Combine(_folder, "none")));
        Refused("is the key itself.", () => PrivateKey.Load(pem));
        Refused("is the key itself.", () => PrivateKey.Load(Convert.ToBase64String(_key.ExportPkcs8PrivateKey())));
    }

    [Fact]
    public void Only_a_file_that_all_users_can_read_gets_a_warning()
    {
        if (!OperatingSystem.IsWindows())
        {
            // Kubernetes mounts a secret as a link.
            var path = TestKey.Orders.Save(_folder);
            var link = File.CreateSymbolicLink($"{path}.link", path).FullName;
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.GroupRead);
            using var closed = PrivateKey.Load(link);
            Assert.Null(closed.Warning);
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.OtherRead);
            using var open = PrivateKey.Load(link);
            Assert.Contains($"private key {link}", open.Warning, StringComparison.Ordinal);
            Assert.Contains("chmod 600", open.Warning, StringComparison.Ordinal);
        }
    }

    private static void Refused(string problem, Action load)
    {
        var message = Assert.Throws<SecretException>(load).Message;
        Assert.Contains(problem, message, StringComparison.Ordinal);
        Assert.DoesNotMatch("\n|[A-Za-z0-9+/]{64}", message);
    }

    private string Save(string pem, Encoding? encoding = null)
    {
        var path = Path.Combine(_folder, "Node_1.rsa.pem");
        File.WriteAllText(path, pem.ReplaceLineEndings("\r\n"), encoding ?? Encoding.ASCII);
        return path;
    }
}
