using Sampan.Server.Options;

namespace Sampan.Server.Tests.Options;

/// <summary>Purpose: no combination of settings for TLS runs with less protection than it requests.</summary>
public sealed class TlsSettingsTests : IDisposable
{
    private const string Secure = "listen-client-urls=https://127.0.0.1:1";
    private const string Members = "initial-cluster=default=https://a:1,b=https://b:1";
    private const string Certificate = "cert-file=/a.pem key-file=/a.key";
    private const string PeerCertificate = "peer-cert-file=/a.pem peer-key-file=/a.key peer-trusted-ca-file=/ca.pem";
    private const string Peers =
        "listen-peer-urls=https://127.0.0.1:2 initial-advertise-peer-urls=https://a:1 " + Members;

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-settings-").FullName;

    /// <summary>The flags with which kubeadm 1.34 starts etcd 3.5 and 3.6.</summary>
    [Theory]
    [InlineData("experimental-initial-corrupt-check", "true", "experimental-watch-progress-notify-interval")]
    [InlineData("feature-gates", "InitialCorruptCheck=true", "watch-progress-notify-interval")]
    public void The_flags_of_kubeadm_are_taken(string check, string value, string progress)
    {
        var options = From(
            "advertise-client-urls=https://10.0.0.1:2379", "cert-file=/pki/server.crt", "client-cert-auth=true",
            "data-dir=/var/lib/etcd", $"{check}={value}", $"{progress}=5s",
            "initial-advertise-peer-urls=https://10.0.0.1:2380",
            "initial-cluster=node=https://10.0.0.1:2380", "key-file=/pki/server.key",
            "listen-client-urls=https://127.0.0.1:2379,https://10.0.0.1:2379",
            "listen-metrics-urls=http://127.0.0.1:2381", "listen-peer-urls=https://10.0.0.1:2380", "name=node",
            "peer-cert-file=/pki/peer.crt", "peer-client-cert-auth=true", "peer-key-file=/pki/peer.key",
            "peer-trusted-ca-file=/pki/ca.crt", "snapshot-count=10000", "trusted-ca-file=/pki/ca.crt");
        Assert.Equal(options.ClientEndpoints, options.TlsClientEndpoints);
        Assert.Equal(["https://10.0.0.1:2379"], options.ClientUrls);
        Assert.Equal("node=https://10.0.0.1:2380", options.Self.ToString());
        Assert.Equal(TimeSpan.FromSeconds(5), options.WatchProgressInterval);
        Assert.Equal(
            $"--{check} (members compare their data at the interval corrupt-check-time, not at startup)",
            Assert.Single(options.IgnoredVariables));
    }

    /// <summary>Local programs often use a port of their own without TLS.</summary>
    [Fact]
    public void A_port_without_TLS_is_possible_beside_one_with_it()
    {
        var options = From([.. Certificate.Split(' '), "listen-client-urls=https://10.0.0.1:1,http://127.0.0.1:2"]);
        Assert.Equal("10.0.0.1:1", Assert.Single(options.TlsClientEndpoints).ToString());
        Assert.Equal(["https://10.0.0.1:1", "http://127.0.0.1:2"], options.ClientUrls);
    }

    [Theory]
    [InlineData(true, "listen-peer-urls=http://10.0.0.1:2")]
    [InlineData(true, "listen-peer-urls=http://0.0.0.0:2")]
    [InlineData(true, "listen-peer-urls=http://127.0.0.1:2,http://10.0.0.1:2")]
    [InlineData(false, "name=default")]
    [InlineData(false, "listen-peer-urls=http://[::1]:2")]
    [InlineData(false, "listen-peer-urls=http://0.0.0.0:2 peer-client-cert-auth=false")]
    [InlineData(false, "listen-peer-urls=https://0.0.0.0:2 initial-advertise-peer-urls=https://a:1 peer-auto-tls=true")]
    [InlineData(false, "listen-peer-urls=https://0.0.0.0:2 initial-advertise-peer-urls=https://a:1 " + PeerCertificate)]
    public void A_peer_port_beyond_loopback_has_certificates_or_a_decision(bool isUndecided, string flags) =>
        Assert.Equal(isUndecided, From(flags.Split(' ')).IsPeerPortUndecided);

    /// <summary>So a cluster can introduce TLS and keep its data.</summary>
    [Fact]
    public void Ids_do_not_depend_on_the_scheme()
    {
        var secure = From([.. Peers.Split(' '), .. PeerCertificate.Split(' ')]);
        var plain = From("initial-advertise-peer-urls=http://a:1", "initial-cluster=default=http://a:1,b=http://b:1");
        Assert.Equal((plain.ClusterId, plain.Self.Id), (secure.ClusterId, secure.Self.Id));
    }

