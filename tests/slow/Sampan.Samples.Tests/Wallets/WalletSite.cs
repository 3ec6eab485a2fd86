using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;
using Sampan.TestSupport.Processes;

namespace Sampan.Samples.Tests.Wallets;

/// <summary>Three members with TLS and users, two PostgreSQL servers with passwords, and a mock of DingTalk.</summary>
internal sealed class WalletSite(Action<string> log) : IAsyncDisposable
{
    private readonly int[] _ports = Ports.Take(12);
    private readonly List<PostgresServer> _databases = [];
    private readonly Dictionary<int, ChildProcess> _members = [];
    private WebApplication? _chat;
    private string _token = "first";

    public string Folder { get; } = Directory.CreateTempSubdirectory("sampan-wallet-").FullName;

    /// <summary>The messages that the chat group has received.</summary>
    public ConcurrentQueue<string> Chat { get; } = new();

    /// <summary>The settings with which the service reaches the cluster and its databases.</summary>
    public string[] Settings =>
    [
        $"--SampanServices:Endpoints={Endpoints}", "--SampanServices:TrustedCaFile=authority.pem",
        $"--SampanServices:Kafka={string.Join(',', _ports[6..9].Select(port => $"127.0.0.1:{port}"))}",
        "--SampanServices:UserName=wallet", "--SampanServices:Password=pw", "--SampanServices:SecretKeyFile=wallet.key",
        "--ConnectionStrings:wallet=Username=wallet",
    ];

    private string Endpoints => string.Join(',', _ports[..3].Select(Url));

    /// <summary>Sets everything up with the commands of the sample's README.</summary>
    public async Task StartAsync()
    {
        using var authority = new TestAuthority("authority");
        authority.Save(Folder, "member");
        using var key = RSA.Create(2048);
        await File.WriteAllTextAsync($"{Folder}/wallet.key", key.ExportPkcs8PrivateKeyPem());
        await File.WriteAllTextAsync($"{Folder}/wallet.pub", key.ExportSubjectPublicKeyInfoPem());
        await StartChatAsync();
        await Task.WhenAll(Enumerable.Range(0, 3).Select(StartMemberAsync));
        foreach (var port in _ports[9..11])
        {
            _databases.Add(new(port, isDurable: false, "wal_level = logical", "wal_retrieve_retry_interval = 100ms"));
            await File.WriteAllTextAsync(
                $"{_databases[^1].Data}/pg_hba.conf", "host all wallet all scram-sha-256\nhost all postgres all trust");
        }

        await SqlAsync("CREATE ROLE wallet LOGIN CREATEDB; SELECT pg_reload_conf()");
        await Until.TrueAsync("the cluster", async () => (await EtcdctlAsync("endpoint health")).Code == 0);
        string[] users = ["user add root:pw", "user add wallet:pw", "user grant-role root root", "auth enable"];
        foreach (var command in users)
        {
            var (code, output) = await EtcdctlAsync(command);
            Assert.True(code == 0, output);
        }

        var servers = "ab".Select((id, i) => $"--server={id}=Host=127.0.0.1;Port={_ports[9 + i]};Username=postgres");
        await SampanAsync($"shards create wallet {string.Join(' ', servers)}");
        foreach (var topic in (string[])["bookings", "receipts", "sampan.delayed"])
        {
            await SampanAsync($"topics create {topic}", unless: "exists");
        }

        await SampanAsync("grant wallet --send bookings --send receipts --handle bookings --tenants wallet");
        await SampanAsync("config readers add wallet wallet.pub");
        await SetPasswordAsync("first");
    }

    /// <summary>Changes the service's password in PostgreSQL and in its secret, and ends its connections.</summary>
    public async Task SetPasswordAsync(string password)
    {
        await SqlAsync($"ALTER ROLE wallet PASSWORD '{password}'");
        await SampanAsync("config set wallet --secret Db:Password", input: password);
        await SqlAsync("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'wallet'");
    }

    /// <summary>Runs a command as root until it succeeds, or says that an earlier attempt has.</summary>
    public async Task<string> SampanAsync(string command, string input = "", string? unless = null)
    {
        var said = string.Empty;
        await Until.TrueAsync(() => $"sampan {command}: {said}", async () =>
        {
            AssertNoCrash();
            (var code, said) = await RunAsync(
                TestedProgram.Path, $"{command} --endpoints={Endpoints} --cacert=authority.pem --user=root:pw", input);
            return code == 0 || (unless is not null && said.Contains(unless, StringComparison.Ordinal));
        });
        return said;
    }

