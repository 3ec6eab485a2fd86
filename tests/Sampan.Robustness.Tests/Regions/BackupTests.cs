using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Regions;

/// <summary>Purpose: a backup shows one point in time, while clients write and regions move (I-100).</summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Slow")]
public sealed class BackupTests
{
    private const int Backups = 200;

    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "transactions")]
    public async Task Each_backup_is_from_one_point_in_time_and_the_last_one_replaces_all_disks()
    {
        using var cluster = new MemberCluster();
        await cluster.ReadyAsync(0, 1, 2);
        using var writers = new RegionWriters(cluster, seed: 1);
        using var client = Connect(cluster);
        using var end = new CancellationTokenSource();
        var changes = new RegionChanges(cluster, writers, seed: 1);
        var marks = new BackupMarks(cluster, client);
        var running = Task.WhenAll(changes.RunAsync(end.Token), marks.RunAsync(TimeSpan.Zero, end.Token));
        await cluster.UntilAsync("a split", () => Task.FromResult(changes.Splits > 0 && marks.Number > 0));

        byte[] file = [];
        for (var count = 0; count < Backups || changes.Merges == 0; count++)
        {
            Assert.False(running.IsCompleted, $"{running.Exception}");
            var number = marks.Number;
            var parts = await client.Group(0).ReadBackupAsync().Select(part => part.ToArray()).ToListAsync();
            file = [.. parts.SelectMany(part => part)];
            BackupMarks.Check(file, number);
        }

        await end.CancelAsync();
        await running;
        await writers.CheckAsync();
        var path = $"{cluster.Members[0].DataPath}.backup";
        await File.WriteAllBytesAsync(path, file);
        await marks.RestoreAsync(path);
    }

    private static SampanClient Connect(MemberCluster cluster) => new(new SampanClientOptions
    {
        Addresses = [.. cluster.Members.Select(member => $"{member.Endpoint}")],
        RequestTimeout = TimeSpan.FromMinutes(1),
    });
}
