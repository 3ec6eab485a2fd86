using Sampan.Cli.KeyValues;
using Sampan.Cli.Tests;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.KeyValues;

/// <summary>Purpose: imported keys keep their expiry times.</summary>
[Trait("Level", "Slow")]
public sealed class ImportExpiryTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-import-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Neither_a_delayed_write_nor_a_scan_changes_an_expiry_time()
    {
        await using var member = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await member.PutAsync("has", "a leader");
        var keys = SampanKeyValueExtensions.KeyValues(member.Server.Host, TimeSpan.FromMinutes(3));
        var end = TimeProvider.System.GetUtcNow().AddDays(7);
        KeyValue[] pairs = [new("a", "1", 0) { ExpiresAt = end }];
        var progress = new KeyProgress(TextWriter.Null, 1, TimeProvider.System);

        await BulkKeyWriter.RunAsync(keys, pairs.ToAsyncEnumerable(), 1, progress, new DelayedWrite(), default);

        var (path, at) = (Path.Combine(_folder, "keys.txt"), $"--endpoints={member.Options.ClientUrls[0]}");
        Assert.Equal("a\t1", (await CommandRun.OfAsync("kv", "scan", at)).Output.Trim());
        await File.WriteAllTextAsync(path, (await CommandRun.OfAsync("kv", "scan", "--with-expiry", at)).Output);
        await keys.PutAsync("a", "permanent");
        Assert.Equal(0, (await CommandRun.OfAsync("kv", "import", path, at)).Code);
        Assert.Equal(end, (await keys.GetAsync("a"))?.ExpiresAt ?? default, TimeSpan.FromHours(1));
    }

    // The first write begins a day before it is applied.
    private sealed class DelayedWrite : TimeProvider
    {
        private int _readings;

        public override DateTimeOffset GetUtcNow() => System.GetUtcNow().AddDays(_readings++ == 0 ? -1 : 0);
    }
}
