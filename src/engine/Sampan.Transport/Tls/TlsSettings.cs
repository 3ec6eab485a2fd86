using System.Net.Security;
using System.Security.Authentication;

namespace Sampan.Transport.Tls;

/// <summary>What one side of TLS connections presents, and which certificates of other sides it accepts.</summary>
internal sealed record TlsSettings
{
    /// <summary>The file with the own certificate and the intermediate ones. Null: a self-signed certificate.</summary>
    public TlsFile? Certificate { get; init; }

    /// <summary>The file with the private key of <see cref="Certificate"/>.</summary>
    public TlsFile? Key { get; init; }

    /// <summary>The file with the certificate for connections that this side opens. Null: the same one.</summary>
    public TlsFile? ClientCertificate { get; init; }

    /// <summary>The file with the private key of <see cref="ClientCertificate"/>.</summary>
    public TlsFile? ClientKey { get; init; }

    /// <summary>
    /// The file with the authorities whose certificates are accepted. Null: the certificates of other sides are not
    /// checked, and not requested from those that connect.
    /// </summary>
    public TlsFile? Authority { get; init; }

    /// <summary>The file with the revocation lists, PEM or DER. Null: no certificate is revoked.</summary>
    public TlsFile? RevocationList { get; init; }

    /// <summary>If there are any, another side must have one of these common names.</summary>
    public IReadOnlyList<string> AllowedNames { get; init; } = [];

    /// <summary>If there are any, the certificate of another side must be valid for one of these hosts.</summary>
    public IReadOnlyList<string> AllowedHosts { get; init; } = [];

    /// <summary>Creates the certificate if <see cref="Certificate"/> is null.</summary>
    public SelfSignedCertificate? SelfSigned { get; init; }

    /// <summary>
    /// Whether the other sides use the same authorities. Then the own certificate must be one that they accept.
    /// </summary>
    public bool IsMutual { get; init; }

    /// <summary>Whether an expired certificate is refused when it is read.</summary>
    public bool IsTimeChecked { get; init; }

    /// <summary>The host to which other sides connect, if the own certificate must be valid for it.</summary>
    public string? OwnHost { get; init; }

    /// <summary>The allowed versions of TLS.</summary>
    public SslProtocols Protocols { get; init; } = SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>The allowed cipher suites of TLS 1.2; empty: the defaults of the system.</summary>
    public IReadOnlyList<TlsCipherSuite> CipherSuites { get; init; } = [];

    /// <summary>What messages call the other side.</summary>
    public string OtherSide { get; init; } = "the other store";

    /// <summary>Whether a store that connects needs a certificate for its host. Allowed names replace this.</summary>
    public bool ChecksHosts => Authority is not null && AllowedNames.Count == 0 && AllowedHosts.Count == 0;

    /// <summary>All files.</summary>
    public IEnumerable<TlsFile> Files =>
        new[] { Certificate, Key, ClientCertificate, ClientKey, Authority, RevocationList }.OfType<TlsFile>();

    /// <summary>The files with certificates.</summary>
    public IEnumerable<TlsFile> Certificates =>
        new[] { Certificate, ClientCertificate, Authority }.OfType<TlsFile>();

    /// <summary>The settings for connections between stores with these files.</summary>
    public static TlsSettings Of(PeerCertificates files, string? ownHost) => new()
    {
        Certificate = new TlsFile(files.CertificatePath),
        Key = new TlsFile(files.KeyPath),
        Authority = new TlsFile(files.AuthorityPath),
        IsMutual = true,
        OwnHost = ownHost,
    };
}
