using System.Globalization;
using Sampan.Cli.Snapshots;
using Sampan.Etcd.Machine.Backup;
using Sampan.Io;
using Sampan.Server;
using Sampan.Server.Options;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;
using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests;

/// <summary>Processes of <c>sampan server</c> with default settings, on the loopback interface.</summary>
internal sealed class LocalCluster : IAsyncDisposable
{
    private const string Ready = "ready to serve client requests";

    private readonly string _dataPath = Directory.CreateTempSubdirectory("sampan-clients").FullName;
    private readonly List<string[]> _arguments = [];
    private readonly List<ChildProcess> _servers = [];

    private LocalCluster(IEnumerable<int> ports) => Endpoints = [.. ports.Select(port => $"127.0.0.1:{Text(port)}")];

    /// <summary>The client endpoints of the stores.</summary>
    public string[] Endpoints { get; }

    /// <summary>
    /// Starts the stores, with more settings if any are given. With an authority, clients and stores use TLS and need
    /// certificates. They can also serve the page of the cluster. With a snapshot, they begin with its data.
    /// </summary>
    public static async Task<LocalCluster> StartAsync(
        TestAuthority? authority = null,
        int members = 3,
        bool hasPage = false,
        EtcdSnapshotFile? snapshot = null,
        params (string Name, string Value)[] more)
    {
        var scheme = authority is null ? "http" : "https";
        var ports = Ports.Take(2 * members);
        var cluster = new LocalCluster(ports.Take(members));
        for (var i = 0; i < members; i++)
        {
            var flags = new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["name"] = $"m{i}",
                ["data-dir"] = Path.Combine(cluster._dataPath, $"m{i}"),
                ["listen-client-urls"] = $"{scheme}://{cluster.Endpoints[i]}",
                ["listen-peer-urls"] = $"{scheme}://127.0.0.1:{Text(ports[i + members])}",
                ["initial-advertise-peer-urls"] = $"{scheme}://127.0.0.1:{Text(ports[i + members])}",
                ["initial-cluster"] = string.Join(
                    ',', ports.Skip(members).Select((port, other) => $"m{other}={scheme}://127.0.0.1:{Text(port)}")),
            };
            foreach (var (name, value) in more)
            {
                flags[name] = value;
            }

            if (authority is not null)
            {
                cluster.AddCertificates(flags, authority);
            }

            if (snapshot is not null)
            {
                var settings = Settings.Gather(flags, new Dictionary<string, string>(StringComparer.Ordinal), null);
                new MemberRestore(new OsFileSystem(), InitialMember.From(settings))
                    .Run(RestoredState.Read(snapshot), snapshot.Hash, raisedBy: 1_000);
            }

            string[] page = hasPage ? ["--enable-ui", "true"] : [];
            cluster._arguments.Add(["server", .. page, .. flags.Select(flag => $"--{flag.Key}={flag.Value}")]);
            cluster._servers.Add(new ChildProcess(TestedProgram.Path, cluster._arguments[i]));
        }

        await foreach (var ready in Task.WhenEach(cluster._servers.Select(server => server.LineAsync(Ready))))
        {
            await ready;
        }

        return cluster;
    }

    /// <summary>Stops a store. <see cref="StartAgainAsync"/> starts it with its data.</summary>
    public async Task StopAsync(int store)
    {
        _servers[store].Signal("TERM");
        Assert.True(await _servers[store].EndAsync() == 0, _servers[store].Output);
    }

    /// <summary>Makes a store hang for good. Its connections stay open.</summary>
    public void Freeze(int store) => _servers[store].Signal("STOP");

    /// <summary>Returns when the store has a leader and serves clients.</summary>
    public async Task StartAgainAsync(int store)
    {
        _servers[store].Dispose();
        _servers[store] = new ChildProcess(TestedProgram.Path, _arguments[store]);
        await _servers[store].LineAsync(Ready);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _servers.ForEach(server => server.Dispose());
        Directory.Delete(_dataPath, recursive: true);
        return ValueTask.CompletedTask;
    }

    private void AddCertificates(Dictionary<string, string> flags, TestAuthority authority)
    {
        var folder = Path.Combine(_dataPath, $"{flags["name"]}-tls");
        authority.Save(folder, flags["name"]);
        foreach (var prefix in (string[])["", "peer-"])
        {
            flags[$"{prefix}cert-file"] = Path.Combine(folder, "certificate.pem");
            flags[$"{prefix}key-file"] = Path.Combine(folder, "key.pem");
            flags[$"{prefix}trusted-ca-file"] = Path.Combine(folder, "authority.pem");
            flags[$"{prefix}client-cert-auth"] = "true";
        }
    }

    private static string Text(int port) => port.ToString(CultureInfo.InvariantCulture);
}
