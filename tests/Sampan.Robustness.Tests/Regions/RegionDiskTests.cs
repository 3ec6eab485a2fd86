using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Robustness.Tests.Power;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Regions;

/// <summary>Tests the key-value store of three real members on full disks and with damaged files of RocksDB.</summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Slow")]
public sealed class RegionDiskTests
{
    private static readonly ulong _region = RegionNumber.ToGroup(RegionNumber.First).Value;

    // One cluster has all faults, because its start takes longer than they do.
    [PowerFact("ext4")]
    [Trait("Level", "Nightly"), Trait("Part", "cluster")]
    public async Task Full_disks_and_damaged_files_lose_nothing()
    {
        using var room = new PowerDirectory();
        PowerDisk[] disks = [.. Enumerable.Range(0, 3).Select(i => new PowerDisk(room, $"m{i}", "ext4"))];
        using var cluster = new MemberCluster([.. disks.Select(disk => Path.Combine(disk.Path, "data"))]);
        using var writers = new RegionWriters(cluster, seed: 1);
        cluster.Members.ForEach(member => member.Start());
        cluster.Members.ForEach(member => member.Press());
        await writers.MoreAsync(200);
        var follower = 0;
        await cluster.UntilAsync("a follower is known", async () =>
            !(await writers.StatusAsync(follower = (follower + 1) % 3, _region)).IsLeader);

        await FillAsync(cluster, writers, disks, follower);
        await writers.UntilAsync(
            "RocksDB has the only copy of the first writes",
            async () => (await writers.StatusAsync(follower, _region)).FirstIndex > 100);
        await DamageAsync(cluster, writers, follower);
        cluster.AssertNoUntoldFailure();
    }

    [Fact]
    public async Task A_member_with_damaged_keys_keeps_running_and_replaces_them_when_that_is_safe()
    {
        using var cluster = new MemberCluster();
        using var writers = new RegionWriters(cluster, seed: 1);
        var (damaged, other) = (cluster.Members[0], cluster.Members[1]);
        await writers.MoreAsync(20);
        var part = await PutRandomValueAsync(cluster, writers);
        await cluster.StopAsync(0);
        await cluster.StopAsync(1);
        Array.ForEach(Directory.GetFiles(Path.Combine(damaged.DataPath, "regions"), "*.sst"), file => Flip(file, part));

        // The cluster needs the damaged member for its majority.
        damaged.Start();
        await cluster.ReadyAsync(0, 2);
        await ScanUntilAsync(cluster, writers, 0, "regions is damaged");
        await cluster.UntilAnswersAsync(2, "/problems", "keys_damaged");
        await cluster.ReadyAsync(0, 2);
        Assert.Empty(Directory.GetDirectories(damaged.DataPath, "regions-damaged-*"));

        other.Start();
        await cluster.UntilAnswersAsync(2, "/problems", "keys_replaced");
        await writers.MoreAsync(20);
        await writers.CheckAsync();
        Assert.True(damaged.IsRunning);
        Assert.Single(Directory.GetDirectories(damaged.DataPath, "regions-damaged-*"));
    }

    // Returns a part of the value. Compression does not change it, so it can be found in a table.
    private static async Task<byte[]> PutRandomValueAsync(MemberCluster cluster, RegionWriters writers)
    {
        var value = new byte[10_000];
        new Prng(1).Fill(value);
        await cluster.UntilAsync("a write", async () => await writers.Client.KeyValues().PutAsync("key", value) > 0);
        await writers.CheckAsync();
        return value[5_000..5_016];
    }

    // Only a read finds the damage of a value.
    private static Task ScanUntilAsync(MemberCluster cluster, RegionWriters writers, int member, string line) =>
        cluster.UntilAsync(line, async () =>
        {
            using var brief = new CancellationTokenSource(TimeSpan.FromMilliseconds(200), MemberCluster.Time);
            var scan = writers.ClientOf(member).KeyValues().ScanAsync("k", ReadConsistency.Local, brief.Token);
            var failure = await Record.ExceptionAsync(() => scan.CountAsync().AsTask());
            Assert.True(failure is null or RaftException or OperationCanceledException, $"{failure}");
            return cluster.Members[member].Said.Any(said => said.Contains(line, StringComparison.Ordinal));
        });

