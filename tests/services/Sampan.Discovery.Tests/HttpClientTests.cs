using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.ServiceDiscovery;
using Microsoft.Extensions.ServiceDiscovery.Http;
using Sampan.Selection;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Discovery.Tests;

/// <summary>Purpose: an <c>HttpClient</c> finds the instances of a service by its name, and follows them.</summary>
[Trait("Level", "Slow")]
public sealed class HttpClientTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Requests_follow_the_instances(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var one = await StartAsync(cluster, "cart");
        await using var two = await StartAsync(cluster, "cart");
        await using var caller = CallerOf(cluster);
        var http = caller.GetRequiredService<IHttpClientFactory>().CreateClient("cart");
        var ports = new List<string>();
        await UntilAsync(caller, "http://cart", 2);
        for (var i = 0; i < 4; i++)
        {
            ports.Add(await http.GetStringAsync("/"));
        }

        Assert.Equal(2, ports.Count(port => port == $"{one.Address.Port}"));
        Assert.Equal(2, ports.Count(port => port == $"{two.Address.Port}"));

        await cluster.PutAsync($"/sampan/disabled/cart/{one.Address.Authority}", "{}");
        await UntilAsync(caller, "http://cart", 1);
        Assert.Equal($"{two.Address.Port}", await http.GetStringAsync("/"));
        await cluster.DeleteAsync($"/sampan/disabled/cart/{one.Address.Authority}");
        await UntilAsync(caller, "http://cart", 2);

        await two.Application.StopAsync();
        await UntilAsync(caller, "http://cart", 1);
        Assert.Equal($"{one.Address.Port}", await http.GetStringAsync("/"));
    }

    [Fact]
    public async Task Only_names_without_an_address_in_the_configuration_are_looked_up()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await cluster.PutAsync("/sampan/services/both/1", """{"uris":{"http":"http://a:1","https":"https://a:2"}}""");
        await cluster.PutAsync("/sampan/services/both/2", """{"uris":{"http":"http://b:1"},"state":"ready"}""");
        await cluster.PutAsync("/sampan/services/both/3", """{"uris":{},"state":"ready"}""");
        await cluster.PutAsync("/sampan/services/both/4", "no record");
        await cluster.PutAsync("/sampan/services/fixed/1", """{"uris":{"http":"http://a:1"}}""");
        await using var caller = CallerOf(cluster, new() { ["Services:fixed:http:0"] = "http://c:3" });
        Assert.Equal("http://a:1/ http://b:1/", await ResolveAsync(caller, "http://both"));
        Assert.Equal("https://a:2/ http://b:1/", await ResolveAsync(caller, "https+http://both"));
        Assert.Equal("https://a:2/", await ResolveAsync(caller, "https://both"));
        Assert.Equal("http://c:3/", await ResolveAsync(caller, "http://fixed"));

        // These are names of hosts, which the system resolves.
        Assert.Equal("Unspecified/localhost:5000", await ResolveAsync(caller, "http://localhost:5000"));
        Assert.Equal("Unspecified/example.org:80", await ResolveAsync(caller, "http://example.org"));
        Assert.Equal("Unspecified/unknown:80", await ResolveAsync(caller, "http://unknown"));
    }

    [Fact]
    public async Task The_name_of_an_endpoint_is_a_zone_unless_it_is_configured_or_the_service_has_no_zones()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await cluster.PutAsync("/sampan/services/zoned/1", """{"uris":{"http":"http://127.0.0.1:1"},"zone":"a"}""");
        await cluster.PutAsync("/sampan/services/zoned/2", """{"uris":{"http":"http://127.0.0.1:2"},"zone":"b"}""");
        await cluster.PutAsync("/sampan/services/plain/1", """{"uris":{"http":"http://127.0.0.1:3"}}""");
        await using var caller = CallerOf(cluster, new() { ["Services:zoned:admin:0"] = "http://c:4" }, zone: "b");
        Assert.Equal("http://127.0.0.1:1/", await ResolveAsync(caller, "http://_a.zoned"));
        Assert.Equal("http://127.0.0.1:2/", await ResolveAsync(caller, "http://zoned"));
        Assert.Equal("http://127.0.0.1:1/ http://127.0.0.1:2/", await ResolveAsync(caller, "http://_c.zoned"));
        Assert.Equal("http://c:4/", await ResolveAsync(caller, "http://_admin.zoned"));

        // The system resolves these.
        Assert.Equal("Unspecified/plain:80", await ResolveAsync(caller, "http://_admin.plain"));
        Assert.Equal("Unspecified/unknown:80", await ResolveAsync(caller, "http://_admin.unknown"));
        Assert.Equal("Unspecified/zoned:9000", await ResolveAsync(caller, "http://_metrics.zoned:9000"));
    }

    [Theory]
    [InlineData("plain-address", "http://[::1]:2", "http://[::1]:2/a%20b?c=d")]
    [InlineData("with-path", "http://a:2/v1/", "http://a:2/v1/a%20b?c=d")]
    [InlineData("without-port", "http://a:0", "http://a:7/a%20b?c=d")]
    public async Task A_request_keeps_its_path(string service, string address, string expected)
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await cluster.PutAsync($"/sampan/services/{service}/1", $$$"""{"uris":{"http":"{{{address}}}"}}""");
        await using var caller = CallerOf(cluster);
        var handlers = caller.GetRequiredService<IServiceDiscoveryHttpMessageHandlerFactory>();
        using var http = new HttpClient(handlers.CreateHandler(new AddressEcho()));
        Assert.Equal(expected, await http.GetStringAsync($"http://{service}:7/a%20b?c=d"));
    }

    [Fact]
    public async Task The_name_of_an_endpoint_is_a_port_unless_it_is_a_zone()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await cluster.PutAsync(
            "/sampan/services/ported/1",
            """{"uris":{"http":"http://a:1"},"ports":{"admin":"http://a:2","east":"http://a:3"},"zone":"west"}""");
        await cluster.PutAsync("/sampan/services/ported/2", """{"uris":{"http":"http://b:1"},"zone":"east"}""");
        await using var caller = CallerOf(cluster);
        Assert.Equal("http://a:1/ http://b:1/", await ResolveAsync(caller, "http://ported"));
        Assert.Equal("http://a:2/", await ResolveAsync(caller, "http://_admin.ported"));
        Assert.Equal("http://b:1/", await ResolveAsync(caller, "http://_east.ported"));
        Assert.Equal("Unspecified/ported:443", await ResolveAsync(caller, "https://_admin.ported"));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task An_instance_that_refuses_a_connection_gets_no_further_requests(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        var crashed = $"127.0.0.1:{Ports.Take(1)[0]}";
        await cluster.PutAsync($"/sampan/services/cart/{crashed}", $$$"""{"uris":{"http":"http://{{{crashed}}}"}}""");
        await using var running = await StartAsync(cluster, "cart");
        await using var caller = CallerOf(cluster);
        var http = caller.GetRequiredService<IHttpClientFactory>().CreateClient("cart");
        await UntilAsync(caller, "http://cart", 2);
        using var measurements = new Measurements();
        for (var request = 0; request < 12; request++)
        {
            Assert.Equal($"{running.Address.Port}", await http.GetStringAsync("/"));
        }

        Assert.Equal(1, measurements.Read("sampan.discovery.instances", "cart"));
        Assert.Equal(1, measurements.Read("sampan.discovery.ejections", "cart"));
        await cluster.DeleteAsync($"/sampan/services/cart/{crashed}");
    }

    [Theory]
    [InlineData("null")]
    [InlineData("""{"uris":null}""")]
    [InlineData("""{"uris":{"http":null}}""")]
    [InlineData("""{"uris":{"http":"/path"}}""")]
    [InlineData("""{"uris":{"http":"http://a:1"},"ports":{"grpc":"/path"}}""")]
    [InlineData("""{"uris":{"http":"http://a:1"},"weight":-1}""")]
    public async Task A_record_without_an_address_is_ignored(string record)
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        await cluster.PutAsync("/sampan/services/mixed/1", record);
        await cluster.PutAsync("/sampan/services/mixed/2", """{"uris":{"http":"http://127.0.0.1:2"}}""");
        await using var registry = new ServiceRegistry(
            connection, new SampanDiscoveryOptions(), TimeProvider.System, NullLogger.Instance);
        Assert.Equal("2", NamesOf(await registry.GetAsync("mixed", default)));
    }

    [Fact]
    public async Task Instances_are_followed_again_after_an_unexpected_failure()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        var (time, lines) = (new EarlyTime(), new LogLines { IsBroken = true });
        await using var registry = new ServiceRegistry(connection, new SampanDiscoveryOptions(), time, lines);
        var list = registry.GetAsync("followed-again", default);
        await lines.WhenAsync("the loop 'instances of followed-again' has failed");
        Assert.Equal(HealthStatus.Degraded, (await registry.CheckHealthAsync(new HealthCheckContext())).Status);

        lines.IsBroken = false;
        await cluster.PutAsync("/sampan/services/followed-again/1", """{"uris":{"http":"http://127.0.0.1:1"}}""");
        await time.ElapseAsync(TimeSpan.FromSeconds(1));
        Assert.Equal("1", NamesOf(await list));
    }

    [Fact]
    public async Task Without_an_answer_of_the_cluster_a_request_fails_with_the_reason()
    {
        var (time, lines) = (new EarlyTime(), new LogLines());
        await using var caller = new ServiceCollection()
            .AddLogging(logging => logging.AddProvider(lines))
            .AddSingleton<TimeProvider>(time)
            .AddSingleton<IConfiguration>(new ConfigurationManager())
            .AddEtcdClient("127.0.0.1:1")
            .AddSampanDiscovery(options => options.IsInDns = (_, _) => Task.FromResult(false)).BuildServiceProvider();
        var request = ResolveAsync(caller, "http://cart");
        await lines.WhenAsync("may be out of date");
        await time.ElapseAsync(TimeSpan.FromSeconds(5));
        var error = await Assert.ThrowsAsync<EtcdException>(() => request);
        Assert.Contains("cart are unknown", error.Message, StringComparison.Ordinal);
        Assert.Contains("http://127.0.0.1:1: Connection refused", error.Message, StringComparison.Ordinal);
    }

    private static Task<ServiceProgram> StartAsync(Cluster cluster, string service) => ServiceProgram.StartAsync(
        cluster.Addresses[0], options => (options.Register, options.DrainTime) = (service, TimeSpan.Zero));

    private static string NamesOf(InstanceList list) =>
        string.Join(' ', list.Selected.Select(instance => instance.Name));

    private static ServiceProvider CallerOf(
        Cluster cluster, Dictionary<string, string?>? settings = null, string? zone = null)
    {
        var services = new ServiceCollection().AddLogging()
            .AddSingleton<IConfiguration>(new ConfigurationBuilder().AddInMemoryCollection(settings).Build())
            .AddEtcdClient(cluster.Addresses[0].ToString()).AddSampanDiscovery(options =>
            {
                options.Zone = zone;
                options.WarmUp = TimeSpan.Zero;
            });
        services.AddHttpClient("cart", http => http.BaseAddress = new Uri("http://cart")).AddServiceDiscovery();
        return services.BuildServiceProvider();
    }

    private static async Task<string> ResolveAsync(IServiceProvider caller, string url)
    {
        var found = await caller.GetRequiredService<ServiceEndpointResolver>().GetEndpointsAsync(url, default);
        return string.Join(' ', found.Endpoints.Select(endpoint => endpoint.EndPoint));
    }

    // Waits until requests go to this number of instances.
    private static async Task UntilAsync(IServiceProvider caller, string url, int instances)
    {
        var resolver = caller.GetRequiredService<ServiceEndpointResolver>();
        while (await resolver.GetEndpointsAsync(url, default) is { } found && found.Endpoints.Count != instances)
        {
            var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var registration = found.ChangeToken.RegisterChangeCallback(_ => changed.TrySetResult(), null);
            await changed.Task;
        }
    }

    private sealed class AddressEcho : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken) => Task.FromResult(
                new HttpResponseMessage { Content = new StringContent($"{request.RequestUri?.AbsoluteUri}") });
    }
}
