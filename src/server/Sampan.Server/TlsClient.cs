using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Sampan.Base;
using Sampan.Transport.Tls;

namespace Sampan.Server;

/// <summary>TLS for a command that is only a client of servers, with the options of etcdctl.</summary>
internal sealed class TlsClient
{
    /// <summary>The file of <c>--cacert</c> with the authorities of servers; null: those of the system.</summary>
    public string? AuthorityPath { get; init; }

    /// <summary>The file of <c>--cert</c> with the certificate of this client; null: none.</summary>
    public string? CertificatePath { get; init; }

    /// <summary>The file of <c>--key</c> with the private key of the certificate.</summary>
    public string? KeyPath { get; init; }

    /// <summary>Whether any certificate of a server is accepted.</summary>
    public bool IsUnchecked { get; init; }

    /// <summary>
    /// Reads the files. Throws <see cref="InvalidDataException"/> with a sentence if they cannot be used. If a server's
    /// certificate is refused, the connection fails with an <see cref="AuthenticationException"/> that says why.
    /// </summary>
    public SslClientAuthenticationOptions Open(TimeProvider time)
    {
        var (authority, certificate, key) =
            (FileOf(AuthorityPath, "--cacert"), FileOf(CertificatePath, "--cert"), FileOf(KeyPath, "--key"));
        var contents = new TlsContents(
            new TlsSettings { Authority = authority, Certificate = certificate, Key = key });
        var authorities = authority is null
            ? []
            : PemFile.Certificates(authority, contents.TextOf(authority));
        var options = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = PolicyOf(authorities),
            RemoteCertificateValidationCallback = (sender, server, chain, errors) =>
                IsUnchecked || errors == SslPolicyErrors.None
                    || IsAccepted(new(server, chain, errors, (sender as SslStream)?.TargetHostName), authorities, time),
        };
        if (certificate is not null && key is not null)
        {
            options.ClientCertificateContext = ContextOf(certificate, key, contents);
        }

        return options;
    }

    private static SslStreamCertificateContext ContextOf(TlsFile certificate, TlsFile key, TlsContents contents)
    {
        try
        {
            var own = OwnCertificate.Of(certificate, key, contents);
            return SslStreamCertificateContext.Create(own.Certificate, own.Chain, offline: true);
        }
        catch (CryptographicException exception)
        {
            throw Damaged(certificate, exception);
        }
        catch (PlatformNotSupportedException exception)
        {
            throw Damaged(certificate, exception);
        }
    }

    private static InvalidDataException Damaged(TlsFile certificate, Exception cause) =>
        new($"{certificate} contains a damaged certificate, or one of an unsupported kind", cause);

    private static TlsFile? FileOf(string? path, string option) => path switch
    {
        null => null,
        "" => throw new InvalidDataException($"{option} is empty"),
        _ => new TlsFile(path, option),
    };

    private static X509ChainPolicy PolicyOf(X509Certificate2Collection authorities)
    {
        var policy = TrustedChain.PolicyOf(authorities.Count > 0 ? authorities : null);
        policy.DisableCertificateDownloads = true;
        return policy;
    }

    // Throws instead of returning false, because the exception reaches the caller of the request.
    private bool IsAccepted(RemoteCertificate server, X509Certificate2Collection authorities, TimeProvider time)
    {
        if (server is not { Certificate: X509Certificate2 certificate, Chain: { } chain })
        {
            throw new AuthenticationException("the server presented no certificate");
        }

        var problem = server.Errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors)
            && !TrustedChain.EndsAt(chain, authorities)
                ? CertificateProblems.OfChain(
                    chain, certificate, AuthorityPath ?? "the files of the system (--cacert)", time.GetUtcNow())
            : server.Errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
                ? CertificateProblems.OfHost(certificate, server.Host ?? "this host")
            : null;
        return problem is null
            ? true
            : throw new AuthenticationException(
                $"the certificate of the server, {CertificateProblems.NameOf(certificate)}, {problem}");
    }
}
