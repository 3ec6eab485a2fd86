using System.Collections.Concurrent;
using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http.Resilience;
using Microsoft.Extensions.ServiceDiscovery;
using Sampan.Requests;
using Sampan.TestClusters;
using Sampan.TestSupport.Clocks;

namespace Sampan.Services.Tests;

/// <summary>Purpose: a service keeps working for its callers when some of its instances do not.</summary>
[Trait("Level", "Slow")]
public sealed class SickInstanceTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private readonly FrozenTime _time = new();
    private readonly ConcurrentQueue<int> _received = new();
    private string _root = string.Empty;

    // What the instance with a port answers. No request leaves the process.
    private Func<int, CancellationToken, Task<HttpStatusCode>> _answer = (_, _) => Task.FromResult(HttpStatusCode.OK);

    [Fact]
    public async Task Instances_of_a_lost_machine_get_no_requests()
    {
        await using var caller = await StartAsync();
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await cluster.DeleteAsync($"{_root}/services/pay/2");
        await cluster.DeleteAsync($"{_root}/services/pay/3");
        await caller.UntilFoundAsync("pay", 1);

        Assert.Equal(50, await PostAsync(caller, 50));
        Assert.Equal([1], _received.Distinct());

        // They are the last resort: perhaps only their connection to the cluster is lost.
        _answer = (port, _) => port == 1 ? throw Refusal() : Task.FromResult(HttpStatusCode.OK);
        Assert.Equal(50, await PostAsync(caller, 50));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Instances_that_fail_do_not_block_the_healthy_one(bool hasOwnDiscovery)
    {
        await using var caller = await StartAsync(hasOwnDiscovery);
        _answer = (port, _) => Task.FromResult(port == 1 ? HttpStatusCode.OK : HttpStatusCode.InternalServerError);
        Assert.Equal(290, await PostAsync(caller, 300));
        await caller.Lines.WhenAsync("calls to pay avoid the instance 127.0.0.1:2: Failing");
    }

    [Fact]
    public async Task Frozen_instances_are_avoided_although_no_call_has_a_time_limit()
    {
        await using var caller = await StartAsync();
        await PostAsync(caller, 3);
        var thaw = new TaskCompletionSource<HttpStatusCode>(TaskCreationOptions.RunContinuationsAsynchronously);
        _answer = (port, stop) => port == 1 ? Task.FromResult(HttpStatusCode.OK) : thaw.Task.WaitAsync(stop);
        Task<int>[] waiting = [PostAsync(caller, 1), PostAsync(caller, 1), PostAsync(caller, 1)];
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(50, await PostAsync(caller, 50));

        thaw.SetResult(HttpStatusCode.OK);
        Assert.Equal(3, (await Task.WhenAll(waiting)).Sum());
        _received.Clear();
        await PostAsync(caller, 3);
        Assert.Equal([1, 2, 3], _received.Order());
    }

    [Fact]
    public async Task Clients_get_no_time_limit_and_other_hosts_no_retry()
    {
        await using var caller = await StartAsync();
        var handlers = caller.Application.Services.GetRequiredService<IHttpMessageHandlerFactory>();
        var hasLimits = false;
        for (var one = handlers.CreateHandler(); one is DelegatingHandler next; one = next.InnerHandler)
        {
            hasLimits |= one is ResilienceHandler;
        }

        _answer = (_, _) => Task.FromResult(HttpStatusCode.BadGateway);
        using var response = await caller.ClientOf("bank.example:9").GetAsync("/");

        Assert.Equal((false, 1), (hasLimits, _received.Count(port => port == 9)));
    }

    [Theory]
    [InlineData("POST", HttpRequestError.ConnectionError, 3)]
    [InlineData("POST", HttpRequestError.ResponseEnded, 1)]
    [InlineData("GET", HttpRequestError.ResponseEnded, 2)]
    public async Task A_request_goes_to_another_instance_only_if_that_is_safe(
        string method, HttpRequestError error, int attempts)
    {
        await using var caller = await StartAsync(name: $"{method}-{error}");
        _answer = (_, _) => throw new HttpRequestException(error);
        using var request = new HttpRequestMessage(new HttpMethod(method), "/a?b=c");

        await Assert.ThrowsAsync<HttpRequestException>(() => caller.ClientOf("pay").SendAsync(request));

        Assert.Equal((attempts, attempts), (_received.Count, _received.Distinct().Count()));
        Assert.Equal("http://pay/a?b=c", $"{request.RequestUri}");
    }

    // Sagas mark their calls like this.
    [Fact]
    public async Task A_GET_request_with_an_effect_reaches_only_one_instance()
    {
        await using var caller = await StartAsync();
        _answer = (_, _) => throw new HttpRequestException(HttpRequestError.ResponseEnded);
        using var request = new HttpRequestMessage(HttpMethod.Get, "/");
        SendRecord.Ensure(request, hasEffect: true);

        await Assert.ThrowsAsync<HttpRequestException>(() => caller.ClientOf("pay").SendAsync(request));

        Assert.Single(_received);
    }

    [Fact]
    public async Task The_weight_of_a_version_changes_at_run_time()
    {
        await using var caller = await StartAsync();
        var resolver = caller.Application.Services.GetRequiredService<ServiceEndpointResolver>();
        var before = await resolver.GetEndpointsAsync("http://pay", default);
        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var registration = before.ChangeToken.RegisterChangeCallback(_ => changed.TrySetResult(), null);
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await cluster.PutAsync($"{_root}/disabled/pay/weight/version/1.3", """{"weight":25}""");
        await changed.Task;

        await PostAsync(caller, 90);

        Assert.InRange(_received.Count(port => port == 3), 9, 11);
    }

    private static HttpRequestException Refusal() => new(HttpRequestError.ConnectionError);

    // Returns how many requests have succeeded.
    private static async Task<int> PostAsync(ServiceProgram caller, int requests)
    {
        var successes = 0;
        for (var request = 0; request < requests; request++)
        {
            using var response = await caller.ClientOf("pay").PostAsync("/", content: null);
            successes += response.IsSuccessStatusCode ? 1 : 0;
        }

        return successes;
    }

    // Starts a caller of a service whose instances have the ports 1 to 3.
    private async Task<ServiceProgram> StartAsync(bool hasOwnDiscovery = false, [CallerMemberName] string name = "")
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        _root = $"/{name}-{hasOwnDiscovery}";
        for (var port = 1; port <= 3; port++)
        {
            await cluster.PutAsync(
                $"{_root}/services/pay/{port}",
                $$"""{"uris":{"http":"http://127.0.0.1:{{port}}"},"version":"1.{{port}}"}""");
        }

        var caller = await ServiceProgram.StartAsync(
            $"{cluster.Addresses[0]}",
            "caller",
            builder => builder.Services.AddSingleton<TimeProvider>(_time)
                .ConfigureHttpClientDefaults(http =>
                {
                    http.ConfigurePrimaryHttpMessageHandler(() => new Instances(this));
                    _ = hasOwnDiscovery ? http.AddServiceDiscovery() : http;
                }),
            settings: [$"--SampanServices:Root={_root}"]);
        await caller.UntilFoundAsync("pay", 3);
        return caller;
    }

    private sealed class Instances(SickInstanceTests test) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var port = request.RequestUri?.Port ?? 0;
            test._received.Enqueue(port);
            return new HttpResponseMessage(await test._answer(port, cancellationToken));
        }
    }
}
