using Sampan.Embedding.Tests.Durability;
using Sampan.Io;
using Sampan.Storage.Backups;

namespace Sampan.AspNetCore.Tests;

/// <summary>Purpose: a client without a store uses and saves a state on disk.</summary>
public sealed class DurableStateTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-durable-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_client_proposes_reads_and_saves()
    {
        var commands = new CommandSet<Stock>().Command<Stock.Add>("add").Query<Stock.Get>("get");
        await using var host = await StoreHost.StartAsync(_folder, groups: groups => groups.AddGroup(3, commands));
        await using var client = host.Connect();
        var stock = client.Group(3, commands);
        var id = new CommandId("order", TimeSpan.FromHours(1));
        Assert.Equal(5, await stock.ProposeAsync(new Stock.Add("a", 5), id));
        Assert.Equal(5, await stock.ProposeAsync(new Stock.Add("a", 5), id));
        Assert.Equal(5, await stock.ReadAsync(new Stock.Get("a")));

        var parts = await stock.ReadBackupAsync().Select(part => part.ToArray()).ToListAsync();
        await File.WriteAllBytesAsync($"{_folder}/backup", [.. parts.SelectMany(part => part)]);
        using var backup = BackupFile.Open(new OsFileSystem(), $"{_folder}/backup");
        Assert.Equal(3UL, backup.Group.Value);
    }
}
