using System.Net;
using System.Text.Json;
using Sampan.Server;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;
using Xunit.Abstractions;

namespace Sampan.Samples.Tests;

/// <summary>Purpose: two instances of the packaged Wallet answer every request while their tenants change.</summary>
[Collection(nameof(SamplePackages))]
[Trait("Level", "Nightly"), Trait("Part", "packages")]
public sealed class TenantsTests(SamplePackages packages, ITestOutputHelper output) : IDisposable
{
    // Only ends a load whose end does not come.
    private const int RequestsMax = 1_000_000;

    private readonly string _folder = packages.NewFolder();
    private readonly int[] _ports = Ports.Take(4);
    private readonly List<SampleProcess> _running = [];
    private readonly List<Task> _loads = [];
    private readonly TaskCompletionSource _end = new();

    [PostgresFact]
    public async Task Tenants_sign_up_and_are_migrated_and_moved_under_load_without_a_failed_request()
    {
        await using var cluster = await LocalServer.StartAsync();
        string[] settings = ["wal_level = logical", "wal_retrieve_retry_interval = 100ms"];
        using var a = new PostgresServer(_ports[2], isDurable: false, settings);
        using var b = new PostgresServer(_ports[3], isDurable: false, settings);
        await ShardsAsync(
            cluster,
            "create",
            $"--server=a={a.ConnectionString.Split(";Database=")[0]}",
            $"--server=b={b.ConnectionString.Split(";Database=")[0]}");
        var (older, newer) = (Start(cluster, "--Version=1"), Start(cluster));
        await Task.WhenAll(older.Started, newer.Started);

        await SignUpAsync(older, "acme");
        await SignUpAsync(older, "contoso");
        await SignUpAsync(newer, "globex");
        Assert.Equal(
            "acme: 1 applied\ncontoso: 1 applied\nglobex: 0 applied\n",
            await newer.SendAsync(HttpMethod.Post, "/migrate"));
        var draining = ShardsAsync(cluster, "drain", "a", "--online");
        await SignUpAsync(newer, "initech");
        Assert.Contains("Shard acme of wallet is on b", await draining);
        Assert.Contains("Shard globex of wallet is on b", await draining);
        a.Kill();
        await SignUpAsync(newer, "umbrella");
        _end.SetResult();
        await Task.WhenAll(_loads);
        Assert.Equal(5, (await older.SendAsync(HttpMethod.Post, "/migrate")).AsSpan().Count(": 0 applied"));

        await newer.SendAsync(HttpMethod.Post, "/tenants/acme/suspend");
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(HttpMethod.Get, "acme/accounts"));
        Assert.Equal(HttpStatusCode.NotFound, await StatusAsync(HttpMethod.Put, "other/accounts/1?balance=1"));
        Assert.Equal(HttpStatusCode.Conflict, await StatusAsync(HttpMethod.Post, "acme"));
    }

    public void Dispose() => _running.ForEach(process => process.Dispose());

    private static async Task<string> ShardsAsync(LocalServer cluster, string command, params string[] arguments)
    {
        using var process = new ChildProcess(
            Path.Combine(RepositoryRoot.Path, "src/Sampan.Cli/bin/Release/net11.0/sampan"),
            ["shards", command, "wallet", $"--endpoints={cluster.Endpoint}", .. arguments]);
        Assert.True(await process.EndAsync() == 0, process.Output);
        return process.Output;
    }

    private async Task SignUpAsync(SampleProcess instance, string tenant)
    {
        await instance.SendAsync(HttpMethod.Post, $"/tenants/{tenant}");
        _loads.Add(LoadAsync(tenant, amount: _loads.Count + 1));
    }

    // Each tenant has its own amount, so a lost account or one of another tenant changes the total.
    private async Task LoadAsync(string tenant, int amount)
    {
        var count = 0;
        do
        {
            await Task.WhenAll(_running.Select(instance =>
                instance.SendAsync(HttpMethod.Put, $"/tenants/{tenant}/accounts/{++count}?balance={amount}")));
            var accounts = JsonElement.Parse(await _running[count / 2 % 2].GetAsync($"/tenants/{tenant}/accounts"));
            Assert.Equal(count * amount, accounts.EnumerateObject().Sum(account => account.Value.GetInt32()));
        }
        while (count < RequestsMax && !_end.Task.IsCompleted);
        output.WriteLine($"{tenant}: {count} writes and {count / 2} reads");
    }

    private async Task<HttpStatusCode> StatusAsync(HttpMethod method, string path)
    {
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{_ports[0]}/tenants/{path}");
        using var answer = await http.SendAsync(request);
        return answer.StatusCode;
    }

    private SampleProcess Start(LocalServer cluster, params string[] settings)
    {
        _running.Add(new SampleProcess(
            packages.ProgramOf("Wallet"),
            _folder,
            _ports[_running.Count],
            [
                $"--SampanServices:Endpoints={cluster.Endpoint}", $"--SampanServices:Kafka={cluster.KafkaAddress}",
                "--Logging:LogLevel:Default=Warning", "--Logging:LogLevel:Microsoft.Hosting=Information",
                $"--SampanServices:LastGoodFile={Path.Combine(_folder, $"last-good-{_running.Count}.json")}",
                .. settings,
            ]));
        return _running[^1];
    }
}
