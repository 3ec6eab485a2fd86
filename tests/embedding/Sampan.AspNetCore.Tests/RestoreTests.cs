using Microsoft.Extensions.Logging;
using Sampan.Backups;
using Sampan.TestSupport;

namespace Sampan.AspNetCore.Tests;

/// <summary>Purpose: an application with a key-value store can restore its groups alone, without a setting.</summary>
public sealed class RestoreTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-restore-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_groups_continue_and_the_key_value_store_begins_empty()
    {
        var backup = Path.Combine(_folder, "counter.backup");
        await using (var old = await StartAsync(OptionsOf("old"), logs: null))
        {
            await old.KeyValues().PutAsync("a", "1");
            await old.Group<Counter>().ProposeAsync(new Counter.Add(5));
            await old.Group<Counter>().SaveAsync(backup);
        }

        var restored = new StoreRestore { Options = OptionsOf("new"), Paths = [backup] }.Run(new());
        using var lines = new LogLines();
        await using var store = await StartAsync(OptionsOf("new") with { Cluster = restored.Cluster }, lines.Factory());

        Assert.Contains("so the key-value store begins empty", string.Concat(lines.All));
        Assert.Equal(6, await store.Group<Counter>().ProposeAsync(new Counter.Add(1)));
        Assert.Null(await store.KeyValues().GetAsync("a"));
        await store.KeyValues().PutAsync("a", "2");
        Assert.Equal("2", (await store.KeyValues().GetAsync("a"))?.Value);
    }

    private static Task<SampanStore> StartAsync(SampanOptions options, ILoggerFactory? logs) =>
        SampanStore.StartAsync(options, groups => groups.AddKeyValues().AddGroup(1, Counter.NewCommands()), logs);

    private SampanOptions OptionsOf(string name) =>
        new() { DataPath = Path.Combine(_folder, name), RequestTimeout = TimeSpan.FromMinutes(2) };
}
