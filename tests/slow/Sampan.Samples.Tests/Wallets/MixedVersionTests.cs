using Sampan.Server;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;
using Xunit.Abstractions;

namespace Sampan.Samples.Tests.Wallets;

/// <summary>
/// Purpose: the sagas, messages, inbox rows, quotas, jobs and tenants of an application with the packages of the last
/// release continue while its instances are upgraded one at a time. All but the sagas also continue after a rollback.
/// </summary>
[Trait("Level", "Nightly"), Trait("Part", "upgrades")]
public sealed class MixedVersionTests(ITestOutputHelper output) : IDisposable
{
    private const string Project = "tests/compatibility/wallet-8a53eda0";
    private const string Paid = """["deposit","message","withdraw"]""";
    private const int Permits = 6;

    // The instances while their versions differ.
    private const int Old = 0;
    private const int New = 1;

    private static readonly string[] _tenants = ["acme", "globex", "initech"];

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-mixed-").FullName;
    private int _payments;

    [PostgresFact]
    public Task Instances_continue_each_others_work_if_the_old_ones_have_defaults() =>
        RunAsync("--SampanServices:Defaults=0.4");

    [PostgresFact]
    public Task Instances_continue_each_others_work_if_the_old_ones_have_no_defaults() => RunAsync();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task RunAsync(params string[] oldSettings)
    {
        var old = $"{await SamplePackages.BuildEarlierAsync("8a53eda0", Project, _folder)}/Shop";
        var current = $"{RepositoryRoot.Path}/{Project}/bin/Release/net11.0/Shop";
        await using var cluster = await LocalServer.StartAsync();
        using var database = new PostgresServer(Ports.Take(1)[0], isDurable: false);
        var server = $"--server=a={database.ConnectionString.Split(";Database=")[0]}";
        var created = await MemberProcess.RunAsync("shards", "create", "shop", server, "--endpoints", cluster.Endpoint);
        Assert.True(created.Code == 0, created.Said);
        using var shop = new Instances(_folder);
        string[] settings =
        [
            $"--SampanServices:Endpoints={cluster.Endpoint}", $"--SampanServices:Kafka={cluster.KafkaAddress}",
            $"--Quotas:api:Permits={Permits}", "--Quotas:api:Window=1h", $"--Bank={shop.UrlOf(Old)}",
        ];
        try
        {
            await UpgradeAsync(
                shop,
                instance => shop.StartAsync(instance, old, [.. settings, .. oldSettings]),
                instance => shop.StartAsync(instance, current, settings));
        }
        finally
        {
            output.WriteLine(string.Join('\n', shop.Said));
        }
    }

    private async Task UpgradeAsync(Instances shop, Func<int, Task> startOld, Func<int, Task> startNew)
    {
        await startOld(Old);
        await startOld(New);
        await shop.SendAsync("POST /acme");
        await shop.UntilAnswersAsync("approval", "POST /acme/waiting");
        await shop.SendAsync("POST /acme/report/job");
        using var end = new CancellationTokenSource();
        var load = KeepPayingAsync(shop, end.Token);

        await DeployAsync(New, "TERM", startNew);
        await ShareWorkAsync(shop);
        await ShareInboxAsync(shop);
        await ShareQuotaAsync(shop);
        await shop.SendAsync("POST /acme/delayed/send", instance: Old);
        await DeployAsync(Old, "KILL", startNew);
        await PayAsync(shop, "/acme/waiting");
        await PayOnAllAsync(shop, "moved", instances: 2);
        await shop.UntilAnswersAsync("""["message"]""", "GET /acme/delayed");
        await RunJobAsync(shop, "/acme/report");

        await end.CancelAsync();
        await load;

        // The IDs that have run in the earlier version do not run again.
        for (var payment = 0; payment < _payments; payment++)
        {
            await shop.UntilAnswersAsync("Succeeded", $"POST /acme/load{payment}");
            Assert.Equal(Paid, await shop.SendAsync($"GET /acme/load{payment}"));
        }

        await shop.SendAsync("POST /globex/report/job");
        await shop.EndAsync(Old, "TERM");
        await startOld(Old);
        await shop.EndAsync(New, "KILL");
        await RunJobAsync(shop, "/globex/report");
        await Until.TrueAsync("the refusal of its sagas", () => Task.FromResult(
            shop.Said.Any(text => text.Contains("have moved to the key-value store", StringComparison.Ordinal))));

        async Task DeployAsync(int instance, string signal, Func<int, Task> start)
        {
            await shop.EndAsync(instance, signal);
            await start(instance);
            var goal = Volatile.Read(ref _payments) + 2;
            await Until.TrueAsync(
                "more payments", () => Task.FromResult(load.IsFaulted || Volatile.Read(ref _payments) >= goal));
        }
    }

    private async Task KeepPayingAsync(Instances shop, CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            await PayAsync(shop, $"/acme/load{_payments}");
            Interlocked.Increment(ref _payments);
        }
    }

    private static async Task ShareWorkAsync(Instances shop)
    {
        await shop.SendAsync("POST /globex", instance: New);
        await shop.SendAsync("POST /initech", instance: Old);

        // The new instance runs no saga as long as the old one does.
        await PayOnAllAsync(shop, "mixed", instances: 1);
    }

    private static Task PayOnAllAsync(Instances shop, string name, int instances) => Task.WhenAll(
        from tenant in _tenants
        from i in Enumerable.Range(0, 8)
        select PayAsync(shop, $"/{tenant}/{name}{i}", starter: i % instances, approver: i / 2 % instances));

    private static async Task ShareInboxAsync(Instances shop)
    {
        await shop.SendAsync("POST /acme/key/once", instance: Old);
        await shop.SendAsync("POST /acme/key/once", instance: New);
        await shop.SendAsync("POST /acme/key/once/undo", instance: New);
        Assert.Equal("""["once","undo"]""", await shop.SendAsync("GET /acme/key"));

        // The new instance runs these sagas, and their first step is an endpoint of the old one.
        await shop.UntilAnswersAsync("Succeeded", "POST /acme/covered/charge/true", instance: New);
        await shop.UntilAnswersAsync("Undone", "POST /acme/refused/charge/false", instance: New);
        Assert.Equal("""["credit","debit"]""", await shop.SendAsync("GET /acme/covered"));
        Assert.Equal("[]", await shop.SendAsync("GET /acme/refused"));
    }

    private static async Task ShareQuotaAsync(Instances shop)
    {
        await shop.UntilAnswersAsync("true", "GET /permit", instance: Old);
        await shop.UntilAnswersAsync("true", "GET /permit", instance: New);
        var granted = 2;
        for (var request = 0; request < 4 * Permits; request++)
        {
            granted += await shop.SendAsync("GET /permit", instance: request % 2) is "true" ? 1 : 0;
        }

        Assert.InRange(granted, 2, Permits);
    }

    private static async Task RunJobAsync(Instances shop, string path)
    {
        await shop.SendAsync($"POST {path}/job/run");
        await shop.UntilAnswersAsync("""["job"]""", $"GET {path}");
    }

    // Another instance gets the request again, as from a client that retries.
    private static async Task PayAsync(Instances shop, string path, int? starter = null, int? approver = null)
    {
        await shop.UntilAnswersAsync("approval", $"POST {path}", instance: starter);
        await shop.SendAsync($"POST {path}/approve", instance: approver);
        await shop.UntilAnswersAsync("Succeeded", $"POST {path}", instance: approver);
        await shop.UntilAnswersAsync(Paid, $"GET {path}");
    }
}
