using Grpc.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Balancing;
using Sampan.Connections;
using Sampan.Selection;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Discovery.Tests;

/// <summary>Purpose: a gRPC client uses all instances of a service, and no call fails because one stops.</summary>
[Trait("Level", "Slow")]
public sealed class GrpcClientTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private static readonly TimeSpan _drainTime = TimeSpan.FromSeconds(20);

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Calls_avoid_instances_that_stop_or_fail(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var caller = CallerOf(cluster, "sampan:///payments");
        var client = caller.GetRequiredService<PaymentsClient>();
        var error = await Assert.ThrowsAsync<RpcException>(() => client.PayAsync());
        Assert.Contains("No instance of payments", error.Status.Detail, StringComparison.Ordinal);
        Assert.Contains("http address", error.Status.Detail, StringComparison.Ordinal);

        await using var one = await StartAsync(cluster);
        await using var two = await StartAsync(cluster);
        await using var three = await StartAsync(cluster);
        await client.PayAsync(new CallOptions().WithWaitForReady());
        await UntilUsedAsync(client, one, two, three);

        // No call fails while an instance stops. Its drain time ends after the caller has changed to the others.
        var stopping = two.Application.StopAsync();
        await UntilUnusedAsync(client, two);
        await two.Time.ElapseAsync(_drainTime);
        await stopping;
        await UntilUsedAsync(client, one, three);

        three.Status = StatusCode.Unavailable;
        await UntilUnusedAsync(client, three);
        three.Status = StatusCode.OK;
        caller.GetRequiredService<FrozenTime>().Advance(BalancingRules.EjectionMin);
        await UntilUsedAsync(client, one, three);

        var list = await caller.GetRequiredService<ServiceRegistry>().GetAsync("payments", default);
        Assert.All(list.TargetsOf(["http"], isGrpc: true), target => Assert.Equal(0, target.Calls.Running));

        // A channel that is in use follows a new weight.
        await cluster.PutAsync(
            $"/sampan/disabled/payments/weight/instance/{three.Address.Authority}", """{"weight":1}""");
        for (var others = 0; others < 50; others++)
        {
            others = await client.PayAsync() == $"{three.Address.Port}" ? 0 : others;
        }
    }

    [Fact]
    public async Task The_last_instance_gets_no_calls_while_its_weight_is_0()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await using var only = await StartAsync(cluster, "refunds");
        await using var caller = CallerOf(cluster, "sampan:///refunds");
        var client = caller.GetRequiredService<PaymentsClient>();
        await client.PayAsync(new CallOptions().WithWaitForReady());

        var weight = $"/sampan/disabled/refunds/weight/instance/{only.Address.Authority}";
        await cluster.PutAsync(weight, """{"weight":0}""");
        var error = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            for (var calls = 0; calls < 20_000; calls++)
            {
                await client.PayAsync();
            }
        });
        Assert.Contains("No instance of refunds", error.Status.Detail, StringComparison.Ordinal);
        Assert.Contains("http address", error.Status.Detail, StringComparison.Ordinal);

        var waiting = client.PayAsync(new CallOptions().WithWaitForReady());
        await cluster.PutAsync(weight, """{"weight":100}""");
        Assert.Equal($"{only.Address.Port}", await waiting);
    }

    [Theory]
    [InlineData("sampan:///Orders_API")]
    [InlineData("sampan://payments")]
    public async Task A_wrong_address_is_explained(string address)
    {
        await using var caller = CallerOf(await clusters.GetAsync(ServerKind.Sampan), address);
        var error = Assert.Throws<ArgumentException>(caller.GetRequiredService<PaymentsClient>);
        Assert.Contains($"\"{address}\"", error.Message, StringComparison.Ordinal);
        Assert.Contains("sampan:///payments", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_resolver_starts_again_after_an_unexpected_exception()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = new EtcdConnection(new EtcdClientOptions { Endpoints = [$"{cluster.Addresses[0]}"] });
        using var lines = new LogLines();
        var time = new EarlyTime();
        await using var registry = new ServiceRegistry(connection, new SampanDiscoveryOptions(), time, lines);
        using var resolver = new ServiceResolver(registry, "absent", "http", connectionsMax: 1);
        var failed = new TaskCompletionSource();
        var repeated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        resolver.Start(_ =>
        {
            if (failed.TrySetResult())
            {
                throw new FormatException("a bug");
            }

            repeated.TrySetResult();
        });

        await lines.WhenAsync("resolver of absent").WaitAsync(TimeSpan.FromMinutes(1));
        await Task.WhenAny(time.ElapseAsync(BackgroundLoops.FirstDelay), repeated.Task);
        await repeated.Task;
    }

    [Fact]
    public void A_change_of_many_instances_changes_few_connections()
    {
        var all = Enumerable.Range(0, 100)
            .Select(i => new Target(new InstanceCalls(new Uri($"http://a:{i}"), null), Tier.Selected, 100, true))
            .ToList();
        var before = ServiceResolver.Connected(all, 25).ToList();
        Assert.Equal(25, before.Count);
        var after = ServiceResolver.Connected([.. all.Where(instance => instance != before[7])], 25).ToList();
        Assert.Equal(24, after.Intersect(before).Count());
        Assert.Equal(25, after.Count);
        Assert.Equal(all[..25], ServiceResolver.Connected(all[..25], 25));
    }

    private static Task<ServiceProgram> StartAsync(Cluster cluster, string name = "payments") =>
        ServiceProgram.StartAsync(
            cluster.Addresses[0],
            options => (options.Register, options.DrainTime) = (name, _drainTime),
            add: services => services.Configure<KestrelServerOptions>(
                kestrel => kestrel.ConfigureEndpointDefaults(endpoint => endpoint.Protocols = HttpProtocols.Http2)));

    private static ServiceProvider CallerOf(Cluster cluster, string address)
    {
        var time = new FrozenTime();
        var services = new ServiceCollection().AddLogging().AddSingleton(time).AddSingleton<TimeProvider>(time)
            .AddSingleton<IConfiguration>(new ConfigurationManager())
            .AddEtcdClient(cluster.Addresses[0].ToString())
            .AddSampanDiscovery(options => options.WarmUp = TimeSpan.Zero);
        services.AddGrpcClient<PaymentsClient>(grpc => grpc.Address = new Uri(address))
            .ConfigureChannel(channel => channel.Credentials = ChannelCredentials.Insecure);
        return services.BuildServiceProvider();
    }

    // Calls until each of the instances has answered.
    private static async Task UntilUsedAsync(PaymentsClient client, params ServiceProgram[] instances)
    {
        var missing = instances.Select(instance => $"{instance.Address.Port}").ToHashSet();
        while (missing.Count > 0)
        {
            missing.Remove(await client.PayAsync());
        }
    }

    // Calls until the instance has not answered for so long that it cannot be chance. Only it may fail.
    private static async Task UntilUnusedAsync(PaymentsClient client, ServiceProgram instance)
    {
        for (var others = 0; others < 100; others++)
        {
            try
            {
                others = await client.PayAsync() == $"{instance.Address.Port}" ? 0 : others;
            }
            catch (RpcException exception) when (exception.StatusCode == instance.Status)
            {
                others = 0;
            }
        }
    }
}
