using System.Diagnostics;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.AspNetCore.Tests;

/// <summary>Purpose: a mistake of the caller or of the settings is one clear sentence.</summary>
public sealed class ClientFailureTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-client-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(HttpProtocols.Http1)]
    [InlineData(HttpProtocols.Http1AndHttp2)]
    public async Task A_port_for_HTTP_1_is_named(HttpProtocols protocols)
    {
        await using var host = await StoreHost.StartAsync(_folder, protocols: protocols);
        var sentence = $"{host.Address} serves HTTP/1.1, but gRPC needs HTTP/2. Without TLS, the endpoint needs a port "
            + "of its own with the protocol Http2.";

        // The server closes the connection after its answer. An attempt that sees only that has an unknown outcome.
        string[] possible = [$"NoEndpoint NotApplied: {sentence}", $"NoEndpoint Unknown: {sentence}"];
        Assert.Contains(await FailureAsync(host.Address), possible);
    }

    [Fact]
    public async Task A_program_without_the_endpoint_is_named()
    {
        await using var host = await StoreHost.StartAsync(_folder, endpoints: app => app.MapGet("/", () => "hello"));
        Assert.Contains(
            $"NoEndpoint NotApplied: {host.Address}", await FailureAsync(host.Address), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_caller_without_credentials_is_refused_and_one_with_them_is_not()
    {
        await using var host = await StoreHost.StartAsync(
            _folder,
            services: KeyAuthentication.AddTo,
            endpoints: app => app.MapSampan().RequireAuthorization());
        Assert.Equal(
            $"AccessDenied NotApplied: {host.Address} refuses this caller: its credentials are missing or insufficient "
            + "(Bad gRPC response. HTTP status code: 401).",
            await FailureAsync(host.Address));

        await using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = { host.Address },
            RequestTimeout = StoreHost.RequestTimeout,
            Channel = channel =>
            {
                channel.UnsafeUseInsecureChannelCallCredentials = true;
                channel.Credentials = ChannelCredentials.Create(
                    ChannelCredentials.Insecure,
                    CallCredentials.FromInterceptor((_, headers) =>
                    {
                        headers.Add(KeyAuthentication.Header, KeyAuthentication.Key);
                        return Task.CompletedTask;
                    }));
            },
        });
        Assert.Equal(1, await client.Group(1, Counter.NewCommands()).ProposeAsync(new Counter.Add(1)));
    }

    [Fact]
    public async Task A_call_names_the_span_of_its_caller_as_the_parent()
    {
        await using var host = await StoreHost.StartAsync(_folder);
        using var handler = new ParentRecorder { InnerHandler = new SocketsHttpHandler { UseProxy = false } };
        await using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = { host.Address },
            RequestTimeout = StoreHost.RequestTimeout,
            Channel = one => one.HttpHandler = handler,
        });
        using var span = new Activity("request").AddBaggage("größe", "groß").Start();
        await client.Group(1, Counter.NewCommands()).ProposeAsync(new Counter.Add(1));
        Assert.Equal(span.Id, handler.Parent);
    }

    [Fact]
    public async Task An_unknown_command_is_refused_and_the_group_continues()
    {
        await using var host = await StoreHost.StartAsync(_folder);
        await using var client = host.Connect();
        var counter = client.Group(1, Counter.NewCommands().Command<Counter.Subtract>("subtract"));
        var failure = await Assert.ThrowsAsync<RaftException>(
            async () => await counter.ProposeAsync(new Counter.Subtract(1)));
        Assert.Contains("UnknownCommand NotApplied", Describe(failure), StringComparison.Ordinal);
        Assert.Contains("\"subtract\" for Counter", Describe(failure), StringComparison.Ordinal);
        Assert.Equal(1, await counter.ProposeAsync(new Counter.Add(1)));
    }

    [Fact]
    public async Task A_group_that_does_not_exist_is_named()
    {
        await using var host = await StoreHost.StartAsync(_folder);
        await using var client = host.Connect();
        var failure = await Assert.ThrowsAsync<RaftException>(
            async () => await client.Group(7, Counter.NewCommands()).ProposeAsync(new Counter.Add(1)));
        Assert.Contains("UnknownGroup NotApplied", Describe(failure), StringComparison.Ordinal);
        Assert.Contains("group 7", Describe(failure), StringComparison.Ordinal);
    }

    private static async Task<string> FailureAsync(string address)
    {
        // A port for HTTP/1.1 may close the connection before it refuses HTTP/2, and is then tried again.
        await using var client = new SampanClient(
            new SampanClientOptions { Addresses = { address }, RequestTimeout = TimeSpan.FromMinutes(1) });
        return Describe(await Assert.ThrowsAsync<RaftException>(
            async () => await client.Group(1, Counter.NewCommands()).ProposeAsync(new Counter.Add(1))));
    }

    private static string Describe(RaftException failure) => $"{failure.Code} {failure.Outcome}: {failure.Message}";

    private sealed class ParentRecorder : DelegatingHandler
    {
        public string? Parent { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Parent ??= request.Headers.TryGetValues("traceparent", out var values) ? values.Single() : null;
            return base.SendAsync(request, cancellationToken);
        }
    }
}
