using System.Buffers.Binary;
using System.Net;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Sampan.Protocol.Etcd;

namespace Sampan.EtcdClient.Tests;

/// <summary>
/// A server that answers reads and confirms a watch, but ignores progress requests. etcd 3.5.22 and later do so until
/// they reach the start revision of the watch.
/// </summary>
internal sealed class SilentWatchServer : IAsyncDisposable
{
    private readonly WebApplication _application;
    private readonly TaskCompletionSource _progressRequested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long _revision;

    /// <summary>Creates a server that stays at this revision.</summary>
    public SilentWatchServer(long revision)
    {
        _revision = revision;
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(kestrel =>
        {
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2);
        });
        _application = builder.Build();
        _application.Run(AnswerAsync);
    }

    /// <summary>Completes when the client has sent a progress request.</summary>
    public Task ProgressRequested => _progressRequested.Task;

    /// <summary>Starts the server, and returns its URL.</summary>
    public async Task<string> StartAsync()
    {
        await _application.StartAsync();
        return _application.Urls.Single();
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private async Task AnswerAsync(HttpContext http)
    {
        var header = new ResponseHeader { Revision = _revision };
        http.Response.ContentType = "application/grpc";
        await ReadAsync(http);
        if (http.Request.Path == "/etcdserverpb.KV/Range")
        {
            await WriteAsync(http, new RangeResponse { Header = header });
            http.Response.AppendTrailer("grpc-status", "0");
            return;
        }

        await WriteAsync(http, new WatchResponse { Header = header, Created = true });
        while (WatchRequest.Parser.ParseFrom(await ReadAsync(http)).ProgressRequest is not null)
        {
            _progressRequested.TrySetResult();
        }
    }

    private static async Task<byte[]> ReadAsync(HttpContext http)
    {
        var prefix = new byte[5];
        await http.Request.Body.ReadExactlyAsync(prefix, http.RequestAborted);
        var message = new byte[BinaryPrimitives.ReadInt32BigEndian(prefix.AsSpan(1))];
        await http.Request.Body.ReadExactlyAsync(message, http.RequestAborted);
        return message;
    }

    private static ValueTask WriteAsync(HttpContext http, IMessage message) => http.Response.Body.WriteAsync(
        (byte[])[0, 0, 0, 0, checked((byte)message.CalculateSize()), .. message.ToByteArray()], http.RequestAborted);
}
