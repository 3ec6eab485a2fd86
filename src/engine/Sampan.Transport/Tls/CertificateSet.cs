using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Sampan.Transport.Tls;

/// <summary>
/// The own certificates with their keys and intermediate certificates, and the rules for those of other sides, as they
/// were in the files at one time. It never changes.
/// </summary>
internal sealed class CertificateSet
{
    /// <summary>The extended key usage for servers.</summary>
    public const string ServerUsage = "1.3.6.1.5.5.7.3.1";

    /// <summary>The extended key usage for clients.</summary>
    public const string ClientUsage = "1.3.6.1.5.5.7.3.2";

    private readonly TlsSettings _settings;
    private readonly X509Certificate2 _own;
    private readonly SslStreamCertificateContext _context;
    private readonly SslStreamCertificateContext _clientContext;
    private readonly X509Certificate2Collection _chains = [];
    private readonly CipherSuitesPolicy? _cipherSuites;

    /// <summary>
    /// Creates a set from the contents of its files. Throws <see cref="InvalidDataException"/> with a sentence if other
    /// sides would not accept it.
    /// </summary>
    public CertificateSet(TlsSettings settings, TlsContents contents, DateTimeOffset time)
    {
        _settings = settings;
        Rules = new CertificateRules(settings, contents);
        _cipherSuites = CipherSuites.PolicyOf(settings.CipherSuites);
        if (settings.Certificate is null || settings.Key is null)
        {
            _own = X509Certificate2.CreateFromPem(contents.SelfSignedPem, contents.SelfSignedPem);
            _context = _clientContext = SslStreamCertificateContext.Create(_own, additionalCertificates: null, true);
            Validities = CertificateValidity.Of([_own], chains: [], [.. Rules.Authorities], time);
            return;
        }

        var hasClient = settings is { ClientCertificate: not null, ClientKey: not null };
        var usage = hasClient ? new[] { ServerUsage } : [ServerUsage, ClientUsage];
        (_own, _context) = Load(settings.Certificate, settings.Key, usage, contents, time);
        _clientContext = settings is { ClientCertificate: { } certificate, ClientKey: { } key }
            ? Load(certificate, key, [ClientUsage], contents, time).Context
            : _context;
        Validities = CertificateValidity.Of(
            [_own, _clientContext.TargetCertificate], [.. _chains], [.. Rules.Authorities], time);
        if (settings.OwnHost is { } host && !CertificateProblems.IsValidFor(_own, host))
        {
            throw new InvalidDataException(
                $"the certificate in {settings.Certificate} {CertificateProblems.OfHost(_own, host)}; other stores "
                + "connect to this address");
        }

        if (settings is { OwnHost: { } own, ChecksHosts: true }
            && !CertificateProblems.IsValidFor(_clientContext.TargetCertificate, own))
        {
            throw new InvalidDataException(
                $"the certificate in {settings.ClientCertificate} "
                + $"{CertificateProblems.OfHost(_clientContext.TargetCertificate, own)}; add this host to it, or list "
                + "the common names of the members in peer-cert-allowed-cn");
        }
    }

    /// <summary>The rules for the certificates of other sides.</summary>
    public CertificateRules Rules { get; }

    /// <summary>The certificates that connections depend on, in the order in which they expire.</summary>
    public IReadOnlyList<CertificateValidity> Validities { get; }

    /// <summary>
    /// Returns the options for a connection that the other side has opened. The action gets the reason if its
    /// certificate is refused.
    /// </summary>
    public SslServerAuthenticationOptions ForAccepted(DateTimeOffset time, Action<string> refuse) => new()
    {
        ServerCertificateContext = _context,
        ClientCertificateRequired = Rules.HasAuthority,
        CertificateChainPolicy = Rules.PolicyForAcceptedAt(time),
        EnabledSslProtocols = _settings.Protocols,
        CipherSuitesPolicy = _cipherSuites,
        // Each connection proves the certificates again, because they may have expired or changed.
        AllowTlsResume = !Rules.HasAuthority,
        AllowRenegotiation = false,
        RemoteCertificateValidationCallback = (_, remote, chain, errors) =>
            Rules.IsAccepted(new RemoteCertificate(remote, chain, errors, Host: null), time, refuse),
    };

    /// <summary>Returns the options for a connection that this side opens to a host.</summary>
    public SslClientAuthenticationOptions ForOpened(string host, DateTimeOffset time, Action<string> refuse) => new()
    {
        TargetHost = host,
        ClientCertificateContext = _clientContext,
        CertificateChainPolicy = Rules.PolicyAt(time),
        EnabledSslProtocols = _settings.Protocols,
        CipherSuitesPolicy = _cipherSuites,
        AllowTlsResume = false,
        AllowRenegotiation = false,
        RemoteCertificateValidationCallback = (_, remote, chain, errors) =>
            Rules.IsAccepted(new RemoteCertificate(remote, chain, errors, host), time, refuse),
    };

    /// <summary>Why no other side accepts the own certificate at this time; null if its time is valid.</summary>
    public string? OwnProblemAt(DateTimeOffset time) => CertificateProblems.OfTime(_own, time) is { } problem
        ? $"the certificate of this store{(_settings.Certificate is { } file ? $" in {file}" : string.Empty)} {problem}"
        : null;

    private (X509Certificate2 Certificate, SslStreamCertificateContext Context) Load(
        TlsFile file, TlsFile keyFile, string[] usage, TlsContents contents, DateTimeOffset time)
    {
        var (own, chain) = OwnCertificate.Of(file, keyFile, contents);
        _chains.AddRange(chain);
        if (_settings.IsTimeChecked && CertificateProblems.OfTime(own, time) is { } problem)
        {
            throw new InvalidDataException($"the certificate in {file} {problem}");
        }

        if (_settings.IsMutual)
        {
            CheckIssuer(own, file, chain, usage);
        }

        // The authorities are not passed too: then OpenSSL also checks the signatures of other sides, and a wrong one
        // ends the handshake without a reason.
        return (own, SslStreamCertificateContext.Create(own, chain, offline: true));
    }

    private void CheckIssuer(
        X509Certificate2 own, TlsFile file, X509Certificate2Collection intermediates, string[] usage)
    {
        // When it was issued, the certificates of its authorities were valid too.
        var time = new DateTimeOffset(own.NotBefore);
        using var chain = new X509Chain();
        chain.ChainPolicy = Rules.PolicyAt(time);
        chain.ChainPolicy.ExtraStore.AddRange(intermediates);
        chain.ChainPolicy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        foreach (var one in usage)
        {
            chain.ChainPolicy.ApplicationPolicy.Add(new Oid(one));
        }

        if (!chain.Build(own) && !Rules.IsIssuerTrusted(chain))
        {
            var problem = CertificateProblems.OfChain(chain, own, Rules.AuthorityName, time);
            throw new InvalidDataException($"the certificate in {file} {problem}");
        }
    }
}
