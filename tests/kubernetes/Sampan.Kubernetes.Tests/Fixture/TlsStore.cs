using Sampan.TestSupport;
using Sampan.TestSupport.Network;
using Sampan.TestSupport.Processes;

namespace Sampan.Kubernetes.Tests.Fixture;

/// <summary>Three members with the flags that kubeadm gives to etcd. Clients and peers need certificates.</summary>
internal sealed class TlsStore
{
    private static readonly int[] _members = [0, 1, 2];

    private readonly Processes _processes;
    private readonly int[] _ports = Ports.Take(9);

    private TlsStore(Processes processes)
    {
        _processes = processes;
        using var authority = new TestAuthority("etcd-ca");
        authority.Save(processes.PathOf("member"), "member");
        authority.Save(processes.PathOf("client"), "kube-apiserver-etcd-client");
    }

    /// <summary>The client URLs of the members, separated by commas.</summary>
    public string Endpoints => string.Join(',', _members.Select(ClientUrl));

    /// <summary>The file with the certificate of the CA.</summary>
    public string AuthorityPath => _processes.PathOf("client", "authority.pem");

    /// <summary>The file with the certificate of a client.</summary>
    public string CertificatePath => _processes.PathOf("client", "certificate.pem");

    /// <summary>The file with the private key of that client.</summary>
    public string KeyPath => _processes.PathOf("client", "key.pem");

    /// <summary>The flags with which a command of <c>sampan</c> connects.</summary>
    public string[] Flags =>
        ["--endpoints", Endpoints, "--cacert", AuthorityPath, "--cert", CertificatePath, "--key", KeyPath];

    /// <summary>The data directories.</summary>
    public IEnumerable<string> DataPaths => _members.Select(member => _processes.PathOf($"m{member}"));

    /// <summary>Starts the members, and waits until they are healthy.</summary>
    public static async Task<TlsStore> StartAsync(Processes processes)
    {
        var store = new TlsStore(processes);
        await Task.WhenAll(_members.Select(store.StartAsync));
        return store;
    }

    /// <summary>Starts a member, and waits until it is healthy.</summary>
    public Task StartAsync(int member)
    {
        _processes.Start($"m{member}", _processes.Command(
            TestedProgram.Path,
        [
            "server", .. IdentityOf(member), "--snapshot-count=10000", "--watch-progress-notify-interval=5s",
            $"--listen-client-urls={ClientUrl(member)}", $"--advertise-client-urls={ClientUrl(member)}",
            $"--listen-peer-urls={PeerUrl(member)}", $"--listen-metrics-urls={MetricsUrl(member)}",
            "--cert-file=member/certificate.pem", "--key-file=member/key.pem",
            "--trusted-ca-file=member/authority.pem", "--client-cert-auth=true",
            "--peer-cert-file=member/certificate.pem", "--peer-key-file=member/key.pem",
            "--peer-trusted-ca-file=member/authority.pem", "--peer-client-cert-auth=true",
            "--feature-gates=InitialCorruptCheck=true",
        ]));
        return _processes.UntilAsync($"m{member} is healthy", () => SaysAsync(member, "health", "true"));
    }

    /// <summary>Runs a command of <c>sampan</c> against the members.</summary>
    public Task<(int Code, string Said)> RunAsync(params string[] arguments) =>
        _processes.RunAsync(TestedProgram.Path, [.. arguments, .. Flags]);

    /// <summary>Kills the leader, and returns its number.</summary>
    public async Task<int> KillLeaderAsync()
    {
        var member = 0;
        await _processes.UntilAsync("a member leads", () =>
        {
            member = (member + 1) % _members.Length;
            return SaysAsync(member, "metrics", "\netcd_server_is_leader 1");
        });
        _processes.Kill($"m{member}");
        return member;
    }

    /// <summary>Saves a backup, and returns its path.</summary>
    public async Task<string> SaveAsync(string name = "backup.db")
    {
        var (code, said) = await RunAsync("snapshot", "save", name);
        Assert.True(code == 0, said);
        return _processes.PathOf(name);
    }

    /// <summary>Destroys all members, and starts new ones at the same addresses from a backup.</summary>
    public async Task RestoreAsync(string backupPath, params string[] flags)
    {
        Array.ForEach(_members, member => _processes.Kill($"m{member}"));
        foreach (var member in _members)
        {
            Directory.Delete(_processes.PathOf($"m{member}"), recursive: true);
            const string Token = "--initial-cluster-token=sampan-cluster";
            var (code, said) = await _processes.RunAsync(
                TestedProgram.Path, ["snapshot", "restore", backupPath, Token, .. IdentityOf(member), .. flags]);
            Assert.True(code == 0, said);
        }

        await Task.WhenAll(_members.Select(StartAsync));
    }

    private async Task<bool> SaysAsync(int member, string path, string text)
    {
        using var http = new HttpClient();
        var answer = await http.GetStringAsync(new Uri($"{MetricsUrl(member)}/{path}"));
        return answer.Contains(text, StringComparison.Ordinal);
    }

    private string[] IdentityOf(int member) =>
    [
        $"--name=m{member}", $"--data-dir=m{member}", $"--initial-advertise-peer-urls={PeerUrl(member)}",
        $"--initial-cluster={string.Join(',', _members.Select(other => $"m{other}={PeerUrl(other)}"))}",
    ];

    private string ClientUrl(int member) => $"https://127.0.0.1:{_ports[member]}";

    private string PeerUrl(int member) => $"https://127.0.0.1:{_ports[3 + member]}";

    private string MetricsUrl(int member) => $"http://127.0.0.1:{_ports[6 + member]}";
}
