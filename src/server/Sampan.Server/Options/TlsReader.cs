using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using Sampan.Transport.Tls;

namespace Sampan.Server.Options;

/// <summary>
/// Reads the settings for TLS, but not the files. All methods throw <see cref="SettingException"/> for settings that
/// contradict each other, and for those that would have no effect although they protect data.
/// </summary>
internal sealed class TlsReader
{
    private const int YearsMax = 100;
    private const string ClientUrls = "listen-client-urls";
    private const string PeerUrls = "listen-peer-urls";

    private readonly Settings _settings;
    private readonly SettingReader _reader;

    /// <summary>Creates a reader of these settings.</summary>
    public TlsReader(Settings settings, SettingReader reader)
    {
        _settings = settings;
        _reader = reader;
    }

    /// <summary>How long self-signed certificates are valid.</summary>
    public int SelfSignedYears => (int)_reader.Number("self-signed-cert-validity", 1, YearsMax);

    /// <summary>Returns the settings for the client ports; null if none of them uses TLS.</summary>
    public TlsSettings? Clients(IReadOnlyList<Uri> urls)
    {
        string[] names =
        [
            "cert-file", "key-file", "client-cert-auth", "trusted-ca-file", "client-cert-allowed-cn",
            "client-cert-allowed-hostname", "client-crl-file", "auto-tls",
        ];
        if (!urls.Any(IsTls))
        {
            RequireNone(names, ClientUrls);
            return null;
        }

        var tls = Read(string.Empty, "client-", ClientUrls) with { OtherSide = "the client" };
        if (tls.Authority is null)
        {
            RequireUnset("trusted-ca-file", "client-cert-auth", names[4], names[5], names[6]);
        }

        return tls;
    }

    /// <summary>Returns the settings for connections between members; null if they do not use TLS.</summary>
    public TlsSettings? Peers(
        IReadOnlyList<Uri> listen, IReadOnlyList<ClusterMember> members, ClusterMember self, bool hasPeers)
    {
        const string Authority = "peer-trusted-ca-file";
        string[] names =
        [
            "peer-cert-file", "peer-key-file", "peer-client-cert-file", "peer-client-key-file", "peer-client-cert-auth",
            Authority, "peer-cert-allowed-cn", "peer-cert-allowed-hostname", "peer-crl-file", "peer-auto-tls",
        ];
        if (members.FirstOrDefault(
            member => listen.Any(url => IsTls(url) != IsTls(member.PeerUrl))) is { } other)
        {
            throw _settings.Wrong(
                PeerUrls,
                $"a URL with {other.PeerUrl.Scheme}://, as --initial-advertise-peer-urls and --initial-cluster have "
                + $"({other}): all members use TLS, or none does");
        }

        if (!IsTls(listen[0]))
        {
            RequireNone(names, PeerUrls);
            return null;
        }

        var tls = Read("peer-", "peer-", PeerUrls);
        if (tls.Certificate is null)
        {
            RequireUnset("peer-cert-file", [.. names[2..9]]);
            return tls;
        }

        RequirePair("peer-client-cert-file", "peer-client-key-file");

        // At a restart, the members are only this one. The others would refuse its connections for a wrong host.
        var needsHost = members.Count > 1 || (hasPeers && tls.ChecksHosts);
        return tls with
        {
            Authority = tls.Authority ?? throw _settings.Wrong(
                "peer-cert-file", $"given with --{Authority}, the CA certificates that verify members"),
            ClientCertificate = _reader.File("peer-client-cert-file"),
            ClientKey = _reader.File("peer-client-key-file"),
            IsMutual = true,
            OwnHost = needsHost ? UrlHost.Of(self.PeerUrl) : null,
        };
    }

    /// <summary>
    /// Whether other machines can connect as members without a certificate, and no setting states that they may. A
    /// port with TLS checks certificates, or has <c>peer-auto-tls</c>, which states that it does not.
    /// </summary>
    public bool IsPeerPortUndecided(IEnumerable<IPEndPoint> endpoints)
    {
        const string Check = "peer-client-cert-auth";
        var isLocal = endpoints.All(endpoint => IPAddress.IsLoopback(endpoint.Address));
        var hasTls = _reader.Urls(PeerUrls).Exists(IsTls);
        var isWaived = _settings.IsGiven(Check) && !_reader.Switch(Check);
        return !isLocal && !hasTls && !isWaived;
    }