    [Theory]
    [InlineData("--cert-file is '/a.pem'; it must be used with a URL in --listen-client-urls that begins", Certificate)]
    [InlineData("--auto-tls is 'true'; it must be used with a URL in --listen-client-urls", "auto-tls=true")]
    [InlineData("--client-cert-auth is 'yes'; it must be used with a URL in", "client-cert-auth=yes")]
    [InlineData("--peer-cert-file is '/a.pem'; it must be used with a URL in --listen-peer-urls", PeerCertificate)]
    [InlineData("it must be used with --cert-file and --key-file (or --auto-tls) when a URL begins", Secure)]
    [InlineData("it must be used with --peer-cert-file and --peer-key-file (or --peer-auto-tls)", Peers)]
    [InlineData("--cert-file is '/a.pem'; it must be used with --key-file.", Secure, "cert-file=/a.pem")]
    [InlineData("--key-file is '/a.pem'; it must be used with --cert-file.", Secure, "key-file=/a.pem")]
    [InlineData("--client-cert-auth is 'true'; it must be used with --trusted-ca-file.", Secure, Certificate,
        "client-cert-auth=true")]
    [InlineData("--client-cert-allowed-cn is 'a'; it must be used with --trusted-ca-file.", Secure, Certificate,
        "client-cert-allowed-cn=a")]
    [InlineData("--client-crl-file is '/a.crl'; it must be used with --trusted-ca-file.", Secure, "auto-tls=true",
        "client-crl-file=/a.crl")]
    [InlineData("--client-cert-allowed-cn is 'a'; it must be given without --client-cert-allowed-hostname", Secure,
        Certificate, "trusted-ca-file=/ca.pem client-cert-allowed-cn=a client-cert-allowed-hostname=b")]
    [InlineData("--peer-cert-file is '/a.pem'; it must be given with --peer-trusted-ca-file", Peers,
        "peer-cert-file=/a.pem peer-key-file=/a.key")]
    [InlineData("--peer-trusted-ca-file is '/ca.pem'; it must be used with --peer-cert-file.", Peers,
        "peer-auto-tls=true peer-trusted-ca-file=/ca.pem")]
    [InlineData("--peer-client-key-file is '/a.key'; it must be used with --peer-client-cert-file.", Peers,
        PeerCertificate, "peer-client-key-file=/a.key")]
    [InlineData("--listen-peer-urls is 'http://localhost:2380'; it must be a URL with https://, as --initial",
        "initial-advertise-peer-urls=https://a:1", Members)]
    [InlineData("(default=http://a:1): all members use TLS, or none does.", PeerCertificate,
        "listen-peer-urls=https://127.0.0.1:2 initial-advertise-peer-urls=http://a:1",
        "initial-cluster=default=http://a:1,b=https://b:1")]
    [InlineData("--tls-min-version is 'TLS1.1'; it must be TLS1.2 or TLS1.3.", Secure, Certificate,
        "tls-min-version=TLS1.1")]
    [InlineData("--tls-min-version is 'TLS1.3'; it must be at most --tls-max-version, which is TLS1.2.", Secure,
        Certificate, "tls-min-version=TLS1.3 tls-max-version=TLS1.2")]
    [InlineData("('TLS_A' is unknown)", Secure, Certificate, "cipher-suites=TLS_A")]
    [InlineData("('4865' is unknown)", Secure, Certificate, "cipher-suites=4865")]
    [InlineData("it must be unset if only TLS 1.3 is allowed", Secure, Certificate,
        "tls-min-version=TLS1.3 cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")]
    [InlineData("--auto-tls is 'maybe'; it must be true or false.", Secure, "auto-tls=maybe")]
    [InlineData("--self-signed-cert-validity is '0'; it must be a number from 1", "self-signed-cert-validity=0")]
    public void Protection_that_would_have_no_effect_is_refused(string sentence, params string[] flags) =>
        Assert.Contains(
            sentence,
            Assert.Throws<SettingException>(() => From([.. flags.SelectMany(flag => flag.Split(' '))])).Message,
            StringComparison.Ordinal);

    /// <summary>As in etcd's settings file, and in one line for each kind of value.</summary>
    [Fact]
    public void A_file_may_have_etcds_sections()
    {
        var path = Path.Combine(_folder, "etcd.yml");
        File.WriteAllText(path, """
            listen-client-urls: https://127.0.0.1:1
            client-transport-security:
              cert-file: /a.pem
              key-file: /a.key
              client-cert-auth: true
              trusted-ca-file: /ca.pem
              allowed-cn: [a, b]
            cipher-suites: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305]
            tls-min-version: 'TLS1.2'
            """);
        var settings = Settings.Gather(
            new Dictionary<string, string>(StringComparer.Ordinal),
            new Dictionary<string, string>(StringComparer.Ordinal),
            path);
        Assert.Single(ServerOptions.From(settings).TlsClientEndpoints);
        Assert.Equal(("/a.pem", "a,b"), (settings["cert-file"], settings["client-cert-allowed-cn"]));
        Assert.Equal($"client-transport-security.cert-file in {path}", settings.SourceOf("cert-file"));
    }

    /// <summary>Deletes the files.</summary>
    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static ServerOptions From(params string[] flags) => ServerOptions.From(Settings.Gather(
        flags.Select(flag => flag.Split('=', count: 2)).ToDictionary(
            pair => pair[0], pair => pair[1], StringComparer.Ordinal),
        new Dictionary<string, string>(StringComparer.Ordinal),
        filePath: null));
}
