using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using Sampan.MultiRaft.Abstractions;
using Sampan.Robustness.Tests.Transactions;
using Sampan.TestSupport;

namespace Sampan.AspNetCore.Tests;

/// <summary>Purpose: programs without a store use the key-value store of those with one.</summary>
public sealed class KeyValueTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-kv-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Clients_use_the_store_of_a_program()
    {
        await using var host = await StoreHost.StartAsync(_folder, groups: groups => groups.AddKeyValues());
        using var client = new SampanClient(
            new SampanClientOptions { Addresses = { host.Address }, RequestTimeout = TimeSpan.FromMinutes(2) });
        Assert.Same(client.KeyValues(), client.KeyValues());
        await client.KeyValues().PutAsync("a", "value");
        Assert.Equal("value", (await client.KeyValues().GetAsync("a"))?.Value.ToString());

        // The service for other languages has the same key. The request is its field 1.
        var raw = Marshallers.Create(static (byte[] message) => message, static message => message);
        var get = new Method<byte[], byte[]>(MethodType.Unary, "sampan.v1.Kv", "Get", raw, raw);
        using var channel = GrpcChannel.ForAddress(host.Address);
        var found = await channel.CreateCallInvoker().AsyncUnaryCall(get, host: null, default, [10, 1, (byte)'a']);
        Assert.Equal(1, new Bytes(found).ToString().Split("value").Length - 1);
    }

    /// <summary>After a rescue, the addresses of lost stores must not hide the answer that a region is gone.</summary>
    [Fact]
    public async Task A_final_answer_counts_although_another_store_is_lost()
    {
        await using var host = await StoreHost.StartAsync(_folder);
        using var closed = new Socket(SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = { $"http://127.0.0.1:{(closed.LocalEndPoint as IPEndPoint)?.Port}", host.Address },
            RequestTimeout = TimeSpan.FromMinutes(2),
        });
        var failure = await Assert.ThrowsAsync<RaftException>(() => client.KeyValues().GetAsync("a").AsTask());
        Assert.Equal((RaftErrorCode.UnknownGroup, true), (failure.Code, failure.IsFinal));
    }

    [Fact]
    public async Task A_client_writes_across_regions()
    {
        await using var host = await StoreHost.StartAsync(_folder, groups: groups => groups.AddKeyValues());
        await using var client = new SampanClient(
            new SampanClientOptions { Addresses = { host.Address }, RequestTimeout = TimeSpan.FromMinutes(3) });
        var store = client.KeyValues();
        KeyWrite[] both = [KeyWrite.Add("a", 1), KeyWrite.Add("z", 1)];
        await store.WriteAsync(both);
        await TwoRegions.SplitAsync(client, "p");

        await store.WriteAsync(both);
        await store.WriteAsync(both[0].IfAtLeast(1), both[1]);
        await store.TransactAsync(keys =>
        {
            Array.ForEach(both, keys.Write);
            return Task.CompletedTask;
        });

        Assert.All(await store.GetAsync(["a", "z"]), one => Assert.Equal("4", $"{one?.Value}"));
    }

    [Fact]
    public async Task Each_write_of_a_batch_takes_effect_once_although_answers_are_lost()
    {
        const int Callers = 300;
        await using var host = await StoreHost.StartAsync(_folder, groups: groups => groups.AddKeyValues());
        using var handler = new LossyHandler();
        await using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = { host.Address },
            RequestTimeout = TimeSpan.FromMinutes(2),
            Channel = channel => channel.HttpHandler = handler,
        });
        var store = client.KeyValues();
        var sums = await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => store.AddAsync("sum", 1).AsTask()));
        Assert.Equal(Enumerable.Range(1, Callers).Select(sum => (long)sum), sums.Order());
        Assert.Equal($"{Callers}", (await store.GetAsync("sum"))?.Value.ToString());
        Assert.True(handler.Lost > 0);
    }

    [Fact]
    public async Task Each_read_of_a_batch_gets_its_value_although_all_are_larger_than_a_message()
    {
        await using var host = await StoreHost.StartAsync(_folder, groups: groups => groups.AddKeyValues());
        await using var client = new SampanClient(
            new SampanClientOptions { Addresses = { host.Address }, RequestTimeout = TimeSpan.FromMinutes(2) });
        var store = client.KeyValues();
        int[] sizes = [.. Enumerable.Range(1_000_000, 8)];
        await Task.WhenAll(sizes.Select(size => store.PutAsync($"{size}", new byte[size]).AsTask()));
        var found = await store.GetAsync([.. sizes.Select(size => (Bytes)$"{size}")]);
        Assert.Equal(sizes, found.Select(one => one?.Value.Length ?? 0));
    }

    [Fact]
    public async Task An_item_of_a_batch_fails_alone_and_too_many_are_refused()
    {
        await using var host = await StoreHost.StartAsync(_folder, groups: groups => groups.AddKeyValues());
        var raw = Marshallers.Create(static (byte[] message) => message, static message => message);
        var batch = new Method<byte[], byte[]>(MethodType.ServerStreaming, "sampan.v1.Groups", "Batch", raw, raw);
        using var channel = GrpcChannel.ForAddress(host.Address);
        Assert.Equal(128, (await SendAsync(128)).Split("does not declare it").Length - 1);
        var refusal = await Assert.ThrowsAsync<RpcException>(() => SendAsync(129));
        Assert.Contains("129 items", refusal.Status.Detail, StringComparison.Ordinal);
        Assert.Contains("at most 128", refusal.Status.Detail, StringComparison.Ordinal);

        // Such requests are not parsed.
        refusal = await Assert.ThrowsAsync<RpcException>(() => SendAsync(500_000));
        Assert.Contains("the BatchRequest has too many elements", refusal.Status.Detail, StringComparison.Ordinal);
        var write = new Method<byte[], byte[]>(MethodType.Unary, "sampan.v1.Kv", "Write", raw, raw);
        byte[] operations = [.. Enumerable.Repeat<byte[]>([10, 0], 500_000).SelectMany(one => one)];
        refusal = await Assert.ThrowsAsync<RpcException>(
            async () => await channel.CreateCallInvoker().AsyncUnaryCall(write, host: null, default, operations));
        Assert.Contains("the WriteRequest has too many elements", refusal.Status.Detail, StringComparison.Ordinal);

        // The items are field 1, and each has group 99 as its field 1.
        async Task<string> SendAsync(int items)
        {
            byte[] request = [.. Enumerable.Repeat<byte[]>([10, 2, 8, 99], items).SelectMany(item => item)];
            using var call = channel.CreateCallInvoker().AsyncServerStreamingCall(batch, host: null, default, request);
            var responses = await call.ResponseStream.ReadAllAsync().ToListAsync();
            return string.Concat(responses.Select(response => new Bytes(response)));
        }
    }

    [Fact]
    public async Task Each_client_reports_a_lock_that_another_one_overwrites()
    {
        using var lines = new LogLines();
        await using var host = await StoreHost.StartAsync(
            _folder,
            options => options.RequestTimeout = TimeSpan.FromMinutes(2),
            services => services.AddSingleton(lines.Factory()),
            groups: groups => groups.AddKeyValues());
        await using var services = new ServiceCollection().AddSingleton(lines.Factory()).AddSampanClient(options =>
        {
            options.Addresses = [host.Address];
            options.RequestTimeout = TimeSpan.FromMinutes(2);
        }).BuildServiceProvider();
        var embedded = host.Services.GetRequiredService<KeyValueStore>();
        var remote = services.GetRequiredService<SampanClient>().KeyValues();
        Assert.Same(embedded, host.Services.GetRequiredService<SampanStore>().KeyValues());

        await using (await embedded.LockAsync("a"))
        await using (await remote.LockAsync("b"))
        {
            await remote.PutAsync("a", "data");
            await embedded.PutAsync("b", "data");
        }

        await Poll.UntilAsync(
            () => lines.All.Count(line => line.Contains("key of a held lock", StringComparison.Ordinal)) == 2);
    }
}
