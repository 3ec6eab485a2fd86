using System.Buffers.Binary;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging;
using Sampan.Grpc;
using Sampan.Placement;
using Sampan.Queue.Kafka;
using Sampan.Queue.Kafka.Connections;
using Sampan.Queue.Kafka.Requests;
using Sampan.Regions;
using Sampan.Server.Parts;
using Sampan.Server.Tests.Queue;
using Sampan.Sessions;

namespace Sampan.Lives.Tests.Members;

/// <summary>Passes the bytes of requests to the handlers of a running member.</summary>
internal sealed class Clients
{
    private const int KafkaBudgetBytes = 16 << 20;

    private readonly GrpcServiceDefinition[] _services;
    private readonly RequestDelegate _grpc;
    private readonly KafkaService _kafka;
    private readonly TaskCompletionSource<string?> _died = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Clients(ServerMember member)
    {
        Member = member;
        _services = member.BuildServices();
        var lifetime = new ApplicationLifetime(Core.Logs.CreateLogger<ApplicationLifetime>());
        var port = new ApplicationBuilder(new ServiceCollection()
            .AddSingleton(Core.Logs).AddSingleton<IHostApplicationLifetime>(lifetime).BuildServiceProvider());
        port.UseGrpc(_services, new GrpcServerOptions { ReceiveBytesMax = Core.Options.RequestBytesMax }, Core.Time);
        _grpc = port.Build();
        _kafka = new([.. KafkaRequests.Create(Core.Queue, KafkaBudgetBytes, _ => { })], Core.Time, KafkaBudgetBytes);
        Keys = SampanKeyValueExtensions.KeyValues(Core.Host, Core.Services.RequestTimeout);
        var channel = RegionChannel.Open(RegionNumber.Placement, Core.Host);
        Placement = new(PlacementCommands.CreateSet(), channel, Core.Services.RequestTimeout, Core.Time);
    }

    public ServerMember Member { get; }

    public MemberCore Core => Member.Core;

    public KeyValueStore Keys { get; }

    public CommandClient<PlacementState> Placement { get; }

    /// <summary>Closes the connections of Kafka clients, which other members have sent here.</summary>
    public void Close() => _died.SetResult("the process has ended");

    /// <summary>Calls the gRPC method that takes this request.</summary>
    public async Task<TResponse> EtcdAsync<TResponse>(IMessage request)
        where TResponse : IMessage, new()
    {
        var method = _services.SelectMany(service => service.Descriptor.Methods)
            .First(one => one.InputType == request.Descriptor);
        using var sent = new MemoryStream([0, .. WithSize(request.ToByteArray())]);
        using var received = new MemoryStream();
        var http = new DefaultHttpContext
        {
            Request =
            {
                Method = "POST", Protocol = "HTTP/2", ContentType = "application/grpc", Body = sent,
                Path = $"/{method.Service.FullName}/{method.Name}",
            },
            Response = { Body = received },
        };
        var headers = http.Response.Headers;
        http.Features.Set<IHttpResponseTrailersFeature>(new End { Trailers = headers });
        await _grpc(http);
        await http.Response.BodyWriter.FlushAsync();
        Assert.NotEqual($"{(int)GrpcStatusCode.Internal}", $"{headers.GrpcStatus}");
        RefusedException.Unless(headers.GrpcStatus == "0", $"{headers.GrpcMessage}");
        var response = new TResponse();
        response.MergeFrom(received.ToArray().AsSpan(5));
        return response;
    }

    /// <summary>Sends a request of <see cref="KafkaFrames"/> on a connection of its own.</summary>
    public async Task<KafkaReader> KafkaAsync(string request, byte[]? bytes = null)
    {
        using var stream = new Exchange(WithSize(KafkaFrames.Request(request, bytes)));
        RefusedException.Unless(!_died.Task.IsCompleted, "the connection was refused");
        var serving = _kafka.ServeAsync(stream, new KafkaFrames.Root(), "client", CancellationToken.None);
        var reason = await await Task.WhenAny(serving, _died.Task);
        RefusedException.Unless(stream.Response.Count > 0, $"the connection was closed: {reason}");
        return new KafkaReader(stream.Response.ToArray().AsMemory(8), isFlexible: false);
    }

    private static byte[] WithSize(byte[] message)
    {
        byte[] frame = [0, 0, 0, 0, .. message];
        BinaryPrimitives.WriteInt32BigEndian(frame, message.Length);
        return frame;
    }

    private sealed class End : IHttpResponseTrailersFeature
    {
        public required IHeaderDictionary Trailers { get; set; }
    }

    // A client that sends one request, and closes the connection when it has the response.
    private sealed class Exchange(byte[] request) : MemoryStream(request)
    {
        private readonly TaskCompletionSource<int> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public List<byte> Response { get; } = [];

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            Position < Length
                ? base.ReadAsync(buffer, cancellationToken)
                : new(_closed.Task.WaitAsync(cancellationToken));

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            Response.AddRange(buffer.Span);
            if (Response.Count == sizeof(int) + BinaryPrimitives.ReadInt32BigEndian([.. Response[..sizeof(int)]]))
            {
                _closed.SetResult(0);
            }

            return ValueTask.CompletedTask;
        }
    }
}