    /// <summary>Whether a URL uses TLS.</summary>
    public static bool IsTls(Uri url) => string.Equals(url.Scheme, Uri.UriSchemeHttps, StringComparison.Ordinal);

    private TlsSettings Read(string prefix, string othersPrefix, string urls)
    {
        var (certificate, key) = ($"{prefix}cert-file", $"{prefix}key-file");
        RequirePair(certificate, key);
        if (!_settings.IsGiven(certificate) && !_reader.Switch($"{prefix}auto-tls"))
        {
            throw _settings.Wrong(
                urls,
                $"used with --{certificate} and --{key} (or --{prefix}auto-tls) when a URL begins with https://");
        }

        var (names, hosts) = ($"{othersPrefix}cert-allowed-cn", $"{othersPrefix}cert-allowed-hostname");
        if (_settings.IsGiven(names) && _settings.IsGiven(hosts))
        {
            throw _settings.Wrong(names, $"given without --{hosts}, or the other way round");
        }

        var protocols = Protocols();
        return new TlsSettings
        {
            Certificate = _reader.File(certificate),
            Key = _reader.File(key),
            Authority = _reader.File($"{prefix}trusted-ca-file"),
            RevocationList = _reader.File($"{othersPrefix}crl-file"),
            AllowedNames = _reader.List(names),
            AllowedHosts = _reader.List(hosts),
            Protocols = protocols,
            CipherSuites = Suites(protocols),
            IsTimeChecked = true,
        };
    }

    private SslProtocols Protocols()
    {
        const string Least = "tls-min-version";
        const string Most = "tls-max-version";
        var (least, most) = (Version(Least), Version(Most));
        return (least, most) switch
        {
            (SslProtocols.Tls13, SslProtocols.Tls12) =>
                throw _settings.Wrong(Least, $"at most --{Most}, which is {_settings[Most]}"),
            (SslProtocols.Tls13, _) => SslProtocols.Tls13,
            (_, SslProtocols.Tls12) => SslProtocols.Tls12,
            _ => SslProtocols.Tls12 | SslProtocols.Tls13,
        };
    }

    private SslProtocols Version(string name) => _settings[name] switch
    {
        "" => SslProtocols.None,
        "TLS1.2" => SslProtocols.Tls12,
        "TLS1.3" => SslProtocols.Tls13,
        _ => throw _settings.Wrong(name, "TLS1.2 or TLS1.3"),
    };

    private List<TlsCipherSuite> Suites(SslProtocols protocols)
    {
        const string Name = "cipher-suites";
        var names = _reader.List(Name);
        return names.Count > 0 && protocols == SslProtocols.Tls13
            ? throw _settings.Wrong(Name, "unset if only TLS 1.3 is allowed, whose cipher suites are fixed")
            : names.ConvertAll(name => CipherSuites.Find(name) ?? throw _settings.Wrong(
                Name, $"a list of names like TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 ('{name}' is unknown)"));
    }

    // Without this, the server would run without the protection that the setting requests.
    private void RequireNone(string[] names, string urls)
    {
        if (Array.Find(names, IsRequested) is { } name)
        {
            throw _settings.Wrong(name, $"used with a URL in --{urls} that begins with https://");
        }
    }

    private void RequireUnset(string missing, params string[] names)
    {
        if (Array.Find(names, IsRequested) is { } name)
        {
            throw _settings.Wrong(name, $"used with --{missing}");
        }
    }

    private void RequirePair(string one, string other)
    {
        if (_settings.IsGiven(one) != _settings.IsGiven(other))
        {
            var (given, missing) = _settings.IsGiven(one) ? (one, other) : (other, one);
            throw _settings.Wrong(given, $"used with --{missing}");
        }
    }

    private bool IsRequested(string name) => _settings.IsGiven(name)
        && (!Settings.All.Single(one => string.Equals(one.Name, name, StringComparison.Ordinal)).IsSwitch
            || _reader.Switch(name));
}
