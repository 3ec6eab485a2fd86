using System.Globalization;
using System.Net.Security;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Sampan.Cli;
using Sampan.Io;
using Sampan.Protocol.Etcd;
using Sampan.Server;
using Sampan.Server.Options;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.TestClusters;

/// <summary>One run of a store's server, with a client.</summary>
public sealed class TestStore : IAsyncDisposable
{
    private readonly ILoggerFactory _logs;

    internal TestStore(
        ServerOptions options,
        IFileSystem? files = null,
        IReadOnlyList<HostedGroup>? moreGroups = null,
        SslClientAuthenticationOptions? tls = null,
        TimeProvider? time = null)
    {
        Options = options;
        _logs = Lines.Factory();
        Server = new StoreServer(
            options, files ?? new OsFileSystem(), time ?? new BootTimeProvider(), _logs, moreGroups);
        Channel = GrpcClient.Connect(new Uri(options.ClientUrls[0]), receiveBytesMax: 1 << 24, tls);
        Http = new HttpClient(new SocketsHttpHandler { SslOptions = tls ?? new SslClientAuthenticationOptions() })
        {
            BaseAddress = new Uri(options.ClientUrls[0]),
        };
    }

    internal ServerOptions Options { get; }

    internal StoreServer Server { get; }

    public LogLines Lines { get; } = new();

    public GrpcChannel Channel { get; }

    public HttpClient Http { get; }

    /// <summary>
    /// Returns the options of stores that form a cluster. They use free ports, and each has a directory in the folder.
    /// </summary>
    internal static ServerOptions[] OptionsOf(int stores, string folder, params (string Name, string Value)[] more)
    {
        var ports = Ports.Take(2 * stores);
        var cluster = string.Join(
            ',', Enumerable.Range(0, stores).Select(store => $"store{store}={Url(ports[(2 * store) + 1])}"));
        return
        [
            .. Enumerable.Range(0, stores).Select(store => From(
            [
                ("name", $"store{store}"), ("data-dir", Path.Combine(folder, $"store{store}")),
                ("listen-client-urls", Url(ports[2 * store])), ("listen-peer-urls", Url(ports[(2 * store) + 1])),
                ("initial-advertise-peer-urls", Url(ports[(2 * store) + 1])), ("initial-cluster", cluster), .. more,
            ])),
        ];
    }

    internal static ServerOptions From(
        params (string Name, string Value)[] flags) => ServerOptions.From(Settings.Gather(
        flags.ToDictionary(flag => flag.Name, flag => flag.Value, StringComparer.Ordinal),
        new Dictionary<string, string>(StringComparer.Ordinal),
        filePath: null)) with
        {
            SegmentBytes = 8 * 1024 * 1024,
        };

    public async Task<TestStore> StartAsync()
    {
        TestLevel.RequireSlow();
        await Server.StartAsync(CancellationToken.None);
        return this;
    }

    /// <summary>Puts a key. Repeats the request until there is a leader.</summary>
    public async Task<long> PutAsync(string key, string value)
    {
        var request = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) };
        return (await UntilAvailableAsync<PutRequest, PutResponse>(request)).Header.Revision;
    }

    /// <summary>Reads one key with a linearizable read. Returns null if it does not exist.</summary>
    public async Task<string?> GetAsync(string key)
    {
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8(key) };
        var response = await UntilAvailableAsync<RangeRequest, RangeResponse>(request);
        return response.Kvs.FirstOrDefault()?.Value.ToStringUtf8();
    }

    /// <summary>Calls the method that takes this request, once.</summary>
    public Task<TResponse> CallAsync<TRequest, TResponse>(TRequest request, Metadata? headers = null)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        Channel.CallAsync<TRequest, TResponse>(request, new CallOptions(headers));

    public async ValueTask DisposeAsync()
    {
        Channel.Dispose();
        Http.Dispose();
        await Server.DisposeAsync();
        _logs.Dispose();
    }

    private static string Url(int port) => $"http://127.0.0.1:{port.ToString(CultureInfo.InvariantCulture)}";

    private async Task<TResponse> UntilAvailableAsync<TRequest, TResponse>(TRequest request)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        return await AvailableCall.RunAsync(() => CallAsync<TRequest, TResponse>(request));
    }
}
