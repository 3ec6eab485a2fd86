using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Sampan.Connections;

/// <summary>Reads the certificates that a client presents and trusts.</summary>
internal static class ClientTls
{
    /// <summary>The settings of TLS. The files are read now, and again after they have changed.</summary>
    /// <exception cref="ArgumentException">A file cannot be used.</exception>
    public static SslClientAuthenticationOptions Of(EtcdClientOptions options) => options.Tls
        ?? new RenewedTls(() => Read(options), options.TrustedCaFile, options.CertificateFile, options.KeyFile);

    private static SslClientAuthenticationOptions Read(EtcdClientOptions options)
    {
        var tls = new SslClientAuthenticationOptions();
        if (options.TrustedCaFile is { } authorities)
        {
            var policy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            Read(nameof(options.TrustedCaFile), authorities, () =>
            {
                policy.CustomTrustStore.ImportFromPemFile(authorities);
                return policy.CustomTrustStore.Count > 0
                    ? true
                    : throw new CryptographicException("it contains no certificate");
            });
            tls.CertificateChainPolicy = policy;
        }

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
