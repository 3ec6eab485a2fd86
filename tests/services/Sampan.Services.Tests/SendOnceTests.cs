using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http.Resilience;
using Microsoft.Extensions.ServiceDiscovery;
using Sampan.Plan;
using Sampan.Selection;
using Sampan.Steps;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Services.Tests;

/// <summary>Purpose: no handler, not even that of .NET, repeats a request that can have had its effect.</summary>
[Trait("Level", "Slow")]
public sealed class SendOnceTests(SharedClusters clusters) : IClassFixture<SharedClusters>, IAsyncLifetime
{
    private static readonly string[] _clients = ["plain", "resilient", "discovering", "hedging"];

    private readonly string _root = $"/{Guid.NewGuid():N}";
    private readonly string _down = $"http://127.0.0.1:{Ports.Take(1)[0]}";
    private Cluster _cluster = null!; // InitializeAsync sets it.
    private ServiceProgram _caller = null!; // InitializeAsync sets it.
    private int _services;

    public async Task InitializeAsync()
    {
        _cluster = await clusters.GetAsync(ServerKind.Sampan);
        _caller = await ServiceProgram.StartAsync(
            $"{_cluster.Addresses[0]}",
            "caller",
            builder =>
            {
                builder.Services.AddHttpClient("discovering").AddServiceDiscovery();
                builder.Services.AddHttpClient("hedging")
                    .AddStandardHedgingHandler().Configure(options => options.Hedging.Delay = TimeSpan.Zero);
                builder.Services.AddHttpClient("resilient")
                    .AddStandardResilienceHandler(options => options.Retry.Delay = TimeSpan.Zero);
            },
            settings: [$"--SampanServices:Root={_root}"]);
    }

    public async Task DisposeAsync() => await _caller.DisposeAsync();

    [Fact]
    public async Task A_request_with_an_effect_arrives_once_if_its_connection_closes()
    {
        await using var instance = new RawInstance(_ => null);
        (string Method, string? Body, bool Expects)[] kinds =
            [("POST", null, false), ("POST", null, true), ("POST", "{}", false), ("DELETE", null, false)];
        foreach (var (client, (method, body, expects)) in _clients.SelectMany(_ => kinds, (one, kind) => (one, kind)))
        {
            foreach (var host in (string[])[await RegisterAsync(instance.Address, instance.Address), instance.Address])
            {
                instance.Requests.Clear();
                using var content = body is null ? null : new StringContent(body);
                using var request = new HttpRequestMessage(new HttpMethod(method), $"{host}/pay") { Content = content };
                request.Headers.ExpectContinue = expects;

                await Assert.ThrowsAsync<HttpRequestException>(() => ClientOf(client).SendAsync(request));

                Assert.Equal($"{client}: {method} /pay", $"{client}: {string.Join(", ", instance.Requests)}");
                Assert.Same(content, request.Content);
            }
        }
    }

    [Fact]
    public async Task A_request_that_got_no_connection_goes_to_another_instance()
    {
        await using var instance = new RawInstance(_ => "200 OK");
        foreach (var client in _clients)
        {
            var host = await RegisterAsync(_down, instance.Address);
            for (var turn = 0; turn < 2; turn++)
            {
                using var response = await ClientOf(client).PostAsync($"{host}/pay", content: null);
                Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            }

            Assert.Equal(1, await CountEjectedAsync(host));
        }

        Assert.Equal(2 * _clients.Length, instance.Requests.Count);
    }

    [Fact]
    public async Task A_redirect_to_a_host_that_is_down_repeats_nothing_and_ejects_no_instance()
    {
        foreach (var status in (int[])[303, 307])
        {
            await using var instance = new RawInstance(_ => $"{status} Moved\r\nLocation: {_down}/page");
            foreach (var client in _clients)
            {
                instance.Requests.Clear();
                var host = await RegisterAsync(instance.Address, instance.Address);

                await Assert.ThrowsAsync<HttpRequestException>(
                    () => ClientOf(client).PostAsync($"{host}/orders", new StringContent("{}")));

                Assert.Equal(["POST /orders"], instance.Requests);
                Assert.Equal(0, await CountEjectedAsync(host));
            }
        }
    }

