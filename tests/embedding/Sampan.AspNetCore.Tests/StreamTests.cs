using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.DependencyInjection;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.AspNetCore.Tests;

/// <summary>Purpose: the commands of a client keep their order, and an ID works across clients.</summary>
public sealed class StreamTests : IDisposable
{
    private static readonly AsyncLocal<string> _user = new();

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-stream-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Commands_keep_their_order_and_a_refused_one_delays_no_other(bool losesAnswers)
    {
        await using var host = await StoreHost.StartAsync(_folder);
        await using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = [host.Address],
            RequestTimeout = TimeSpan.FromMinutes(1),
            Channel = channel => channel.HttpHandler = losesAnswers ? new LossyHandler() : null,
        });
        var counter = client.Group(1, Counter.NewCommands().Command<Counter.Subtract>("subtract"));

        var calls = Enumerable.Range(1, 3000).Select(number => number % 1000 == 500
            ? counter.ProposeAsync(new Counter.Subtract(1)).AsTask()
            : counter.ProposeAsync(new Counter.Add(number)).AsTask()).ToArray();
        await Assert.ThrowsAsync<RaftException>(() => Task.WhenAll(calls));

        Assert.Equal(3, calls.Count(call => call.IsFaulted));
        var local = host.Services.GetRequiredService<SampanStore>().Group<Counter>(1);
        Assert.Equal(
            Enumerable.Range(1, 3000).Where(number => number % 1000 != 500).Select(number => (long)number),
            await local.ReadAsync(state => state.Numbers.ToArray()));
    }

    [Fact]
    public async Task An_ID_is_applied_once_for_clients_and_stores()
    {
        await using var host = await StoreHost.StartAsync(_folder);
        await using var client = host.Connect();
        var remote = client.Group(1, Counter.NewCommands());
        var local = host.Services.GetRequiredService<SampanStore>().Group<Counter>(1);
        var id = new CommandId("order-1", TimeSpan.FromHours(1));

        Assert.Equal(5, await remote.ProposeAsync(new Counter.Add(5), id));
        Assert.Equal(6, await local.ProposeAsync(new Counter.Add(1)));
        Assert.Equal(5, await local.ProposeAsync(new Counter.Add(5), id));
        var conflict = await Assert.ThrowsAsync<RaftException>(
            async () => await remote.ProposeAsync(new Counter.Add(7), id));

        Assert.Equal((RaftErrorCode.IdConflict, false), (conflict.Code, conflict.IsRetryable));
        Assert.Equal(6, await remote.ReadAsync(new Counter.Total()));
    }

    [Fact]
    public async Task A_command_that_the_endpoint_cannot_receive_prevents_no_read()
    {
        await using var host = await StoreHost.StartAsync(_folder);
        await using var client = host.Connect();
        var counter = client.Group(1, Counter.NewCommands().Command<Upload>("upload"));

        var failure = await Assert.ThrowsAsync<RaftException>(
            async () => await counter.ProposeAsync(new Upload(new string('x', 5 << 20))));

        Assert.Equal(RequestOutcome.Unknown, failure.Outcome);
        Assert.Equal(0, await counter.ReadAsync(new Counter.Total()));
    }

    [Fact]
    public async Task A_caller_can_block_on_its_result()
    {
        await using var host = await StoreHost.StartAsync(_folder);
        await using var client = host.Connect();
        var counter = client.Group(1, Counter.NewCommands());

#pragma warning disable CA2012, xUnit1031 // Applications do this, although .NET does not promise that it works.
        Assert.Equal(5, await Task.Run(() => counter.ProposeAsync(new Counter.Add(5)).Result));
#pragma warning restore CA2012, xUnit1031
    }

    [Fact]
    public async Task Each_call_of_a_disposed_client_gets_an_exception_of_its_own()
    {
        await using var host = await StoreHost.StartAsync(_folder);
        var client = host.Connect();
        var counter = client.Group(1, Counter.NewCommands());
        await counter.ProposeAsync(new Counter.Add(1));
        await client.DisposeAsync();

        var calls = Enumerable.Range(0, 100).Select(_ => counter.ProposeAsync(new Counter.Add(1)).AsTask()).ToArray();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => Task.WhenAll(calls));

        Assert.Equal(100, calls.Select(call => call.Exception!.InnerException).Distinct().Count());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_interceptor_sees_the_caller_of_each_command(bool hasRuns)
    {
        await using var host = await StoreHost.StartAsync(_folder);
        var watcher = new Watcher(hasRuns);
        var services = new ServiceCollection().AddSampanClient(
            options => (options.Addresses, options.RequestTimeout) = ([host.Address], StoreHost.RequestTimeout),
            grpc => grpc.AddInterceptor(() => watcher));
        await using var provider = services.BuildServiceProvider();
        var counter = provider.GetRequiredService<SampanClient>().Group(1, Counter.NewCommands());

        var users = Enumerable.Range(1, 20).Select(user => $"user {user}").ToArray();
        await Task.WhenAll(users.Select(async user =>
        {
            _user.Value = user;
            await counter.ProposeAsync(new Counter.Add(1));
        }));

        Assert.Equal(users, watcher.Users.Distinct());
        Assert.Equal(20, await counter.ReadAsync(new Counter.Total()));
    }

    private sealed record Upload(string Text) : ICommand<Counter, long>
    {
        public long Apply(Counter state, CommandContext context) => 0;
    }

    /// <summary>Records for whom commands are sent. Without runs, the store seems to be of release 0.3.</summary>
    private sealed class Watcher(bool hasRuns) : Interceptor
    {
        public System.Collections.Concurrent.ConcurrentQueue<string?> Users { get; } = [];

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            Users.Enqueue(_user.Value);
            return continuation(request, context);
        }

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncServerStreamingCallContinuation<TRequest, TResponse> continuation)
        {
            var known = context.Method;
            var unknown = new Method<TRequest, TResponse>(
                known.Type, known.ServiceName, "Unknown", known.RequestMarshaller, known.ResponseMarshaller);
            if (hasRuns)
            {
                Users.Enqueue(_user.Value);
            }

            return continuation(request, hasRuns ? context : new(unknown, context.Host, context.Options));
        }
    }
}