    private static async Task FillAsync(MemberCluster cluster, RegionWriters writers, PowerDisk[] disks, int follower)
    {
        // The others continue. The log has reserved some space, so RocksDB has something to flush.
        disks[follower].Fill(leftBytes: 0);
        await writers.UntilAsync(
            "the log has no space", async () => (await writers.StatusAsync(follower, _region)).IsOutOfSpace);

        var store = writers.Client.KeyValues();
        Array.ForEach(disks, disk => disk.Fill(leftBytes: 8 << 20));
        await cluster.UntilAsync("the leader refuses writes", async () =>
            await Record.ExceptionAsync(() => store.PutAsync("other", "value").AsTask())
                is RaftException { Code: RaftErrorCode.NoSpace, Outcome: RequestOutcome.NotApplied } refusal
            && refusal.Message.Contains("free space on the disk, or delete keys", StringComparison.Ordinal));
        await cluster.UntilAsync("a deletion is accepted", async () => !await store.DeleteAsync("absent"));

        // No restart is needed.
        Array.ForEach(disks, disk => disk.Free());
        await writers.MoreAsync(20);
        await writers.CheckAsync();

        // RocksDB needs space to open its files.
        var member = cluster.Members[follower];
        await cluster.EndAsync(follower);
        disks[follower].Fill(leftBytes: 0);
        member.Press();
        await cluster.UntilAsync("the start is refused", () => Task.FromResult(
            member.Said.Any(line => line.Contains("The disk is full: ", StringComparison.Ordinal))));
        await cluster.EndAsync(follower);
        disks[follower].Free();
        await ReturnAsync(member, writers);
    }

    private static async Task DamageAsync(MemberCluster cluster, RegionWriters writers, int damaged)
    {
        var member = cluster.Members[damaged];
        var folder = Path.Combine(member.DataPath, "regions");

        var part = await PutRandomValueAsync(cluster, writers);
        await cluster.EndAsync(damaged);
        Array.ForEach(Directory.GetFiles(folder, "*.sst"), file => Flip(file, part));
        member.Press();
        await ScanUntilAsync(cluster, writers, damaged, SmallMember.RestartIsDue);

        // The first start completes that repair. Each later one finds its damage when it opens the database.
        (string Files, Action<string> Damage)[] damages =
        [
            ("nothing", _ => { }),
            ("MANIFEST-*", file => Flip(file, [])),
            ("*.sst", File.Delete),
            ("CURRENT", File.Delete),
        ];
        foreach (var (index, (files, damage)) in damages.Index())
        {
            await cluster.EndAsync(damaged);
            Array.ForEach(Directory.GetFiles(folder, files), damage);
            await ReturnAsync(member, writers);
            Assert.Equal(index + 1, Directory.GetDirectories(member.DataPath, "regions-damaged-*").Length);
        }

        await cluster.EndAsync(damaged);
        Directory.Delete(folder, recursive: true);
        await ReturnAsync(member, writers);
        await cluster.EndAsync(damaged);
        Array.ForEach(Directory.GetFiles(folder), File.Delete);
        await ReturnAsync(member, writers);
    }

    private static async Task ReturnAsync(MemberProcess member, RegionWriters writers)
    {
        member.Press();
        await writers.MoreAsync(20);
        await writers.CheckAsync();
    }

    // Changes the first byte of this part, if the file has it.
    private static void Flip(string file, ReadOnlySpan<byte> part)
    {
        var bytes = File.ReadAllBytes(file);
        if (bytes.AsSpan().IndexOf(part) is >= 0 and var position)
        {
            bytes[position] ^= 0xFF;
            File.WriteAllBytes(file, bytes);
        }
    }
}