    [Fact]
    public async Task After_a_redirect_only_a_request_that_reads_is_repeated_and_as_its_caller_sent_it()
    {
        await using var page = new RawInstance(_ => "503 Busy");
        await using var instance = new RawInstance(_ => $"303 Moved\r\nLocation: {page.Address}/page");
        var host = await RegisterAsync(instance.Address);
        foreach (var (method, count) in ((string, int)[])[("POST", 1), ("GET", 4)])
        {
            instance.Requests.Clear();
            using var request = new HttpRequestMessage(new HttpMethod(method), $"{host}/orders");
            request.Headers.Authorization = new("Bearer", "ann");

            using var response = await ClientOf("resilient").SendAsync(request);

            Assert.Equal(Enumerable.Repeat($"{method} /orders Authorization: Bearer ann", count), instance.Requests);
        }

        Assert.Equal(["GET /page"], page.Requests.Distinct());
    }

    // DTM's protocol calls a step without a payload by GET.
    [Fact]
    public async Task A_call_of_a_saga_is_unreached_only_if_no_instance_can_have_it()
    {
        await using var instance = new RawInstance(_ => null);
        Assert.Equal(CallResult.Unknown, await CallAsync(await RegisterAsync(_down, instance.Address)));
        Assert.Equal(["GET /step"], instance.Requests);
        Assert.Equal(CallResult.Unreached, await CallAsync(await RegisterAsync(_down, _down)));

        async Task<CallResult> CallAsync(string host)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"{host}/step");
            var done = new CallOutcome(CallResult.Done, string.Empty);
            return (await HttpCall.CallAsync(ClientOf("resilient"), request, (_, _) => Task.FromResult(done), default))
                .Result;
        }
    }

    [Theory]
    [InlineData("0", "{}")]
    [InlineData("weight/instance/0", """{"weight":0}""")]
    public async Task A_service_whose_instances_are_all_disabled_is_not_looked_up_in_DNS(string key, string value)
    {
        await using var instance = new RawInstance(_ => "200 OK");
        var host = await RegisterAsync(instance.Address);
        await _cluster.PutAsync($"{_root}/disabled/s1/{key}", value);
        await _caller.UntilFoundAsync("s1", 0);

        // A reverse proxy can ask for the addresses itself.
        var found = await _caller.Application.Services.GetRequiredService<ServiceEndpointResolver>()
            .GetEndpointsAsync(host, default);
        Assert.Equal("s1.disabled.invalid", Assert.IsType<DnsEndPoint>(Assert.Single(found.Endpoints).EndPoint).Host);
        var error = await Assert.ThrowsAsync<HttpRequestException>(() => ClientOf("plain").GetAsync(host));
        Assert.Contains("instances of s1", error.Message, StringComparison.Ordinal);
        Assert.Contains("disabled", error.Message, StringComparison.Ordinal);

        await _cluster.DeleteAsync($"{_root}/disabled/s1/{key}");
        await _caller.UntilFoundAsync("s1", 1);
        using var response = await ClientOf("plain").GetAsync(host);
        Assert.Equal(["GET /"], instance.Requests);
    }

    private HttpClient ClientOf(string name) =>
        _caller.Application.Services.GetRequiredService<IHttpClientFactory>().CreateClient(name);

    // Returns the URL of a new service, whose instances have no history.
    private async Task<string> RegisterAsync(params string[] addresses)
    {
        var service = $"s{++_services}";
        await Task.WhenAll(addresses.Select((address, number) => _cluster.PutAsync(
            $"{_root}/services/{service}/{number}", $$$"""{"uris":{"http":"{{{address}}}"}}""")));
        await _caller.UntilFoundAsync(service, addresses.Length);
        return $"http://{service}";
    }

    private async Task<long> CountEjectedAsync(string url) =>
        (await _caller.Application.Services.GetRequiredService<ServiceRegistry>().GetAsync(new Uri(url).Host, default))
            .Calls.Ejections;
}
