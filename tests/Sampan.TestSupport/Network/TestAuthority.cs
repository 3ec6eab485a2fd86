using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Sampan.TestSupport.Network;

/// <summary>An authority that issues certificates for tests, and saves them as files.</summary>
public sealed class TestAuthority : IDisposable
{
    private readonly X509Certificate2 _root;

    /// <summary>Creates an authority that expires in a number of days.</summary>
    public TestAuthority(string name, int days = 400)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        _root = RequestOf(name, key, isAuthority: true)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-400), DateTimeOffset.UtcNow.AddDays(days));
    }

    private TestAuthority(X509Certificate2 certificate) => _root = certificate;

    /// <summary>Its own certificate in PEM format.</summary>
    public string Pem => _root.ExportCertificatePem();

    /// <summary>Creates an authority below this one.</summary>
    public TestAuthority Delegate(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = RequestOf(name, key, isAuthority: true).Create(
            _root,
            DateTimeOffset.UtcNow.AddDays(-399),
            DateTimeOffset.UtcNow.AddDays(399),
            RandomNumberGenerator.GetBytes(8));
        return new TestAuthority(certificate.CopyWithPrivateKey(key));
    }

    /// <summary>
    /// Issues a certificate that is valid for a host until a number of days from now. Returns it in PEM format.
    /// </summary>
    public string Issue(
        string name, AsymmetricAlgorithm key, string host = "127.0.0.1", int days = 30, string? usage = null)
    {
        var request = RequestOf(name, key, isAuthority: false);
        var names = new SubjectAlternativeNameBuilder();
        if (IPAddress.TryParse(host, out var address))
        {
            names.AddIpAddress(address);
        }
        else
        {
            names.AddDnsName(host);
        }

        request.CertificateExtensions.Add(names.Build());
        if (usage is not null)
        {
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(usage)], critical: false));
        }

        using var certificate = request.Create(
            _root.SubjectName,
            X509SignatureGenerator.CreateForECDsa(_root.GetECDsaPrivateKey() ?? throw new InvalidOperationException()),
            DateTimeOffset.UtcNow.AddDays(days - 100),
            DateTimeOffset.UtcNow.AddDays(days),
            RandomNumberGenerator.GetBytes(8));
        return certificate.ExportCertificatePem();
    }

    /// <summary>Issues a certificate with a new key, and saves both with the authority in a folder.</summary>
    public void Save(string folder, string name, string host = "127.0.0.1", int days = 30)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        Directory.CreateDirectory(folder);
        File.WriteAllText(Path.Combine(folder, "certificate.pem"), Issue(name, key, host, days));
        File.WriteAllText(Path.Combine(folder, "key.pem"), key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(Path.Combine(folder, "authority.pem"), Pem);
    }

    /// <summary>Returns a list, in DER format, that revokes certificates in PEM format.</summary>
    public byte[] Revoke(params string[] certificates)
    {
        var list = new CertificateRevocationListBuilder();
        foreach (var pem in certificates)
        {
            using var certificate = X509Certificate2.CreateFromPem(pem);
            list.AddEntry(certificate);
        }

        var key = X509SignatureGenerator.CreateForECDsa(
            _root.GetECDsaPrivateKey() ?? throw new InvalidOperationException());
        var identifier = X509AuthorityKeyIdentifierExtension.CreateFromIssuerNameAndSerialNumber(
            _root.SubjectName, _root.SerialNumberBytes.Span);
        return list.Build(
            _root.SubjectName, key, 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256, identifier);
    }

    /// <inheritdoc/>
    public void Dispose() => _root.Dispose();

    private static CertificateRequest RequestOf(string name, AsymmetricAlgorithm key, bool isAuthority)
    {
        var request = key is RSA rsa
            ? new CertificateRequest($"CN={name}", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            : new CertificateRequest($"CN={name}", (ECDsa)key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, critical: true));
        return request;
    }
}