    /// <summary>Kills the member that leads the etcd keys. Returns its number.</summary>
    public async Task<int> KillLeaderAsync()
    {
        var leader = -1;
        await Until.TrueAsync("a leader", async () =>
        {
            var line = (await EtcdctlAsync("endpoint status --user=root:pw")).Output.Split('\n')
                .FirstOrDefault(one => one.Contains(", true, ", StringComparison.Ordinal));
            leader = Array.FindIndex(_ports, port => line?.Contains($":{port},", StringComparison.Ordinal) == true);
            return leader >= 0;
        });
        Kill(leader);
        return leader;
    }

    public async Task StartMemberAsync(int member)
    {
        var peers = string.Join(',', _ports[3..6].Select((port, i) => $"m{i}={Url(port)}"));
        await File.WriteAllTextAsync(
            $"{Folder}/m{member}.yaml",
            $"""
            name: m{member}
            data-dir: {Folder}/m{member}
            initial-cluster: {peers}
            initial-cluster-token: {_token}
            listen-client-urls: {Url(_ports[member])}
            listen-peer-urls: {Url(_ports[3 + member])}
            advertise-client-urls: {Url(_ports[member])}
            initial-advertise-peer-urls: {Url(_ports[3 + member])}
            listen-kafka-address: 127.0.0.1:{_ports[6 + member]}
            cert-file: certificate.pem
            key-file: key.pem
            peer-cert-file: certificate.pem
            peer-key-file: key.pem
            peer-trusted-ca-file: authority.pem
            alarm-file: alarms.json
            """);
        lock (_members)
        {
            _members[member] = new(StartOf(TestedProgram.Path, $"server --config-file m{member}.yaml"));
        }
    }

    /// <summary>Destroys all members, and starts a new cluster from a backup.</summary>
    public async Task RestoreAsync(string backup)
    {
        int[] all = [0, 1, 2];
        Array.ForEach(all, Kill);
        _token = "restored";
        foreach (var member in all)
        {
            Directory.Delete($"{Folder}/m{member}", recursive: true);
            var (code, output) = await RunAsync(
                TestedProgram.Path,
                $"backup restore {backup} --config-file m{member}.yaml --initial-cluster-token {_token}");
            Assert.True(code == 0, output);
        }

        await Task.WhenAll(all.Select(StartMemberAsync));
    }

    public void AssertNoCrash()
    {
        lock (_members)
        {
            Assert.All(_members.Values.Where(member => !member.IsRunning), member => Assert.Fail(member.Output));
        }
    }

    public async ValueTask DisposeAsync()
    {
        _members.Keys.ToList().ForEach(Kill);
        _databases.ForEach(database => database.Dispose());
        await (_chat?.DisposeAsync() ?? ValueTask.CompletedTask);
        Directory.Delete(Folder, recursive: true);
    }

    private static string Url(int port) => $"https://127.0.0.1:{port}";

    private void Kill(int member)
    {
        lock (_members)
        {
            _members.Remove(member, out var process);
            process?.Dispose();
        }
    }

    private async Task StartChatAsync()
    {
        var url = MemberProcess.Url(_ports[11]);
        var builder = WebApplication.CreateSlimBuilder([$"--urls={url}"]);
        builder.Logging.ClearProviders();
        _chat = builder.Build();
        _chat.MapPost("/robot/send", async (Stream body) =>
        {
            using var reader = new StreamReader(body);
            Chat.Enqueue(await reader.ReadToEndAsync());
            return Results.Text("""{"errcode":0}""", "application/json");
        });
        await _chat.StartAsync();
        await File.WriteAllTextAsync(
            $"{Folder}/alarms.json",
            $$"""{ "operators": { "type": "dingtalk", "url": "{{url}}/robot/send?access_token=t" } }""");
    }

    private Task<string[]> SqlAsync(string sql) => Task.WhenAll(_ports[9..11].Select(
        port => ChildProcess.OutputOfAsync("psql", $"postgresql://postgres@127.0.0.1:{port}", "-c", sql)));

    private Task<(int Code, string Output)> EtcdctlAsync(string command)
    {
        AssertNoCrash();
        return RunAsync(
            "etcdctl",
            $"{command} --endpoints={Endpoints} --cacert=authority.pem --dial-timeout=1m --command-timeout=1m");
    }

    private async Task<(int Code, string Output)> RunAsync(string program, string command, string input = "")
    {
        var (code, output, error) = await ChildProcess.RunAsync(StartOf(program, command), input);
        log($"{Path.GetFileName(program)} {command.Split(" --endpoints")[0]}: {code} {error}".TrimEnd());
        return (code, output + error);
    }

    private ProcessStartInfo StartOf(string program, string command)
    {
        var start = MemberProcess.StartOf(program, command.Split(' '));
        start.WorkingDirectory = Folder;
        return start;
    }
}
