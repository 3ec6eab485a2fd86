using System.Net;
using System.Text.Json;
using Medallion.Threading;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.TestClusters;
using Sampan.TestSupport.Network;

namespace Sampan.Services.Tests;

/// <summary>Purpose: one call configures, registers and connects a service. No request fails when it stops.</summary>
[Trait("Level", "Slow")]
public sealed class SampanServicesTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private const string DrainTime = "--SampanServices:DrainTime=00:00:20";

    // Only ends a load whose end does not come.
    private const int RequestsMax = 100_000;

    private static readonly TimeSpan _drainTime = TimeSpan.FromSeconds(20);

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Instances_restart_one_by_one_without_a_failed_request(ServerKind kind)
    {
        var cluster = (await clusters.GetAsync(kind)).Addresses[0].ToString();
        await using var caller = await ServiceProgram.StartAsync(cluster, "shop");
        var http = caller.ClientOf("cart");
        var running = new Queue<ServiceProgram>();
        for (var i = 0; i < 2; i++)
        {
            running.Enqueue(await ServiceProgram.StartAsync(cluster, "cart", settings: DrainTime));
        }

        await caller.UntilFoundAsync("cart", 2);
        for (var i = 0; i < 2; i++)
        {
            var old = running.Dequeue();
            var stopping = Task.CompletedTask;
            await LoadAsync(http, async () =>
            {
                stopping = old.Application.StopAsync();
                await caller.UntilFoundAsync("cart", 1);
            });
            await UntilUnusedAsync(http, old);
            using (var direct = new HttpClient { BaseAddress = old.Address })
            {
                // Load balancers see that it stops, while it serves requests.
                Assert.Equal(HttpStatusCode.ServiceUnavailable, (await direct.GetAsync("/health")).StatusCode);
                Assert.Equal($"{old.Address.Port}", await direct.GetStringAsync("/"));
            }

            await LoadAsync(http, async () =>
            {
                await old.Time.ElapseAsync(_drainTime);
                await stopping;
                await old.DisposeAsync();
                running.Enqueue(await ServiceProgram.StartAsync(cluster, "cart", settings: DrainTime));
                await caller.UntilFoundAsync("cart", 2);
            });
        }

        foreach (var program in running)
        {
            await program.DisposeAsync();
        }
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task The_documents_override_files_and_the_settings_of_an_instance_override_the_documents(
        ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await PublishAsync(cluster, "shared", 1, "all");
        var address = cluster.Addresses[0].ToString();
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, """{ "Greeting": "file" }""");
        await using var program = await ServiceProgram.StartAsync(
            address, "greeter", builder => InsertFile(builder.Configuration, file));
        Assert.Equal("all", program.Greeting);
        await PublishAsync(cluster, "greeter", 1, "Hello");
        await program.UntilGreetingAsync("Hello");

        await using var other = await ServiceProgram.StartAsync(address, "greeter", settings: "--Greeting=own");
        Assert.Equal("own", other.Greeting);
        Assert.NotNull(other.Application.Services.GetRequiredService<IDistributedLockProvider>());
        File.Delete(file);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task The_records_of_an_instance_have_one_lease_and_end_with_the_program(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var connection = cluster.Connect();
        await using var applied = new KeyRangeCache(connection, EtcdRange.Prefix("/sampan/applied/one-lease/"));
        await using var registered = new KeyRangeCache(connection, EtcdRange.Prefix("/sampan/services/one-lease/"));
        await using (await ServiceProgram.StartAsync(cluster.Addresses[0].ToString(), "one-lease"))
        {
            var record = (await UntilAsync(applied, 1))[0];
            Assert.Equal(record.Lease, (await UntilAsync(registered, 1))[0].Lease);

            // Version 0.4 reads this member before it publishes a large map of tenants.
            Assert.Equal(2, JsonElement.Parse(record.Text).GetProperty("formatMax").GetInt32());
        }

        await UntilAsync(applied, 0);
        await UntilAsync(registered, 0);

        static async Task<EtcdKeyValue[]> UntilAsync(KeyRangeCache cache, int count)
        {
            while (true)
            {
                var keys = (await cache.ReadNextAsync(default)).Keys.All.Values.ToArray();
                if (keys.Length == count)
                {
                    return keys;
                }
            }
        }
    }

    [Fact]
    public async Task The_first_refused_connection_removes_an_instance()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        var address = cluster.Addresses[0].ToString();
        await cluster.PutAsync("/sampan/services/crashed/127.0.0.1:1", """{"uris":{"http":"http://127.0.0.1:1"}}""");
        await using var running = await ServiceProgram.StartAsync(address, "crashed");
        await using var caller = await ServiceProgram.StartAsync(address, "caller");
        await caller.UntilFoundAsync("crashed", 2);
        var http = caller.ClientOf("crashed");

        // Instances get requests in turn, and a refused one is repeated.
        for (var i = 0; i < 2; i++)
        {
            Assert.Equal($"{running.Address.Port}", await http.GetStringAsync("/"));
        }

        await caller.Lines.WhenAsync("calls to crashed avoid the instance 127.0.0.1:1: Unreachable");
    }

    [Fact]
    public async Task An_instance_starts_and_serves_while_the_cluster_is_down()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await using var link = new Link(cluster.Addresses[0]);
        await PublishAsync(cluster, "alone", 1, "Hello");
        var folder = Directory.CreateTempSubdirectory("sampan-alone-").FullName;
        var file = $"--SampanServices:LastGoodFile={Path.Combine(folder, "last-good.json")}";
        await (await ServiceProgram.StartAsync(link.Address, "alone", settings: file)).DisposeAsync();
        link.Cut();
        await using var program = await ServiceProgram.StartAsync(
            link.Address, "alone", settings: [file, "--SampanServices:StartTimeout=00:00:00.100"]);
        Assert.Equal("Hello", program.Greeting);
        using var http = new HttpClient { BaseAddress = program.Address };
        Assert.Equal("Degraded", await http.GetStringAsync("/health"));
        Assert.Equal($"{program.Address.Port}", await http.GetStringAsync("/"));
        Directory.Delete(folder, recursive: true);
        link.Open();
    }

    [Theory]
    [InlineData("Orders_API", "it must have only a to z, 0 to 9 and hyphens between them, and at most 63 characters")]
    [InlineData("orders-", "it must have only a to z, 0 to 9 and hyphens between them, and at most 63 characters")]
    [InlineData("", "it must have only a to z, 0 to 9 and hyphens between them, and at most 63 characters")]
    [InlineData("shared", "that name is reserved for the configuration that all services share.")]
    public void A_wrong_name_is_refused(string name, string reason)
    {
        var error = Assert.Throws<ArgumentException>(() => WebApplication.CreateSlimBuilder().AddSampanServices(name));
        Assert.StartsWith($"The name of the service is \"{name}\"; {reason}", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("DrainTime", "5x", "SampanServices:DrainTime is \"5x\"; it must be a time like 5s or 00:00:05.")]
    [InlineData("StartTimeout", "5", "SampanServices:StartTimeout is \"5\"; it must be a time like 5s or 00:00:05.")]
    [InlineData("SessionTtl", "500ms", "SessionTtl is \"00:00:00.5000000\"; it must be from 00:00:05 to 00:05:00.")]
    [InlineData("SessionTtl", "2h", "SessionTtl is \"02:00:00\"; it must be from 00:00:05 to 00:05:00.")]
    [InlineData("WarmUp", "-00:00:01", "WarmUp is \"-00:00:01\"; it must be at least 0.")]
    [InlineData("Connections", "0", "Connections is 0; it must be at least 1.")]
    [InlineData("Connections", "all", "SampanServices:Connections is \"all\"; it must be a whole number.")]
    [InlineData("DrainTime", "-00:00:01", "DrainTime is \"-00:00:01\"; it must be at least 0.")]
    [InlineData("Endpoints", "ftp://a", "Endpoints:0 is \"ftp://a\"; it must be an address like http://10.0.0.1:2379.")]
    [InlineData("Endpoint", "http://a", "SampanServices:Endpoint is unknown; the settings are Endpoints, Root, ")]
    [InlineData("Defaults", "0.4", "SampanServices:Defaults is unknown; the settings are Endpoints, Root, ")]
    public void A_wrong_setting_is_refused(string name, string value, string reason)
    {
        var builder = WebApplication.CreateSlimBuilder([$"--SampanServices:{name}={value}"]);
        var error = Assert.Throws<ArgumentException>(() => builder.AddSampanServices("orders"));
        Assert.StartsWith(reason, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_setting_that_code_has_assigned_is_kept()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        var builder = Microsoft.Extensions.Hosting.Host.CreateApplicationBuilder();
        using var configuration = builder.Configuration;
        configuration["SampanServices:Endpoints"] = cluster.Addresses[0].ToString();
        configuration["Shop:Name"] = "corner";

        builder.AddSampanServices("assigned");

        Assert.Equal("corner", configuration["Shop:Name"]);
    }

    [Fact]
    public async Task A_drain_time_above_that_of_the_host_is_refused()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => ServiceProgram.StartAsync(
            cluster.Addresses[0].ToString(), "slow", settings: "--SampanServices:DrainTime=00:00:30"));
        Assert.Contains("DrainTime is 00:00:30", error.Message, StringComparison.Ordinal);
        Assert.Contains("HostOptions.ShutdownTimeout", error.Message, StringComparison.Ordinal);
    }

    // Four callers send requests until the work ends. Half of them are not repeated if they fail.
    private static async Task LoadAsync(HttpClient http, Func<Task> workAsync)
    {
        var work = workAsync();
        await Task.WhenAll(Enumerable.Range(0, 4).Select(async caller =>
        {
            for (var i = 0; i < RequestsMax && !work.IsCompleted; i++)
            {
                using var request = new HttpRequestMessage(caller % 2 == 0 ? HttpMethod.Get : HttpMethod.Post, "/");
                using var response = await http.SendAsync(request);
                Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            }
        }));
        await work;
    }

    // Instances get requests in turn. So if two answers come from another one, this one gets no more requests.
    private static async Task UntilUnusedAsync(HttpClient http, ServiceProgram instance)
    {
        for (var others = 0; others < 2;)
        {
            others = await http.GetStringAsync("/") == $"{instance.Address.Port}" ? 0 : others + 1;
        }
    }

    private static void InsertFile(ConfigurationManager configuration, string file)
    {
        var added = new ConfigurationBuilder().AddJsonFile(file).Sources.Single();
        configuration.Sources.Insert(0, added);
    }

    private static async Task PublishAsync(Cluster cluster, string document, int release, string greeting)
    {
        await cluster.PutAsync(
            $"/sampan/config/{document}/releases/{release}", $$$"""{"values":{"Greeting":"{{{greeting}}}"}}""");
        await cluster.PutAsync(
            $"/sampan/config/{document}/current", $$"""{"release":{{release}},"last":{{release}}}""");
    }
}
