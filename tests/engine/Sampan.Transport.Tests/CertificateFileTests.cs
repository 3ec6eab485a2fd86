using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Sampan.Base;
using Sampan.TestSupport.Network;

namespace Sampan.Transport.Tests;

/// <summary>
/// Purpose: certificate files are read as people and tools save them, and a mistake is named before a port is opened.
/// </summary>
public sealed class CertificateFileTests : IDisposable
{
    private const string ServerOnly = "1.3.6.1.5.5.7.3.1";

    private readonly TlsStores _stores = new();
    private readonly PeerCertificates _files;

    /// <summary>Creates valid files.</summary>
    public CertificateFileTests() => _files = _stores.FilesOf(1);

    [Fact]
    [Trait("Level", "Slow")]
    public void Files_may_have_other_line_ends_marks_and_comments()
    {
        foreach (var path in (string[])[_files.CertificatePath, _files.KeyPath, _files.AuthorityPath])
        {
            var text = $"Bag Attributes\n  name: store ü\n# note\n\n{File.ReadAllText(path)}\nend";
            File.WriteAllText(path, text.ReplaceLineEndings("\r\n"), Encoding.UTF8);
        }

        Open();
        File.WriteAllText(_files.KeyPath, File.ReadAllText(_files.KeyPath), Encoding.Unicode);
        Open();
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void Keys_may_have_any_common_format()
    {
        using var rsa = RSA.Create(2048);
        File.WriteAllText(_files.CertificatePath, _stores.Authority.Issue("rsa", rsa));
        Open(key: rsa.ExportRSAPrivateKeyPem());
        Open(key: rsa.ExportPkcs8PrivateKeyPem());
        using var curve = ECDsa.Create(ECCurve.NamedCurves.nistP384);
        File.WriteAllText(_files.CertificatePath, _stores.Authority.Issue("curve", curve));
        // openssl ecparam writes the parameters first.
        const string Parameters = "-----BEGIN EC PARAMETERS-----\nBgUrgQQAIg==\n-----END EC PARAMETERS-----\n";
        Open(key: Parameters + curve.ExportECPrivateKeyPem());
        Open(key: curve.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>Files are often joined without a line end between them.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void The_chain_and_several_authorities_may_be_in_one_file()
    {
        using var middle = _stores.Authority.Delegate("middle");
        using var other = new TestAuthority("other");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var own = middle.Issue("store-1", key);
        File.WriteAllText(_files.KeyPath, key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(_files.AuthorityPath, $"{other.Pem}{_stores.Authority.Pem}");
        foreach (var chain in (string[])[
            $"{own}{middle.Pem}", $"{own}\n{middle.Pem}\n{_stores.Authority.Pem}", $"{middle.Pem}\uFEFF{own}"])
        {
            File.WriteAllText(_files.CertificatePath, chain);
            Open();
        }

        var two = new TestHandler(2, 20);
        var one = new TestHandler(1, 10);
        _stores.Start(1, one, (2, _stores.Start(2, two)));
        one.Hear("connected 2");
        File.WriteAllText(_files.CertificatePath, own);
        AssertRefused($"the certificate in {_files.CertificatePath} was issued by CN=middle, which is not an ");
    }

    [Fact]
    public void A_mistake_is_named_before_a_port_is_opened()
    {
        var (certificate, key) = (File.ReadAllText(_files.CertificatePath), File.ReadAllText(_files.KeyPath));
        File.WriteAllText(_files.CertificatePath, certificate[..^40]);
        AssertRefused($"{_files.CertificatePath} contains an incomplete certificate");
        File.WriteAllText(_files.CertificatePath, key);
        AssertRefused($"{_files.CertificatePath} contains no certificate in PEM format");
        File.WriteAllBytes(_files.CertificatePath, Encoding.Unicode.GetBytes(certificate));
        AssertRefused($"{_files.CertificatePath}: line 1 has NUL characters");
        File.WriteAllText(_files.CertificatePath, certificate);
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        File.WriteAllText(_files.KeyPath, other.ExportPkcs8PrivateKeyPem());
        AssertRefused(
            $"the private key in {_files.KeyPath} does not belong to the certificate in {_files.CertificatePath}");
        File.WriteAllText(
            _files.KeyPath,
            other.ExportEncryptedPkcs8PrivateKeyPem("x", new PbeParameters(
                PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1)));
        AssertRefused($"{_files.KeyPath} contains a private key with a password");
        File.WriteAllText(_files.CertificatePath, _stores.Authority.Issue("store-1", other, usage: ServerOnly));
        File.WriteAllText(_files.KeyPath, other.ExportPkcs8PrivateKeyPem());
        AssertRefused(
            $"the certificate in {_files.CertificatePath} does not allow this use: its extended key ");
        File.Delete(_files.KeyPath);
        AssertRefused($"{_files.KeyPath} cannot be read: ");
        Assert.Throws<ArgumentException>(
            () => TlsStores.OptionsOf(1, _files with { KeyPath = " " }).Validate());
    }

    /// <summary>The damage is inside a certificate whose encoding is correct.</summary>
    [Fact]
    public void A_certificate_with_a_damaged_key_is_refused()
    {
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(_files.CertificatePath);
        var bytes = certificate.RawData;
        var key = certificate.PublicKey.EncodedKeyValue.RawData;
        bytes.AsSpan(bytes.AsSpan().IndexOf(key) + 1, 32).Fill(0xFF);
        File.WriteAllText(_files.CertificatePath, PemEncoding.WriteString("CERTIFICATE", bytes));
        AssertRefused($"{_files.CertificatePath} or {_files.AuthorityPath} contains a damaged certificate");
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void The_certificate_must_be_valid_for_the_address_that_is_reported_to_others()
    {
        var options = TlsStores.OptionsOf(1, _files);
        Open(options with { AdvertisedAddress = "127.0.0.1:7001" });
        var failure = Assert.Throws<ArgumentException>(
            () => Open(options with { AdvertisedAddress = "store-1.example:7001" }));
        Assert.Contains("not valid for store-1.example", failure.Message, StringComparison.Ordinal);
        Assert.Contains("127.0.0.1", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>Deletes the files.</summary>
    public void Dispose() => _stores.Dispose();

    private void AssertRefused(string reason)
    {
        var failure = Assert.Throws<ArgumentException>(() => Open());
        Assert.StartsWith($"Certificates cannot be used: {reason}", failure.Message, StringComparison.Ordinal);
    }

    private void Open(string? key = null)
    {
        if (key is not null)
        {
            File.WriteAllText(_files.KeyPath, key);
        }

        Open(TlsStores.OptionsOf(1, _files));
    }

    private void Open(PeerTransportOptions options) =>
        new PeerTransport(options, _stores.Time, new Prng(1), new TestHandler(1, 10)).Dispose();
}
