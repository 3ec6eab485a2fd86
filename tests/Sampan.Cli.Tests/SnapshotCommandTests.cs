using Sampan.Server.Options;
using Sampan.TestClusters;

namespace Sampan.Cli.Tests;

/// <summary>
/// Purpose: a saved cluster can be restored as a new one, which has other IDs. A command that fails changes nothing.
/// </summary>
[Trait("Level", "Slow")]
public sealed class SnapshotCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-snapshot-").FullName;

    private string Backup => Path.Combine(_folder, "backup.db");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Members_of_a_new_cluster_begin_with_a_snapshot()
    {
        var old = TestStore.OptionsOf(3, Path.Combine(_folder, "old"));
        await using (var cluster = await TestCluster.StartAsync(old))
        {
            await cluster.Stores[1].PutAsync("/sampan/sagas/transfer/open/1", "{}");
            await cluster.Stores[1].PutAsync("/eu/shop/sagas/transfer/open/1", "{}");
            await cluster.Stores[1].PutAsync("/registry/pods/sagas/web", "{}");
            await cluster.Stores[1].PutAsync("key", "2");
            // Another member may not know the leader yet.
            var saved = await CommandRun.OfAsync(
                "snapshot", "save", Backup, "--endpoints", $"127.0.0.1:1,{old[1].ClientEndpoints[0]}");
            Assert.Equal((0, string.Empty), (saved.Code, saved.Error));
            Assert.Equal($"Saved {Backup}, revision 5.", saved.Output.Trim());
        }

        var status = await CommandRun.OfAsync("snapshot", "status", Backup);
        Assert.Equal((0, string.Empty), (status.Code, status.Error));
        Assert.Matches("│ checksum +│ correct +│", status.Output);
        Assert.Matches("│ revision +│ 5 +│", status.Output);

        // The URLs and the token are those of the old cluster.
        var restored = new List<ServerOptions>();
        foreach (var member in old)
        {
            var path = Path.Combine(_folder, "new", member.Name);
            var run = await RestoreAsync(member, path);
            Assert.Equal((0, string.Empty), (run.Code, run.Error));
            Assert.Contains("Keys: 4; revision: 5.", run.Output, StringComparison.Ordinal);
            restored.Add(InitialMember.Fit(member with { DataPath = path }, "sampan-cluster", new Io.OsFileSystem()));
        }

        var ids = old.Concat(restored).Select(member => member.Self.Id).Append(old[0].ClusterId);
        Assert.Equal(7, ids.Distinct().Count());
        Assert.Equal(restored[1].ClusterId, Assert.Single(restored.Select(member => member.ClusterId).Distinct()));
        Assert.NotEqual(old[0].ClusterId, restored[0].ClusterId);
        await using (var cluster = await TestCluster.StartAsync(restored))
        {
            Assert.Equal("2", await cluster.Stores[1].GetAsync("key"));
            Assert.Equal($"{restored[0].ClusterId:x}", await cluster.Stores[1].GetAsync("/sampan/restored"));
            Assert.Equal($"{restored[0].ClusterId:x}", await cluster.Stores[1].GetAsync("/eu/shop/restored"));
            Assert.Null(await cluster.Stores[1].GetAsync("/registry/pods/restored"));
            var revision = await cluster.Stores[0].PutAsync("key", "3");
            Assert.InRange(revision, 1_000_000_000_000_000, 1L << 53);
            Assert.InRange(await cluster.Stores[2].PutAsync("key", "3"), revision + 1, revision + 100);
        }

        // It also starts again from its own log.
        await using var again = await TestCluster.StartAsync(restored);
        Assert.Equal("3", await again.Stores[0].GetAsync("key"));
    }

    [Fact]
    public async Task A_bad_file_is_refused_and_changes_nothing()
    {
        var member = TestStore.OptionsOf(1, _folder)[0];
        await using (var store = await RunningStore.StartAsync(Path.Combine(_folder, "old")))
        {
            Assert.Equal(0, (await CommandRun.OfAsync("snapshot", "save", Backup, "--endpoints", store.Endpoint)).Code);
        }

        var whole = await File.ReadAllBytesAsync(Backup);
        var flipped = whole.ToArray();
        flipped[9000] ^= 1;
        await AssertRefusedAsync("there is no file", member, bytes: null);
        await AssertRefusedAsync("does not end with a checksum: it is truncated, corrupt", member, []);
        await AssertRefusedAsync("does not end with a checksum: it is truncated, corrupt", member, whole[..^100]);
        await AssertRefusedAsync("does not end with a checksum: it is truncated, corrupt", member, whole[..^32]);
        await AssertRefusedAsync("is damaged: its checksum does not match its content", member, flipped);
        await AssertRefusedAsync("does not begin as a file of etcd's format", member, new byte[4096], isTrusted: true);
        await AssertRefusedAsync("it ends too early", member, whole[..8192], isTrusted: true);

        var path = Directory.CreateDirectory(Path.Combine(_folder, "full")).FullName;
        await File.WriteAllTextAsync(Path.Combine(path, "notes"), "important");
        await File.WriteAllBytesAsync(Backup, whole);
        var run = await RestoreAsync(member, path);
        Assert.Equal(1, run.Code);
        Assert.Contains($"{path} is not an empty directory", run.Error, StringComparison.Ordinal);
        Assert.Equal(Path.Combine(path, "notes"), Assert.Single(Directory.GetFileSystemEntries(path)));
    }

    private async Task AssertRefusedAsync(string sentence, ServerOptions member, byte[]? bytes, bool isTrusted = false)
    {
        File.Delete(Backup);
        if (bytes is not null)
        {
            await File.WriteAllBytesAsync(Backup, bytes);
        }

        string[] more = isTrusted ? ["--skip-hash-check"] : [];
        var path = Path.Combine(_folder, "new");
        foreach (var run in new[]
        {
            await RestoreAsync(member, path, more), await CommandRun.OfAsync(["snapshot", "status", Backup, .. more]),
        })
        {
            Assert.Equal(1, run.Code);
            Assert.Contains(sentence, run.Error, StringComparison.Ordinal);
            Assert.DoesNotContain("   at ", run.Error, StringComparison.Ordinal);
        }

        Assert.False(Directory.Exists(path));
    }

    private Task<CommandRun> RestoreAsync(ServerOptions member, string path, params string[] more) =>
        CommandRun.OfAsync(
        [
            "snapshot", "restore", Backup, "--name", member.Name, "--data-dir", path,
            "--initial-advertise-peer-urls", ClusterMember.Text(member.Self.PeerUrl),
            "--initial-cluster", string.Join(',', member.Members), "--initial-cluster-token=sampan-cluster", .. more,
        ]);
}
