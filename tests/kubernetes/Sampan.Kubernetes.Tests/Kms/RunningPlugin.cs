using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Kubernetes.Kms;
using Sampan.Secrets;
using Sampan.TestSupport;

namespace Sampan.Kubernetes.Tests.Kms;

/// <summary>A plug-in in this process, and a client of its socket.</summary>
internal sealed class RunningPlugin : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly EtcdConnection _connection;
    private readonly PrivateKey _key;
    private readonly GrpcChannel _channel;
    private readonly Task _running;

    public RunningPlugin(EtcdClientOptions options, PrivateKey key, string path)
    {
        (_connection, _key) = (new EtcdConnection(options, TimeProvider.System, Lines), key);
        Plugin = new KmsPlugin(_connection, key);
        _running = Plugin.RunAsync(path, NullLoggerFactory.Instance, _stop.Token);
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (_, cancellation) =>
            {
                var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        _channel = GrpcChannel.ForAddress(
            "http://localhost", new() { HttpHandler = handler, DisposeHttpClient = true });
    }

    public KmsPlugin Plugin { get; }

    public LogLines Lines { get; } = new();

    /// <summary>Waits for a line of the log. Fails if the plug-in fails first.</summary>
    public async Task LoggedAsync(string text) => await await Task.WhenAny(Lines.WhenAsync(text), _running);

    public Task<StatusResponse> StatusAsync() => CallAsync("Status", new StatusRequest(), StatusResponse.Parser);

    /// <summary>Encrypts a seed, and returns what an API server would store.</summary>
    public async Task<DecryptRequest> EncryptAsync(string seed)
    {
        var answer = await CallAsync(
            "Encrypt", new EncryptRequest { Plaintext = ByteString.CopyFromUtf8(seed) }, EncryptResponse.Parser);
        return new() { KeyId = answer.KeyId, Ciphertext = answer.Ciphertext, Annotations = { answer.Annotations } };
    }

    public async Task<string> DecryptAsync(DecryptRequest stored) =>
        (await CallAsync("Decrypt", stored, DecryptResponse.Parser)).Plaintext.ToStringUtf8();

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await _stop.CancelAsync();
        await _running;
        await Plugin.DisposeAsync();
        _connection.Dispose();
        _key.Dispose();
    }

    private async Task<T> CallAsync<T>(string name, IMessage request, MessageParser<T> parser)
        where T : IMessage<T>
    {
        var bytes = Marshallers.Create(message => message, message => message);
        var method = new Method<byte[], byte[]>(MethodType.Unary, "v2.KeyManagementService", name, bytes, bytes);
        using var call = _channel.CreateCallInvoker().AsyncUnaryCall(method, null, default, request.ToByteArray());
        return parser.ParseFrom(await call);
    }
}
