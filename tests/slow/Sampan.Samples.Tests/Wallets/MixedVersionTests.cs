using Sampan.Server;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;
using Xunit.Abstractions;

namespace Sampan.Samples.Tests.Wallets;

/// <summary>
/// Purpose: the sagas, messages, offsets, jobs and tenants of an application with the packages of the previous release
/// continue while its instances are upgraded one at a time.
/// </summary>
[Trait("Level", "Nightly"), Trait("Part", "upgrades")]
public sealed class MixedVersionTests(ITestOutputHelper output) : IDisposable
{
    private const string Project = "tests/compatibility/wallet-0c042d7";
    private const string Paid = """["deposit","message","withdraw"]""";
    private const int Old = 0;
    private const int New = 1;

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-mixed-").FullName;

    [PostgresFact]
    public async Task Old_and_new_instances_continue_each_others_work()
    {
        string[] projects =
            [await SamplePackages.BuildEarlierAsync("0c042d7d", Project, _folder), $"{RepositoryRoot.Path}/{Project}"];
        var programs = Array.ConvertAll(projects, project => $"{project}/bin/Release/net10.0/Shop");
        await using var cluster = await LocalServer.StartAsync();
        using var database = new PostgresServer(Ports.Take(1)[0], isDurable: false);
        var server = $"--server=a={database.ConnectionString.Split(";Database=")[0]}";
        var created = await MemberProcess.RunAsync("shards", "create", "shop", server, "--endpoints", cluster.Endpoint);
        Assert.True(created.Code == 0, created.Said);
        using var shop = new Instances(_folder);
        string[] settings =
            [$"--SampanServices:Endpoints={cluster.Endpoint}", $"--SampanServices:Kafka={cluster.KafkaAddress}"];
        try
        {
            await UpgradeAsync(shop, version => shop.StartAsync(version, programs[version], settings));
        }
        finally
        {
            output.WriteLine(string.Join('\n', shop.Said));
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static async Task UpgradeAsync(Instances shop, Func<int, Task> start)
    {
        await start(Old);
        await shop.SendAsync("POST /acme");
        await PayAsync(shop, "/acme/before", Old, Old);
        await shop.UntilAnswersAsync("approval", "POST /acme/waiting");
        await shop.SendAsync("POST /acme/report/job");

        await start(New);
        await shop.SendAsync("POST /globex", instance: New);
        await shop.SendAsync("POST /initech", instance: Old);
        await Task.WhenAll(
            from tenant in (string[])["acme", "globex", "initech"]
            from i in Enumerable.Range(0, 8)
            select PayAsync(shop, $"/{tenant}/{i}", starter: i % 2, approver: i / 2 % 2));

        // An old instance would drop the saga's tenant, so it leaves the saga until a new instance runs.
        await shop.UntilAnswersAsync("approval", "POST /globex/new", instance: New);
        await shop.EndAsync(New, "TERM");
        await Until.TrueAsync("the old instance to leave the saga", () => Task.FromResult(
            shop.Said.Any(line => line.Contains("can continue the saga pay globex:new", StringComparison.Ordinal))));
        await PayAsync(shop, "/globex/alone", Old, Old);
        await shop.SendAsync("POST /acme/delayed/send");
        await shop.EndAsync(Old, "KILL");

        await start(New);
        await PayAsync(shop, "/acme/waiting", New, New);
        await PayAsync(shop, "/globex/new", New, New);
        await shop.UntilAnswersAsync("""["message"]""", "GET /acme/delayed");
        await shop.SendAsync("POST /acme/report/job/run");
        await shop.UntilAnswersAsync("""["job"]""", "GET /acme/report");
        Assert.Equal(Paid, await shop.SendAsync("GET /globex/alone"));
        Assert.Single(shop.Said, line => line.EndsWith("received before", StringComparison.Ordinal));
    }

    // The other instance gets the request again, as from a client that retries.
    private static async Task PayAsync(Instances shop, string path, int starter, int approver)
    {
        await shop.UntilAnswersAsync("approval", $"POST {path}", instance: starter);
        await shop.UntilAnswersAsync("Accepted", $"POST {path}/approve", instance: approver);
        await shop.UntilAnswersAsync("Succeeded", $"POST {path}", instance: approver);
        await shop.UntilAnswersAsync(Paid, $"GET {path}");
    }
}
