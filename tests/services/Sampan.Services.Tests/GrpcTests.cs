using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Discovery.Tests;
using Sampan.Selection;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Services.Tests;

/// <summary>Purpose: gRPC clients work with the defaults of <c>HttpClient</c>.</summary>
[Trait("Level", "Slow")]
public sealed class GrpcTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Theory]
    [InlineData("sampan:///basket")]
    [InlineData("http://basket")]
    public async Task A_service_offers_REST_and_gRPC_without_TLS(string address)
    {
        var cluster = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        var ports = Ports.Take(2);
        var root = $"--SampanServices:Root=/{new Uri(address).Scheme}-ports";
        await using var server = await ServiceProgram.StartAsync(
            cluster,
            "basket",
            answer: context =>
            {
                context.Response.ContentType = "application/grpc";
                context.Response.Headers["grpc-status"] = $"{(int)StatusCode.NotFound}";
                context.Response.Headers["grpc-message"] = $"{context.Connection.LocalPort}";
                return Task.CompletedTask;
            },
            settings:
            [
                root, $"--Kestrel:Endpoints:Grpc:Url=http://127.0.0.1:{ports[0]}",
                "--Kestrel:Endpoints:Grpc:Protocols=Http2", $"--Kestrel:Endpoints:Http:Url=http://127.0.0.1:{ports[1]}",
            ]);
        await using var caller = await ServiceProgram.StartAsync(
            cluster,
            "customer",
            builder => builder.Services.AddGrpcClient<PaymentsClient>(grpc => grpc.Address = new(address))
                .ConfigureChannel(channel => channel.Credentials = ChannelCredentials.Insecure),
            settings: root);
        await caller.UntilFoundAsync("basket", 1);

        var client = caller.Application.Services.GetRequiredService<PaymentsClient>();
        var error = await Assert.ThrowsAsync<RpcException>(() => client.PayAsync());
        using var response = await caller.ClientOf("basket").GetAsync("/");

        Assert.Equal((StatusCode.NotFound, $"{ports[0]}"), (error.StatusCode, error.Status.Detail));
        Assert.Equal([$"{ports[1]}"], response.Headers.GetValues("grpc-message"));
    }

    [Theory]
    [InlineData("sampan:///broken")]
    [InlineData("http://broken")]
    public async Task A_call_that_breaks_after_its_headers_counts_as_a_failure(string address)
    {
        var cluster = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        var root = $"--SampanServices:Root=/{new Uri(address).Scheme}-broken";
        var hasHeaders = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server = await ServiceProgram.StartAsync(
            cluster,
            "broken",
            builder => builder.Services.Configure<KestrelServerOptions>(
                kestrel => kestrel.ConfigureEndpointDefaults(endpoint => endpoint.Protocols = HttpProtocols.Http2)),
            answer: async context =>
            {
                context.Response.ContentType = "application/grpc";
                await context.Response.Body.FlushAsync();
                await hasHeaders.Task;
                context.Abort();
            },
            settings: root);
        await using var caller = await ServiceProgram.StartAsync(
            cluster,
            "customer",
            builder => builder.Services.AddGrpcClient<PaymentsClient>(grpc => grpc.Address = new(address))
                .ConfigureChannel(channel => channel.Credentials = ChannelCredentials.Insecure),
            settings: root);
        await caller.UntilFoundAsync("broken", 1);

        using var call = caller.Application.Services.GetRequiredService<PaymentsClient>().Pay();
        await call.ResponseHeadersAsync;
        hasHeaders.SetResult();
        await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);

        var list = await caller.Application.Services.GetRequiredService<ServiceRegistry>().GetAsync("broken", default);
        Assert.Equal(1, Assert.Single(list.TargetsOf(["http"], isGrpc: true)).Calls.FailuresInRow);
    }

    [Fact]
    public async Task A_call_finds_the_instance_and_is_sent_once()
    {
        var calls = 0;
        var cluster = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        await using var server = await ServiceProgram.StartAsync(
            cluster,
            "bank",
            builder => builder.Services.Configure<KestrelServerOptions>(
                kestrel => kestrel.ConfigureEndpointDefaults(endpoint => endpoint.Protocols = HttpProtocols.Http2)),
            answer: context =>
            {
                Interlocked.Increment(ref calls);
                context.Response.ContentType = "application/grpc";
                context.Response.Headers["grpc-status"] = $"{(int)StatusCode.Unavailable}";
                return Task.CompletedTask;
            });
        await using var caller = await ServiceProgram.StartAsync(
            cluster,
            "customer",
            builder => builder.Services.AddGrpcClient<PaymentsClient>(grpc => grpc.Address = new("sampan:///bank"))
                .ConfigureChannel(channel => channel.Credentials = ChannelCredentials.Insecure));
        await caller.UntilFoundAsync("bank", 1);
        var client = caller.Application.Services.GetRequiredService<PaymentsClient>();
        var error = await Assert.ThrowsAsync<RpcException>(
            () => client.PayAsync(new CallOptions().WithWaitForReady()));
        Assert.Equal((StatusCode.Unavailable, 1), (error.StatusCode, calls));
    }
}
