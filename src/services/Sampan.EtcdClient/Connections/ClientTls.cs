using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Sampan.Base;

namespace Sampan.Connections;

/// <summary>Reads the certificates that a client presents and trusts.</summary>
internal static class ClientTls
{
    /// <summary>The settings of TLS. The files are read now, and again after they have changed.</summary>
    /// <exception cref="ArgumentException">A file cannot be used.</exception>
    public static SslClientAuthenticationOptions Of(EtcdClientOptions options) => options.Tls
        ?? new RenewedTls(() => Read(options), options.TrustedCaFile, options.CertificateFile, options.KeyFile);

    /// <summary>Returns settings that trust these authorities, or those of the system if this is null.</summary>
    public static SslClientAuthenticationOptions Trusting(X509Certificate2Collection? authorities) =>
        authorities is null ? new() : new()
        {
            CertificateChainPolicy = TrustedChain.PolicyOf(authorities),

            // An exception reaches the caller of the request, and false would give it no reason.
            RemoteCertificateValidationCallback = (_, _, chain, errors) =>
                FindProblem(chain, errors, authorities) is { } problem
                    ? throw new AuthenticationException($"The remote certificate is invalid: {problem}")
                    : true,
        };

    private static string? FindProblem(X509Chain? chain, SslPolicyErrors errors, X509Certificate2Collection trusted) =>
        errors == SslPolicyErrors.None ? null
        : errors != SslPolicyErrors.RemoteCertificateChainErrors || chain is null ? $"{errors}"
        : TrustedChain.EndsAt(chain, trusted) ? null
        : $"its certificate chain has the errors {string.Join(", ", chain.ChainStatus.Select(one => one.Status))}";

    private static SslClientAuthenticationOptions Read(EtcdClientOptions options)
    {
        var path = options.TrustedCaFile;
        var tls = Trusting(path is null ? null : Read(nameof(options.TrustedCaFile), path, () =>
        {
            var authorities = new X509Certificate2Collection();
            authorities.ImportFromPemFile(path);
            return authorities.Count > 0 ? authorities : throw new CryptographicException("it contains no certificate");
        }));
        if (options.CertificateFile is { } certificate)
        {
            tls.ClientCertificateContext = Read(nameof(options.CertificateFile), certificate, () =>
            {
                var chain = new X509Certificate2Collection();
                chain.ImportFromPemFile(certificate);
                return SslStreamCertificateContext.Create(
                    X509Certificate2.CreateFromPemFile(certificate, options.KeyFile), chain, offline: true);
            });
        }

        return tls;
    }

    private static T Read<T>(string setting, string path, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (IOException exception)
        {
            throw Unusable(setting, path, exception);
        }
        catch (UnauthorizedAccessException exception)
        {
            throw Unusable(setting, path, exception);
        }
        catch (CryptographicException exception)
        {
            throw Unusable(setting, path, exception);
        }
    }

    private static ArgumentException Unusable(string setting, string path, Exception cause) =>
        new($"{setting} is \"{path}\"; it cannot be used: {cause.Message}", setting, cause);
}
