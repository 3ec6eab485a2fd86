using Confluent.Kafka;
using Sampan.Io;
using Sampan.Model;
using Sampan.Server.Damage;
using Sampan.Server.Options;
using Sampan.Server.Tests.Health;
using Sampan.TestClusters;
using static Sampan.Server.Tests.Queue.QueueMembers;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: damage is found, repaired from any intact copy or reported, and stops no member.</summary>
[Trait("Level", "Slow")]
public sealed class DamageTests : IDisposable
{
    private const int MessageBytes = 990_000;

    private static readonly TopicPartition _orders = new("orders", 0);

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-damage-").FullName;

    [Fact]
    public async Task Members_that_are_all_damaged_repair_each_other_and_report_a_batch_without_a_copy()
    {
        await using var cluster = await TestCluster.StartAsync(WithoutChecks(3));
        var members = cluster.Stores.ToArray();
        var values = "abc".Select(letter => new string(letter, MessageBytes)).ToArray();
        await SendAsync(members, values);
        var paths = members.Select(member => FindFile(member, "queue", "*-0-0")).ToArray();
        for (var i = 0; i < members.Length; i++)
        {
            // Each member keeps only one intact batch.
            FlipBit(paths[i], ((i + 1) % 3 * MessageBytes) + 1000);
            FlipBit(paths[i], ((i + 2) % 3 * MessageBytes) + 1000);
        }

        Assert.Equal(values, Read(AddressOf(members), _orders, 3));
        await Task.WhenAll(members.Select(async member =>
        {
            await member.Server.Damage.Checks.CheckAsync(CancellationToken.None);
            await HealthCalls.UntilAsync(member, "/metrics", "\nsampan_files_damaged 0");
            Assert.Empty(member.Server.Damage.Checks.Damaged);
        }));
        Assert.Single(paths.Select(ReadCrc).Distinct());

        Array.ForEach(paths, path => FlipBit(path, MessageBytes + 1000));
        await members[0].Server.Damage.Checks.CheckAsync(CancellationToken.None);
        await HealthCalls.UntilAsync(members[1], "/problems", "an intact copy of offset 1 of orders");
        Assert.Equal(values[..1], Read(AddressOf(members), _orders, 1));
        Assert.DoesNotContain(members, member => member.Server.Failure.IsCompleted);
    }

    [Fact]
    public async Task The_check_finds_damage_in_the_log_and_in_the_key_value_store_and_replaces_a_snapshot()
    {
        var options = WithoutChecks(1)[0] with { SnapshotEntries = 15 };
        await using var member = await new TestStore(options).StartAsync();
        await member.PutAsync("has", "a leader");
        var keys = SampanKeyValueExtensions.KeyValues(member.Server.Host, TimeSpan.FromMinutes(3));
        var prng = new Base.Prng(1);
        foreach (var key in "abcde")
        {
            // The member's own jobs can read the first and the last blocks of the file, but not the one in the middle.
            var digits = Enumerable.Range(0, key == 'c' ? 20_000 : 5000).Select(_ => prng.NextBelow(int.MaxValue));
            await keys.PutAsync($"{key}", string.Concat(digits));
        }

        member.Server.Queue.Regions.Database.Flush();
        for (var i = 0; i < 15; i++)
        {
            await member.PutAsync("key", new string('v', i < 9 ? MessageBytes : 1));
        }

        var snapshots = Path.Combine(options.DataPath, "snapshots", "1");
        await UntilAsync(() => Directory.Exists(snapshots) && FindSnapshot() is not null);
        var checks = member.Server.Damage.Checks;
        await checks.CheckAsync(CancellationToken.None);
        Assert.Empty(checks.Damaged);

        FlipBit(FindFile(member, "log", "*.log"), 4096 + 100);
        FlipBitInLargest(Path.Combine(options.DataPath, "regions"), "*.sst");
        FlipBitInLargest($"{FindSnapshot()}", "*");
        await member.PutAsync("after", "the snapshot");
        await checks.CheckAsync(CancellationToken.None);
        Assert.Equal([DamageKind.Log, DamageKind.Keys], checks.Damaged.Select(one => one.Kind).Order());
        Assert.True(OperatingSystem.IsWindows() || Directory.GetDirectories(snapshots).Length > 1);
        await HealthCalls.UntilAsync(member, "/problems", "file_damaged");
        Assert.Equal(Sampan.Health.DiskState.Impaired, member.Server.Host.Disk.State);

        string? FindSnapshot() => Directory.GetDirectories(snapshots).FirstOrDefault(path => !Path.HasExtension(path));
    }

    [Fact]
    public async Task A_replica_that_cannot_start_does_not_stop_its_member()
    {
        var options = OptionsOf(1, _folder)[0];
        await using var first = await new TestStore(options).StartAsync();
        var region = await SendAsync([first], "a");
        first.Server.Queue.Machines.Find(region)?.PrepareCheckpoint()?.Write();
        await first.DisposeAsync();

        // A checkpoint of a later format stops the replica even if its log is complete.
        var state = Sampan.Queue.Machine.State.QueueState.Join([[.. "SQST"u8, 99, 0, 0, 0]]);
        await File.WriteAllBytesAsync($"{Path.GetDirectoryName(FindFile(first, "queue", "*-0-0"))}/state", state);
        await using var member = await new TestStore(options).StartAsync();
        await HealthCalls.UntilAsync(member, "/problems", "replica_stopped");
        await member.PutAsync("still", "works");
        Assert.False(member.Server.Failure.IsCompleted);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    // The tests run the checks themselves.
    private ServerOptions[] WithoutChecks(int members) =>
        [.. OptionsOf(members, _folder).Select(one => one with { FileCheckInterval = TimeSpan.Zero })];

    // Returns the region, when all members have the messages.
    private static async Task<GroupId> SendAsync(TestStore[] members, params string[] values)
    {
        using var producer = Producer(AddressOf(members));
        foreach (var value in values)
        {
            await producer.ProduceAsync(_orders, new() { Value = value });
        }

        var catalog = members[0].Server.Queue.Catalog;
        await UntilAsync(() => catalog.View.FindTopic(_orders.Topic) is { } topic
            && members.All(member => StatusOf(member, topic, 0)?.EndOffset == values.Length));
        return new GroupId(catalog.View.FindTopic(_orders.Topic)?.Regions[0] ?? 0);
    }

    private static string FindFile(TestStore member, string folder, string pattern) => Directory
        .GetFiles(Path.Combine(member.Options.DataPath, folder), pattern, SearchOption.AllDirectories)
        .Order(StringComparer.Ordinal).First();

    private static uint ReadCrc(string path)
    {
        using var file = new OsFileSystem().Open(path, FileOpenMode.Read);
        var bytes = new byte[file.LengthBytes];
        return Base.Crc32C.Of(bytes.AsSpan(0, file.Read(0, bytes)));
    }

    private static void FlipBitInLargest(string folder, string pattern)
    {
        var file = new DirectoryInfo(folder).GetFiles(pattern).OrderBy(one => one.Length).Last();
        FlipBit(file.FullName, file.Length / 2);
    }

    private static void FlipBit(string path, long position)
    {
        using var file = new OsFileSystem().Open(path, FileOpenMode.ReadWrite);
        var one = new byte[1];
        file.Read(position, one);
        file.Write(position, [(byte)(one[0] ^ 1)]);
    }
}
