using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Sampan.Server.Options;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;

namespace Sampan.TestClusters;

/// <summary>
/// Certificates of one authority for servers and clients, and settings that use them. Each store listens at all
/// addresses, and others connect to <c>localhost</c>.
/// </summary>
public sealed class TlsFiles : IDisposable
{
    private readonly string _folder;

    /// <summary>Creates the files of a client and of no servers yet.</summary>
    public TlsFiles(string folder)
    {
        _folder = folder;
        Authority.Save(PathOf("client"), "client");
    }

    public TestAuthority Authority { get; } = new("authority");

    /// <summary>The file with the authority.</summary>
    public string AuthorityPath => PathOf("client", "authority.pem");

    public string PathOf(params string[] parts) => Path.Combine([_folder, "tls", .. parts]);

    /// <summary>What a client presents and accepts. Without a name it presents no certificate.</summary>
    public SslClientAuthenticationOptions Client(string? name = "client")
    {
        var options = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            },
        };
        options.CertificateChainPolicy.CustomTrustStore.ImportFromPem(Authority.Pem);
        if (name is not null)
        {
            var certificate = X509Certificate2.CreateFromPemFile(
                PathOf(name, "certificate.pem"), PathOf(name, "key.pem"));
            options.ClientCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true);
        }

        return options;
    }

    /// <summary>Returns the options of stores that use TLS everywhere, with new certificates.</summary>
    internal ServerOptions[] OptionsOf(int stores, params (string Name, string Value)[] more)
    {
        var ports = Ports.Take(2 * stores);
        var cluster = string.Join(',', Enumerable.Range(0, stores)
            .Select(store => $"store{store}={Url("localhost", ports[(2 * store) + 1])}"));
        return
        [
            .. Enumerable.Range(0, stores).Select(store => TestStore.From(
            [
                .. FlagsOf(store, cluster, (ports[2 * store], ports[(2 * store) + 1])).Concat(more)
                    .GroupBy(flag => flag.Name, StringComparer.Ordinal).Select(group => group.Last())
                    .Where(flag => flag.Value.Length > 0),
            ])),
        ];
    }

    /// <summary>Returns the options that the same store has without TLS.</summary>
    internal static ServerOptions WithoutTls(ServerOptions options)
    {
        return TestStore.From(
            ("name", options.Name), ("data-dir", options.DataPath),
            ("listen-client-urls", $"http://{options.ClientEndpoints[0]}"),
            ("advertise-client-urls", Plain(options.ClientUrls[0])),
            ("listen-peer-urls", $"http://{options.PeerEndpoint}"),
            ("initial-advertise-peer-urls", Plain(ClusterMember.Text(options.Self.PeerUrl))),
            ("initial-cluster", Plain(string.Join(',', options.Members))));

        static string Plain(string text) => text.Replace("https:", "http:", StringComparison.Ordinal);
    }

    /// <summary>Issues a certificate for <c>localhost</c>.</summary>
    public void Issue(string name, int days = 30) => Authority.Save(PathOf(name), name, "localhost", days);

    public void Dispose() => Authority.Dispose();

    private (string Name, string Value)[] FlagsOf(int store, string cluster, (int Client, int Peer) ports)
    {
        var name = $"store{store}";
        Issue(name);
        var (certificate, key) = (PathOf(name, "certificate.pem"), PathOf(name, "key.pem"));
        return
        [
            ("name", name), ("data-dir", Path.Combine(_folder, name)),
            ("listen-client-urls", Url("127.0.0.1", ports.Client)),
            ("listen-peer-urls", Url("127.0.0.1", ports.Peer)),
            ("advertise-client-urls", Url("localhost", ports.Client)),
            ("initial-advertise-peer-urls", Url("localhost", ports.Peer)), ("initial-cluster", cluster),
            ("cert-file", certificate), ("key-file", key), ("trusted-ca-file", AuthorityPath),
            ("client-cert-auth", "true"), ("peer-cert-file", certificate), ("peer-key-file", key),
            ("peer-trusted-ca-file", PathOf(name, "authority.pem")), ("peer-client-cert-auth", "true"),
        ];
    }

    private static string Url(string host, int port) =>
        $"https://{host}:{port.ToString(CultureInfo.InvariantCulture)}";
}
