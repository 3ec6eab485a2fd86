using System.Net;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Samples.Tests;

/// <summary>Purpose: the failure of a cell stays in that cell, as the README of the sample says.</summary>
[Collection(nameof(SamplePackages))]
[Trait("Level", "Nightly"), Trait("Part", "packages")]
public sealed class CellsTests(SamplePackages packages) : IDisposable
{
    private const int Rounds = 20;

    // Only ends a load whose end does not come.
    private const int RequestsMax = 100_000;

    private readonly string _folder = packages.NewFolder();
    private readonly int[] _ports = Ports.Take(3);
    private readonly List<SampleProcess> _running = [];

    [PostgresFact]
    public async Task The_users_of_one_cell_notice_nothing_when_the_other_is_killed()
    {
        await using var cluster = await Cluster.StartAsync(ServerKind.Sampan);
        using var serverB = new PostgresServer(port: null, isDurable: false);
        var end = new TaskCompletionSource();
        Task load;

        // The end of this block stops all processes of the server at once.
        using (var serverA = new PostgresServer(port: null, isDurable: false))
        {
            await CreateShardsAsync(cluster, serverA, serverB);
            var ordersA = Start("Shop", cluster, "--SampanServices:Zone=a");
            Start("Shop", cluster, "--SampanServices:Zone=b");
            var gateway = Start("Gateway", cluster);
            await Task.WhenAll(_running.Select(process => process.Started));
            await UntilRegisteredAsync(cluster);
            await OrderAsync(gateway, "bob", "taken in cell a, stored in cell a");

            load = LoadAsync(gateway, end.Task);
            ordersA.Kill();
            await OrderAsync(gateway, "bob", "taken in cell b, stored in cell a", Rounds);
        }

        await FailAsync("bob");
        end.SetResult();
        await load;
    }

    public void Dispose() => _running.ForEach(process => process.Dispose());

    private static async Task CreateShardsAsync(Cluster cluster, PostgresServer a, PostgresServer b)
    {
        using var create = new ChildProcess(
            Path.Combine(RepositoryRoot.Path, "src/Sampan.Cli/bin/Release/net11.0/sampan"),
            "shards", "create", "shop", "--count=4", $"--endpoints={cluster.Addresses[0]}",
            "--schema", Path.Combine(RepositoryRoot.Path, "samples/Cells/shop.sql"),
            "--server", $"a={a.ConnectionString.Split(";Database=")[0]}",
            "--server", $"b={b.ConnectionString.Split(";Database=")[0]}");
        Assert.True(await create.EndAsync() == 0, create.Output);
    }

    private static async Task UntilRegisteredAsync(Cluster cluster)
    {
        using var connection = cluster.Connect();
        await using var keys = new KeyRangeCache(connection, EtcdRange.Prefix("/sampan/services/orders/"));
        while ((await keys.ReadNextAsync(default)).Keys.All.Count < 2)
        {
        }
    }

    private static async Task OrderAsync(SampleProcess gateway, string user, string cells, int count = 1)
    {
        for (var i = 0; i < count; i++)
        {
            Assert.Equal($"tea for {user}: {cells}\n", await gateway.SendAsync(HttpMethod.Post, $"/{user}/tea"));
        }
    }

    // Ann, a user of cell b, orders until the end, and some more times after it.
    private static async Task LoadAsync(SampleProcess gateway, Task end)
    {
        for (var i = 0; i < RequestsMax && !end.IsCompleted; i++)
        {
            await OrderAsync(gateway, "ann", "taken in cell b, stored in cell b");
        }

        await OrderAsync(gateway, "ann", "taken in cell b, stored in cell b", Rounds);
    }

    private async Task FailAsync(string user)
    {
        using var http = new HttpClient();
        for (var i = 0; i < Rounds; i++)
        {
            using var answer = await http.PostAsync($"http://127.0.0.1:{_ports[2]}/{user}/tea", content: null);
            Assert.Equal(HttpStatusCode.InternalServerError, answer.StatusCode);
        }
    }

    private SampleProcess Start(string program, Cluster cluster, params string[] settings)
    {
        var process = new SampleProcess(
            packages.ProgramOf($"Cells/{program}"),
            _folder,
            _ports[_running.Count],
            [
                $"--SampanServices:Endpoints:0={cluster.Addresses[0]}",
                "--Logging:LogLevel:Microsoft.AspNetCore=Warning",
                $"--SampanServices:LastGoodFile={Path.Combine(_folder, $"last-good-{_running.Count}.json")}",
                .. settings,
            ]);
        _running.Add(process);
        return process;
    }
}
