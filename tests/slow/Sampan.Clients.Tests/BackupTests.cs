using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Cli;
using Sampan.Cli.Snapshots;
using Sampan.Etcd.Machine.Backup;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests;

/// <summary>Tests backups with etcd's tools, and that etcd serves the data of a Sampan cluster.</summary>
[Collection("One cluster at a time")]
public sealed class BackupTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-backup").FullName;

    private string File => Path.Combine(_folder, "backup.db");

    /// <inheritdoc/>
    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [ClientFact("etcdctl", "etcd")]
    public async Task Etcd_continues_with_a_snapshot()
    {
        await using (var cluster = await LocalCluster.StartAsync())
        {
            var endpoint = cluster.Endpoints[1];
            foreach (var command in (string[])
                [
                    "put a 1", "put a 2", "put b 1", "del b", "user add root:secret", "role add root",
                    "user grant-role root root", "user add ann:pw", "role add staff",
                    "role grant-permission staff readwrite a", "user grant-role ann staff", "auth enable",
                ])
            {
                Assert.StartsWith("exit 0", await Etcdctl.RunAsync(endpoint, command), StringComparison.Ordinal);
            }

            await Etcdctl.RunAsync(endpoint, "--user root:secret lease grant 600");
            var leases = await Etcdctl.RunAsync(endpoint, "--user root:secret lease list");
            var lease = leases.Split('\n')[2];
            await Etcdctl.RunAsync(endpoint, $"--user root:secret put leased 1 --lease={lease}");
            Assert.Contains("permission denied", await SaveAsync(endpoint, "ann:pw"), StringComparison.Ordinal);
            Assert.StartsWith("exit 0", await SaveAsync(endpoint, "root:secret"), StringComparison.Ordinal);
            var status = await Etcdctl.RunAsync(endpoint, $"snapshot status {File}");
            Assert.StartsWith("exit 0", status, StringComparison.Ordinal);
            Assert.Contains(", 6, ", status, StringComparison.Ordinal);
        }

        using var etcd = await StartEtcdAsync();
        Assert.Equal("exit 0\na\n2\n", await Etcdctl.RunAsync(etcd.Endpoint, "--user ann:pw get a"));
        Assert.Contains(
            "permission denied",
            await Etcdctl.RunAsync(etcd.Endpoint, "--user ann:pw get leased"),
            StringComparison.Ordinal);
        Assert.Equal("exit 0\na\n1\n", await Etcdctl.RunAsync(etcd.Endpoint, "--user ann:pw get a --rev 2"));
        Assert.Contains(
            "attached keys([leased])",
            await Etcdctl.RunAsync(
                etcd.Endpoint,
                "--user root:secret lease timetolive --keys "
                + (await Etcdctl.RunAsync(etcd.Endpoint, "--user root:secret lease list")).Split('\n')[2]),
            StringComparison.Ordinal);
    }

    [ClientFact("etcdctl", "etcd")]
    public async Task Sampan_continues_with_a_snapshot_of_etcd()
    {
        var copy = Path.Combine(_folder, "copy.db");
        string[] lease;
        using (var etcd = await RealEtcd.StartAsync())
        {
            await ReadyAsync(etcd);
            lease = (await Etcdctl.RunAsync(etcd.Endpoint, "lease grant 600")).Split(' ', '\n');
            foreach (var command in (string[])
                [
                    $"put leased 1 --lease={lease[3]}", "put a 1", "put a 2", "put b 1", "del b",
                    "user add root:secret", "role add root", "user grant-role root root", "user add ann:pw",
                    "role add staff", "role grant-permission staff readwrite a", "user grant-role ann staff",
                    "auth enable",
                ])
            {
                Assert.StartsWith("exit 0", await Etcdctl.RunAsync(etcd.Endpoint, command), StringComparison.Ordinal);
            }

            Assert.StartsWith("exit 0", await SaveAsync(etcd.Endpoint, "root:secret"), StringComparison.Ordinal);
            etcd.Kill();
            System.IO.File.Copy(Path.Combine(etcd.DataPath, "0", "member", "snap", "db"), copy);
        }

        Assert.Throws<StorageDamagedException>(() => EtcdSnapshotFile.Open(new OsFileSystem(), copy, isTrusted: false));
        using var plain = EtcdSnapshotFile.Open(new OsFileSystem(), copy, isTrusted: true);
        using var saved = EtcdSnapshotFile.Open(new OsFileSystem(), File, isTrusted: false);
        Assert.Equal((6, 2), (RestoredState.Read(saved).Revision, RestoredState.Read(plain).Users));
        await using var cluster = await LocalCluster.StartAsync(snapshot: saved);
        var all = string.Join(',', cluster.Endpoints);
        Assert.Equal("exit 0\na\n2\n", await Etcdctl.RunAsync(all, "--user ann:pw get a"));
        Assert.Contains(
            "permission denied", await Etcdctl.RunAsync(all, "--user ann:pw get leased"), StringComparison.Ordinal);
        Assert.Contains(
            "attached keys([leased])",
            await Etcdctl.RunAsync(all, $"--user root:secret lease timetolive {lease[3]} --keys"),
            StringComparison.Ordinal);
        Assert.Contains(
            "\"revision\":1007",
            await Etcdctl.RunAsync(cluster.Endpoints[2], "--user ann:pw put a 3 -w json"),
            StringComparison.Ordinal);

        // A watcher that knows a revision of before learns that the history changed.
        Assert.Contains(
            "watch is canceled by the server",
            await Etcdctl.RunAsync(all, "--user ann:pw watch a --rev 6"),
            StringComparison.Ordinal);
    }

    /// <summary>Two keys that always change together are equal in every snapshot.</summary>
    [ClientFact("etcdctl", "etcd")]
    public async Task A_snapshot_has_one_revision_while_clients_write()
    {
        await using (var cluster = await LocalCluster.StartAsync())
        {
            using var channel = GrpcClient.Connect(new Uri($"http://{cluster.Endpoints[0]}"), 1 << 20);
            using var ended = new CancellationTokenSource();
            var first = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var writing = WriteAsync(channel, first, ended.Token);
            await first.Task;
            var saved = await SaveAsync(cluster.Endpoints[1], user: null);
            await ended.CancelAsync();
            await writing;
            Assert.StartsWith("exit 0", saved, StringComparison.Ordinal);
        }

        using var etcd = await StartEtcdAsync();
        var values = (await Etcdctl.RunAsync(etcd.Endpoint, "get x y --print-value-only")).Split('\n');
        Assert.Equal(values[1], (await Etcdctl.RunAsync(etcd.Endpoint, "get y --print-value-only")).Split('\n')[1]);
        Assert.NotEmpty(values[1]);
    }

    private static async Task WriteAsync(GrpcChannel channel, TaskCompletionSource first, CancellationToken ended)
    {
        for (var i = 0; !ended.IsCancellationRequested; i++)
        {
            var value = ByteString.CopyFromUtf8($"{i} {new string('v', 1_000)}");
            var txn = new TxnRequest();
            foreach (var key in (string[])["x", "y"])
            {
                txn.Success.Add(new RequestOp
                {
                    RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = value },
                });
            }

            await channel.CallAsync<TxnRequest, TxnResponse>(txn, new CallOptions());
            if (i == 100)
            {
                first.SetResult();
            }
        }
    }

    private Task<string> SaveAsync(string endpoint, string? user) => Etcdctl.RunAsync(
        endpoint, $"{(user is null ? string.Empty : $"--user {user} ")}snapshot save {File}");

    // The name of a restored member and its URL must be those with which it starts.
    private async Task<RealEtcd> StartEtcdAsync()
    {
        var data = Directory.CreateTempSubdirectory("etcd-restored").FullName;
        Assert.StartsWith(
            "exit 0",
            await Etcdctl.RunAsync(
                "127.0.0.1:1",
                $"snapshot restore {File} --name m0 --data-dir {Path.Combine(data, "0")} "
                + "--initial-cluster m0=http://127.0.0.1:1 --initial-advertise-peer-urls http://127.0.0.1:1"),
            StringComparison.Ordinal);
        var etcd = await RealEtcd.StartAsync(members: 1, data);
        await ReadyAsync(etcd);
        return etcd;
    }

    private static async Task ReadyAsync(RealEtcd etcd)
    {
        // etcdctl waits for the server.
        for (var i = 0; i < 20; i++)
        {
            var status = await Etcdctl.RunAsync(etcd.Endpoint, "endpoint status");
            if (status.StartsWith("exit 0", StringComparison.Ordinal))
            {
                return;
            }
        }

        etcd.Dispose();
        throw new InvalidOperationException("etcd did not start");
    }
}
