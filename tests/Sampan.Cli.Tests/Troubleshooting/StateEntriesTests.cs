using Google.Protobuf;
using Grpc.Core;
using Sampan.Cli.Snapshots;
using Sampan.Etcd.Machine.Backup;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Server;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Cli.Tests.Troubleshooting;

/// <summary>
/// Purpose: the page's answers to messages about the data of a running server lead to a server that serves.
/// </summary>
[Trait("Level", "Slow")]
public sealed class StateEntriesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-state-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>
    /// Of three members of a restored cluster, one begins with another value, as if its memory had changed a bit.
    /// </summary>
    [Fact]
    public async Task A_member_whose_data_differs_is_replaced()
    {
        var backup = Path.Combine(_folder, "backup.db");
        await using (var store = await ServerRuns.StartAsync(TestStore.OptionsOf(1, Path.Combine(_folder, "old"))[0]))
        {
            await store.PutAsync("key", "kept");
            Assert.Equal(0, (await CommandRun.OfAsync(
                "snapshot", "save", backup, "--endpoints", $"{store.Options.ClientEndpoints[0]}")).Code);
        }

        var options = TestStore.OptionsOf(3, _folder);
        using var file = EtcdSnapshotFile.Open(new OsFileSystem(), backup, isTrusted: false);
        var hash = file.Hash;
        Restore(options[0], file, hash);
        Restore(options[1], file, hash);
        var bytes = await File.ReadAllBytesAsync(backup);
        bytes[bytes.AsSpan().IndexOf("kept"u8)] ^= 1;
        await File.WriteAllBytesAsync(backup + ".changed", bytes);
        using var changed = EtcdSnapshotFile.Open(new OsFileSystem(), backup + ".changed", isTrusted: true);
        Restore(options[2], changed, hash);

        var stores = new List<TestStore>();
        foreach (var one in options)
        {
            var fitted = InitialMember.Fit(one, "sampan-cluster", new OsFileSystem());
            stores.Add(new TestStore(
                fitted with { HashInterval = TimeSpan.FromMilliseconds(1) }, time: new ShortIntervals()));
        }

        await Task.WhenAll(stores.Select(store => store.StartAsync()));
        await stores[0].PutAsync("other", "key");
        TroubleshootingPage.Explains(
            "differ from those of", "then [replace](cluster.md#members) the member", await stores[2].Server.Failure);
        await stores[2].DisposeAsync();
        await stores[0].Server.Published;
        await stores[1].Server.Published;
        var printed = await ServerRuns.ChangeMembersAsync(stores[0], "replace", "store2");
        await using (var again = await ServerRuns.StartAsync(ServerRuns.Follow(printed, options[2])))
        {
            Assert.Equal("kept", await again.GetAsync("key"));
        }

        await stores[1].DisposeAsync();
        await stores[0].DisposeAsync();
    }

    [Fact]
    public async Task Puts_are_accepted_again_after_keys_were_deleted_and_compacted()
    {
        var options = TestStore.OptionsOf(1, _folder, ("quota-backend-bytes", "1000000"))[0];
        await using var store = await ServerRuns.StartAsync(options);
        var large = new PutRequest { Value = ByteString.CopyFrom(new byte[300_000]) };
        await store.PutAsync("key", "value");
        var refused = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            for (var i = 0; i < 1000; i++)
            {
                large.Key = ByteString.CopyFromUtf8($"logs/{i}");
                await store.CallAsync<PutRequest, PutResponse>(large);
            }
        });
        Assert.Equal("etcdserver: mvcc: database space exceeded", refused.Status.Detail);
        TroubleshootingPage.Explains(
            "NOSPACE", "see [Too much data](#too-much-data)", await store.Lines.WhenAsync("NOSPACE: "));
        var deleted = await store.CallAsync<DeleteRangeRequest, DeleteRangeResponse>(new DeleteRangeRequest
        {
            Key = ByteString.CopyFromUtf8("logs/"),
            RangeEnd = ByteString.CopyFromUtf8("logs0"),
        });
        await store.CallAsync<CompactionRequest, CompactionResponse>(
            new CompactionRequest { Revision = deleted.Header.Revision });
        await store.Lines.WhenAsync("NOSPACE is over");
        await store.PutAsync("healthy", "again");
    }

    [Fact]
    public async Task A_member_without_entries_that_it_had_acknowledged_gets_them_again()
    {
        var options = TestStore.OptionsOf(3, _folder);
        await using var cluster = await TestCluster.StartAsync(options);
        await cluster.Stores[0].PutAsync("key", "old");
        Assert.Equal("old", await cluster.Stores[2].GetAsync("key"));
        await cluster.Stores[2].DisposeAsync();
        var copy = Path.Combine(_folder, "copy");
        Copy(options[2].DataPath, copy);
        await using (var store = await ServerRuns.StartAsync(options[2]))
        {
            await store.PutAsync("key", "new");
            Assert.Equal("new", await store.GetAsync("key"));

            // The leader has its acknowledgment of the first entry before it answers this request.
            await store.PutAsync("other", "new");
        }

        await using var returned = await ServerRuns.StartAsync(options[2] with { DataPath = copy });
        TroubleshootingPage.Explains(
            "has lost entries that it had acknowledged",
            "check the disk",
            await returned.Lines.WhenAsync("has lost entries"));
        Assert.Equal("new", await returned.GetAsync("key"));
    }

    [Fact]
    public async Task A_server_with_a_state_machine_that_failed_is_restarted()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        var group = new HostedGroup { Id = new GroupId(3), Machines = new FailingMachines() };
        await using (var store = await new TestStore(options, moreGroups: [group]).StartAsync())
        {
            TroubleshootingPage.Explains(
                "is stopped on this store", "restart it", await store.Lines.WhenAsync("is stopped on"));
            Assert.Contains("group 3 failed", await store.Server.Failure, StringComparison.Ordinal);
        }

        await ServerRuns.AssertServesAsync(options);
    }

    [Fact]
    public async Task A_disk_that_is_fast_again_needs_nothing()
    {
        using var files = new SlowFiles();
        var options = TestStore.OptionsOf(1, _folder, ("heartbeat-interval", "30"), ("election-timeout", "300"))[0];
        await using var store = await new TestStore(options, files).StartAsync();
        await store.PutAsync("key", "value");
        files.IsHeld = true;
        var put = store.PutAsync("healthy", "again");
        const string Action = "check the disk, or raise `heartbeat-interval` and `election-timeout`";
        TroubleshootingPage.Explains("the disk is slow", Action, await store.Lines.WhenAsync("the disk is slow"));
        TroubleshootingPage.Explains("the disk may be faulty", Action, await store.Lines.WhenAsync("may be faulty"));
        files.IsHeld = false;
        await put;
    }

    private static void Restore(ServerOptions options, EtcdSnapshotFile file, byte[] hash)
    {
        var nothing = new Dictionary<string, string>(StringComparer.Ordinal);
        var flags = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["name"] = options.Name,
            ["data-dir"] = options.DataPath,
            ["initial-advertise-peer-urls"] = ClusterMember.Text(options.Self.PeerUrl),
            ["initial-cluster"] = string.Join(',', options.Members),
        };
        var member = InitialMember.From(Settings.Gather(flags, nothing, filePath: null));
        new MemberRestore(new OsFileSystem(), member).Run(RestoredState.Read(file), hash, raisedBy: 0);
    }

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var path in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(to, Path.GetRelativePath(from, path));
            Directory.CreateDirectory(Path.GetDirectoryName(copy) ?? to);
            File.Copy(path, copy);
        }
    }

    private sealed class FailingMachines : IStateMachineFactory
    {
        public IStateMachine Create(GroupId group) => throw new InvalidDataException("a mistake in the program");

        public void Delete(GroupId group)
        {
        }
    }
}
