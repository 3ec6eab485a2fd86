using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Selection;
using Sampan.TestClusters;
using Sampan.TestSupport.Clocks;
using Sampan.TestSupport.Network;

namespace Sampan.Discovery.Tests;

/// <summary>Purpose: the first call to a service succeeds while the cluster is unavailable.</summary>
[Trait("Level", "Slow")]
public sealed class SavedRegistryTests(SharedClusters clusters) : IClassFixture<SharedClusters>, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-registry-").FullName;

    private string FilePath => Path.Combine(_folder, "registry.json");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Saved_instances_are_used_until_the_cluster_answers()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await Task.WhenAll(RegisterAsync(1), RegisterAsync(2), cluster.PutAsync("/sampan/disabled/saved/2", "{}"));
        await Task.WhenAll(
            RegisterAsync(4), cluster.PutAsync("/sampan/disabled/saved/weight/instance/4", """{"weight":0}"""));
        await cluster.PutAsync("/sampan/services/off/1", """{"uris":{"http":"http://127.0.0.1:1"}}""");
        await cluster.PutAsync("/sampan/disabled/off/1", "{}");
        await using var link = new Link(cluster.Addresses[0]);
        string[] settings =
        [
            $"--SampanServices:LastGoodFile={FilePath}", "--SampanServices:DrainTime=0s",
            "--SampanServices:StartTimeout=2m",
        ];
        await using (await Services.Tests.ServiceProgram.StartAsync(link.Address, "saver", settings: settings))
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3), TimeProvider.System);
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20), TimeProvider.System);
            while (!File.Exists($"{FilePath}.registry"))
            {
                await timer.WaitForNextTickAsync(limit.Token);
            }
        }

        link.Cut();
        await Task.WhenAll(cluster.DeleteAsync("/sampan/services/saved/1"), RegisterAsync(3));
        using var connection = new EtcdConnection(new() { Endpoints = [link.Address] });
        var saved = new SavedRegistry(connection, $"{FilePath}.registry", NullLogger.Instance);
        Assert.True(saved.Find("off", TimeSpan.Zero)?.IsDisabled(TimeSpan.Zero));
        var time = new EarlyTime();
        await using var registry = new ServiceRegistry(
            connection, new() { LastGoodFile = $"{FilePath}.registry" }, time, NullLogger.Instance);

        var request = registry.GetAsync("saved", default);
        await time.ElapseAsync(TimeSpan.FromSeconds(5));
        var list = await request;

        Assert.Equal("1", Assert.Single(list.Selected).Name);
        var replaced = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = list.Replaced.Register(replaced.SetResult);
        link.Open();
        await replaced.Task;
        Assert.Equal("3", Assert.Single((await registry.GetAsync("saved", default)).Selected).Name);

        Task RegisterAsync(int port) => cluster.PutAsync(
            $"/sampan/services/saved/{port}", $$$"""{"uris":{"http":"http://127.0.0.1:{{{port}}}"}}""");
    }

    [Theory]
    [InlineData("/sampan/services/", 1)]
    [InlineData("/staging/services/", 5)]
    public async Task A_name_in_DNS_needs_no_cluster(string completePrefix, int seconds)
    {
        await File.WriteAllTextAsync(FilePath, $$$"""
            {"format":1,"endpoints":["127.0.0.1:1"],"readAt":"2999-01-01T00:00:00+00:00",
            "completePrefix":"{{{completePrefix}}}","records":{}}
            """);
        using var connection = new EtcdConnection(new() { Endpoints = ["127.0.0.1:1"] });
        var time = new EarlyTime();
        var options = new SampanDiscoveryOptions { LastGoodFile = FilePath, IsInDns = (_, _) => Task.FromResult(true) };
        await using var registry = new ServiceRegistry(connection, options, time, NullLogger.Instance);

        var request = registry.GetAsync("minio", default);
        await time.ElapseAsync(TimeSpan.FromSeconds(seconds));

        // Without instances, the request goes to the host.
        Assert.Empty((await request).Ranked);
    }

    [Theory]
    [InlineData("cart", "cart", true)]
    [InlineData("\"format\":1", "\"format\":2", false)]
    [InlineData("127.0.0.1:1", "127.0.0.1:2", false)]
    [InlineData("2999", "1999", false)]
    [InlineData("[\"127.0.0.1:1\"]", "null", false)]
    [InlineData("cart/a\":", "cart/a\":null,\"b\":", false)]
    public void Only_a_valid_and_recent_file_of_the_same_cluster_is_used(string part, string replacement, bool isUsed)
    {
        const string Format1 = """
            {"format":1,"endpoints":["127.0.0.1:1"],"readAt":"2999-01-01T00:00:00+00:00",
            "records":{"/sampan/services/cart/a":"{\"uris\":{\"http\":\"http://127.0.0.1:80\"}}"}}
            """;
        File.WriteAllText(FilePath, Format1.Replace(part, replacement, StringComparison.Ordinal));
        using var connection = new EtcdConnection(new() { Endpoints = ["127.0.0.1:1"] });
        var saved = new SavedRegistry(connection, FilePath, NullLogger.Instance);
        Assert.Equal(isUsed, saved.Find("cart", TimeSpan.Zero) is not null);
    }
}
