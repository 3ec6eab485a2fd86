using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Sampan.Grpc.Serving;
using Sampan.Grpc.Wire;

namespace Sampan.Grpc.Json;

/// <summary>
/// A call whose messages are JSON. A stream of responses has a line for each message: <c>{"result":{...}}</c>.
/// </summary>
internal sealed class JsonCall : GrpcCall
{
    /// <summary>The content type of all responses.</summary>
    public const string ContentType = "application/json";

    private const string MetadataPrefix = "Grpc-Metadata-";
    private const string Authorization = "authorization";

    private readonly JsonMethod _method;

    // The lines that are not sent yet. Each is one chunk of HTTP/1.1, because some clients take each chunk as a
    // message.
    private readonly Queue<ReadOnlyMemory<byte>> _lines = [];
    private bool _hasBegun;

    public JsonCall(HttpContext http, JsonMethod method, GrpcDispatcher dispatcher)
        : base(http, method.Handler, dispatcher)
    {
        _method = method;
        // On a connection with HTTP/1.1, a client can only cancel a call by closing its side. The server would notice
        // this otherwise when it writes, which it may not do for hours. As in etcd, a client that closes its side and
        // still reads gets an error.
        ClientLeft = HttpProtocol.IsHttp2(http.Request.Protocol)
            ? http.RequestAborted
            : http.Features.Get<IConnectionLifetimeFeature>()?.ConnectionClosed ?? http.RequestAborted;
    }

    /// <summary>The authorization, and the headers with the prefix <c>Grpc-Metadata-</c>, without it.</summary>
    public override IEnumerable<KeyValuePair<string, string>> Metadata
    {
        get
        {
            foreach (var (name, values) in Http.Request.Headers)
            {
                if (name.StartsWith(MetadataPrefix, StringComparison.OrdinalIgnoreCase))
                {
                    yield return new(name[MetadataPrefix.Length..].ToLowerInvariant(), values.ToString());
                }
                else if (string.Equals(name, Authorization, StringComparison.OrdinalIgnoreCase))
                {
                    yield return new(Authorization, values.ToString());
                }
            }
        }
    }

    private protected override CancellationToken ClientLeft { get; }

    private static ReadOnlySpan<byte> LineStart => "{\"result\":"u8;

    private static ReadOnlySpan<byte> LineEnd => "}\n"u8;

    /// <summary>Throws if a JSON text is longer than that of the largest message.</summary>
    public static void CheckLength(long bytes, GrpcServerOptions options)
    {
        // Base64 is a third longer than its bytes. The rest is for names, numbers and white space.
        var bytesMax = 2L * options.ReceiveBytesMax;
        if (bytes > bytesMax)
        {
            throw new GrpcException(
                GrpcStatusCode.ResourceExhausted, $"sampan: the request is larger than {bytesMax} bytes of JSON");
        }
    }

    /// <inheritdoc/>
    public override bool TryGetMetadata(string name, [NotNullWhen(true)] out string? value)
    {
        var headers = Http.Request.Headers;
        var isFound = headers.TryGetValue(MetadataPrefix + name, out var values)
            || (string.Equals(name, Authorization, StringComparison.OrdinalIgnoreCase)
                && headers.TryGetValue(name, out values));
        value = isFound ? values.ToString() : null;
        return isFound;
    }

    /// <inheritdoc/>
    internal override ReadOnlySequence<byte> TakeOnly(in ReadOnlySequence<byte> body)
    {
        CheckPart(body);
        return new(JsonDecoder.Decode(_method.Input, body, Options.ReceiveBytesMax));
    }

    /// <inheritdoc/>
    internal override void CheckPart(in ReadOnlySequence<byte> part) => CheckLength(part.Length, Options);

    /// <inheritdoc/>
    internal override BodyMessageReader OpenReader() => new JsonReader(Body, _method.Input, Options);

    /// <inheritdoc/>
    internal override void WriteMessage(IMessage message) => WriteMessage(message.ToByteArray());

    /// <inheritdoc/>
    internal override void WriteMessage(ReadOnlyMemory<byte> message)
    {
        if (_method.IsStreaming)
        {
            _lines.Enqueue(LineOf(message));
            return;
        }

        var text = new ArrayBufferWriter<byte>();
        JsonEncoder.Write(_method.Output, message, text);
        Http.Response.ContentLength = text.WrittenCount;
        Begin();
        Writer.Write(text.WrittenSpan);
        NoteBuffered(text.WrittenCount);
    }

    /// <inheritdoc/>
    internal override async ValueTask WriteMessageAsync(ReadOnlyMemory<byte> start, ReadOnlyMemory<byte[]> rest)
    {
        var message = new ArrayBufferWriter<byte>(start.Length + 1);
        message.Write(start.Span);
        for (var i = 0; i < rest.Length; i++)
        {
            message.Write(rest.Span[i]);
        }

        WriteMessage(message.WrittenMemory);
        if (message.WrittenCount > PieceBytes)
        {
            await FlushAsync().ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    internal override ValueTask SendAsync(ReadOnlyMemory<byte> message)
    {
        Begin();
        return SendPartsAsync(message.Length, new JsonEncoder(_method.Output, message).WriteNext);
    }

    // The message, and its line in a buffer that grows by doubling.
    /// <inheritdoc/>
    internal override long CopiedBytesOf(long sizeBytes) => 4 * sizeBytes;

    // The headers wait for the first message, because an error before it has its own status.
    /// <inheritdoc/>
    internal override async ValueTask FlushAsync()
    {
        while (_lines.TryDequeue(out var line))
        {
            Begin();
            await FlushBodyAsync(line).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    private protected override void End()
    {
        Begin();
        WriteRest();
    }

    /// <inheritdoc/>
    private protected override void End(GrpcException status)
    {
        WriteRest();
        if (!_hasBegun)
        {
            JsonStatus.Answer(Http.Response, status);
        }
        else if (_method.IsStreaming)
        {
            JsonStatus.EndStream(Writer, status);
        }
        else
        {
            // The client must not take a part of an object for the whole.
            Http.Abort();
        }
    }

    // Writes what the handler did not flush.
    private void WriteRest()
    {
        while (_lines.TryDequeue(out var line))
        {
            Begin();
            Writer.Write(line.Span);
        }
    }

    private ReadOnlyMemory<byte> LineOf(ReadOnlyMemory<byte> message)
    {
        var line = new ArrayBufferWriter<byte>();
        line.Write(LineStart);
        JsonEncoder.Write(_method.Output, message, line);
        line.Write(LineEnd);
        return line.WrittenMemory;
    }

    private void Begin()
    {
        if (!_hasBegun)
        {
            _hasBegun = true;
            Http.Response.ContentType = ContentType;
        }
    }
}
