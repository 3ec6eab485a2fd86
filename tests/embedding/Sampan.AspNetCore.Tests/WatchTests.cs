using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.AspNetCore.Tests;

/// <summary>Purpose: applications without a store watch the groups and the keys of those with one.</summary>
public sealed class WatchTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-watch-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_remote_group_skips_equal_and_outdated_answers_and_an_endpoint_without_watches()
    {
        await using var host = await StoreHost.StartAsync(_folder);
        await using var earlier = await StoreHost.StartAsync(
            Path.Combine(_folder, "earlier"), endpoints: app => app.MapGet("/", () => "hello"));
        await using var client = Connect(earlier, host);
        var counter = client.Group(1, Counter.NewCommands());
        await using var watch = counter.WatchAsync(new Counter.Total()).GetAsyncEnumerator();
        Assert.Equal(0, await NextAsync(watch));

        await counter.ProposeAsync(new Counter.Add(0));
        var next = NextAsync(watch);
        await counter.ProposeAsync(new Counter.Add(0));
        await counter.ProposeAsync(new Counter.Add(1));
        Assert.Equal(1, await next);
        await counter.ProposeAsync(new Counter.Add(1));
        await counter.ProposeAsync(new Counter.Add(1));
        Assert.Equal(3, await NextAsync(watch));

        await using var alone = Connect(earlier);
        var failure = await Assert.ThrowsAsync<RaftException>(
            () => alone.Group(1, Counter.NewCommands()).WatchAsync(new Counter.Total()).FirstAsync().AsTask());
        Assert.Contains("has no watches", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Clients_watch_a_key_until_they_cancel_or_the_application_stops()
    {
        await using var host = await StoreHost.StartAsync(_folder, groups: groups => groups.AddKeyValues());
        await using var client = Connect(host);
        var store = client.KeyValues();
        using var stop = new CancellationTokenSource();
        await using var watch = store.WatchAsync("a", stop.Token).GetAsyncEnumerator();
        Assert.Null(await NextAsync(watch));
        var next = NextAsync(watch);
        await store.PutAsync("a", "value");
        Assert.Equal("value", (await next)?.Value.ToString());
        next = NextAsync(watch);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next);
        Assert.Throws<ArgumentException>(() => store.WatchPrefixAsync(new byte[4097]));

        // The key is the field 1 of the request.
        var raw = Marshallers.Create(static (byte[] message) => message, static message => message);
        using var channel = GrpcChannel.ForAddress(host.Address);
        using var call = channel.CreateCallInvoker().AsyncServerStreamingCall(
            new Method<byte[], byte[]>(MethodType.ServerStreaming, "sampan.v1.Kv", "Watch", raw, raw),
            host: null,
            default,
            [10, 1, (byte)'a']);
        await using var responses = call.ResponseStream.ReadAllAsync().Where(one => one.Length > 0)
            .GetAsyncEnumerator();
        Assert.Contains("value", new Bytes(await NextAsync(responses)).ToString(), StringComparison.Ordinal);
        var stopped = host.DisposeAsync();
        var end = await Assert.ThrowsAsync<RpcException>(() => NextAsync(responses));
        Assert.Equal(new Status(StatusCode.Unavailable, "The application is stopping."), end.Status);
        await stopped;
    }

    private static SampanClient Connect(params StoreHost[] hosts) => new(new SampanClientOptions
    {
        Addresses = [.. hosts.Select(host => host.Address)],
        RequestTimeout = TimeSpan.FromMinutes(2),
    });

    private static async Task<T> NextAsync<T>(IAsyncEnumerator<T> watch)
    {
        Assert.True(await watch.MoveNextAsync());
        return watch.Current;
    }
}
