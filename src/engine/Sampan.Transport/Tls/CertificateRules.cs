using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Sampan.Base;

namespace Sampan.Transport.Tls;

/// <summary>Decides which certificates of other sides are accepted. It never changes.</summary>
internal sealed class CertificateRules
{
    private readonly TlsSettings _settings;
    private readonly X509Certificate2Collection _authorities;
    private readonly RevocationList? _revoked;

    /// <summary>
    /// Reads the authorities and the revocation lists. Throws <see cref="InvalidDataException"/> with a sentence.
    /// </summary>
    public CertificateRules(TlsSettings settings, TlsContents contents)
    {
        _settings = settings;
        _authorities = settings.Authority is { } file ? PemFile.Certificates(file, contents.TextOf(file)) : [];
        _revoked = settings.RevocationList is { } list ? new RevocationList(list, contents.BytesOf(list)) : null;
    }

    /// <summary>The authorities.</summary>
    public IEnumerable<X509Certificate2> Authorities => _authorities;

    /// <summary>Whether other sides need a certificate of an authority.</summary>
    public bool HasAuthority => _settings.Authority is not null;

    /// <summary>Whether another side with the same rules accepts the issuer of a chain, at any time.</summary>
    public bool IsIssuerTrusted(X509Chain chain) =>
        TrustedChain.EndsAt(chain, _authorities, ignored: X509ChainStatusFlags.NotTimeValid);

    /// <summary>The file with the authorities, for messages.</summary>
    public string AuthorityName => $"{_settings.Authority}";

    /// <summary>The rules for chains at a time.</summary>
    public X509ChainPolicy PolicyAt(DateTimeOffset time)
    {
        var policy = TrustedChain.PolicyOf(_authorities);
        policy.VerificationTime = time.LocalDateTime;

        // Otherwise a certificate could make this process send requests to any address that it names.
        policy.DisableCertificateDownloads = true;
        return policy;
    }

    /// <summary>
    /// The rules for those that connect. Either of two stores opens their connection, so a store has a certificate for
    /// both uses. Without this, a certificate that the same authority has issued for a client would connect as a store.
    /// </summary>
    public X509ChainPolicy PolicyForAcceptedAt(DateTimeOffset time)
    {
        var policy = PolicyAt(time);
        if (_settings is { IsMutual: true, ClientCertificate: null })
        {
            policy.ApplicationPolicy.Add(new Oid(CertificateSet.ServerUsage));
            policy.ApplicationPolicy.Add(new Oid(CertificateSet.ClientUsage));
        }

        return policy;
    }

    /// <summary>Whether a certificate is accepted. If not, the action gets the reason.</summary>
    public bool IsAccepted(RemoteCertificate remote, DateTimeOffset time, Action<string> refuse)
    {
        if (!HasAuthority)
        {
            return true;
        }

        if (remote is not { Certificate: X509Certificate2 certificate, Chain: { } chain })
        {
            refuse("the other side presented no certificate");
            return false;
        }

        if (ProblemOf(certificate, chain, remote, time) is not { } problem)
        {
            return true;
        }

        refuse($"the certificate of {_settings.OtherSide}, {CertificateProblems.NameOf(certificate)}, {problem}");
        return false;
    }

    private string? ProblemOf(
        X509Certificate2 certificate, X509Chain chain, RemoteCertificate remote, DateTimeOffset time)
    {
        if (remote.Errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors)
            && !TrustedChain.EndsAt(chain, _authorities))
        {
            return CertificateProblems.OfChain(chain, certificate, AuthorityName, time);
        }

        if (remote.Host is not null && !CertificateProblems.IsValidFor(certificate, remote.Host))
        {
            return CertificateProblems.OfHost(certificate, remote.Host);
        }

        if ((remote.Errors & ~SslPolicyErrors.RemoteCertificateChainErrors) != SslPolicyErrors.None)
        {
            return $"is not valid: {remote.Errors}";
        }

        if (_revoked is not null && chain.ChainElements.Any(element => _revoked.Contains(element.Certificate)))
        {
            return $"or one of its authorities is revoked in {_settings.RevocationList}";
        }

        return IsAllowed(certificate) ? null : $"has none of the names that are allowed: {AllowedText()}";
    }

    private bool IsAllowed(X509Certificate2 certificate) =>
        (_settings.AllowedNames.Count == 0 || _settings.AllowedNames.Contains(
            CertificateProblems.CommonNameOf(certificate), StringComparer.Ordinal))
        && (_settings.AllowedHosts.Count == 0
            || _settings.AllowedHosts.Any(host => CertificateProblems.IsValidFor(certificate, host)));

    private string AllowedText() => string.Join(", ", _settings.AllowedNames.Concat(_settings.AllowedHosts));
}
