using Microsoft.Extensions.DependencyInjection;
using Sampan.AspNetCore.Tests;
using Sampan.TestSupport;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: clients and administrators reach, save and move groups that only some stores have.</summary>
[Trait("Level", "Slow")]
public sealed class ManyGroupsTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-groups-").FullName;
    private readonly List<StoreHost> _hosts = [];

    private string Endpoints => string.Join(',', _hosts.Select(host => host.Address));

    [Fact]
    public async Task All_groups_are_saved_restored_and_moved()
    {
        await StartAsync("old", "sampan");
        using (var client = new SampanClient(new SampanClientOptions
        {
            Addresses = { _hosts[0].Address },
            RequestTimeout = TimeSpan.FromMinutes(2),
        }))
        {
            await (await TenantsOn(1).CreateAsync(100, [1])).ProposeAsync(new Counter.Add(5));
            await TenantsOn(1).CreateAsync(101, [2]);
            Assert.Equal(7, await client.Group(101, Counter.NewCommands()).ProposeAsync(new Counter.Add(7)));
            await Task.WhenAll(_hosts.SelectMany(host => (ulong[])[1, 2], (host, group) =>
                StoreOf(host).Group<Counter>(group).ReadAsync(_ => 0).AsTask()));
        }

        var path = Path.Combine(_folder, "monday");
        var partial = await RunAsync(1, "save", $"{path}-1", "--endpoints", _hosts[0].Address);
        Assert.Matches("monday-1.incomplete has 3 of 4 groups.*Group 101 is missing.*Name every store", partial);
        Assert.Equal($"Saved {path}: 4 of 4 groups.", await RunAsync(0, "save", path, "--endpoints", Endpoints));
        Assert.Contains("needs a new directory", await RunAsync(1, "save", path, "--endpoints", Endpoints));
        await StopAsync();

        var data = Path.Combine(_folder, "new", "store-{Store}");
        await RunAsync(0, "restore", path, "--store", "1", "--data-path", data);
        var restored = await RunAsync(0, "restore", path, "--store", "2", "--data-path", data);
        await StartAsync("new", restored.Split(' ')[^1]);
        Assert.Equal(5, await TenantsOn(2).Get(100).ReadAsync(new Counter.Total()));
        await Task.WhenAll(_hosts.SelectMany(host => (ulong[])[1, 2], (host, group) =>
            StoreOf(host).Group<Counter>(group).ReadAsync(_ => 0).AsTask()));
        await TenantsOn(2).Get(101).ReadAsync(_ => 0);

        // The two declared groups would have only one voter.
        Assert.Contains("2 of 3 groups were not moved", await RunAsync(1, "drain", "2", "--endpoints", Endpoints));
        Assert.Equal(7, await TenantsOn(1).Get(101).ReadAsync(state => state.Sum));
        Assert.Equal("Store 9 has no groups.", await RunAsync(0, "drain", "9", "--to", "1", "--endpoints", Endpoints));
        Assert.Contains("drain covers all groups", await RunAsync(1, "1", "drain", "2", "--endpoints", Endpoints));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private static SampanStore StoreOf(StoreHost host) => host.Services.GetRequiredService<SampanStore>();

    private static async Task<string> RunAsync(int code, params string[] command)
    {
        var run = await CommandRun.OfAsync(["group", .. command]);
        Assert.True(run.Code == code, run.Output + run.Error);
        return (run.Output + run.Error).TrimEnd();
    }

    private Groups<Counter> TenantsOn(int store) => StoreOf(_hosts[store - 1]).Groups<Counter>();

    private async Task StartAsync(string folder, string cluster)
    {
        var ports = Ports.Take(2);
        _hosts.AddRange(await Task.WhenAll(((ulong[])[1, 2]).Select(store => StoreHost.StartAsync(
            Path.Combine(_folder, folder),
            options =>
            {
                options.Store = store;
                options.Cluster = cluster;
                options.Founders = [1, 2];
                options.Stores[1] = $"127.0.0.1:{ports[0]}";
                options.Stores[2] = $"127.0.0.1:{ports[1]}";
                options.RequestTimeout = TimeSpan.FromMinutes(2);
            },
            groups: declared => declared.AddGroups(100, 199, Counter.NewCommands())))));
    }

    private async Task StopAsync()
    {
        await Task.WhenAll(_hosts.Select(host => host.DisposeAsync().AsTask()));
        _hosts.Clear();
    }
}
