using System.Buffers;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Sampan.Grpc.Wire;

namespace Sampan.Grpc.Serving;

/// <summary>A call whose messages have the form of gRPC, with a status in the trailers.</summary>
internal sealed class FramedCall : GrpcCall
{
    private readonly bool _isRequestEncoded;
    private readonly bool _isRequestCompressed;
    private bool _hasBegun;
    private bool _isAnswerCompressed;

    public FramedCall(HttpContext http, MethodHandler handler, GrpcDispatcher dispatcher)
        : base(http, handler, dispatcher)
    {
        if (http.Request.Headers.TryGetValue(GrpcHeaders.Encoding, out var encoding))
        {
            _isRequestEncoded = true;
            _isRequestCompressed = string.Equals(encoding, MessageEncoding.Gzip, StringComparison.Ordinal);
        }
    }

    private ReceiveRules Rules => new(Options.ReceiveBytesMax, _isRequestCompressed);

    /// <inheritdoc/>
    internal override ReadOnlySequence<byte> TakeOnly(in ReadOnlySequence<byte> body)
    {
        var rest = body;
        if (!MessageFraming.TryTake(ref rest, Rules, out var message))
        {
            throw rest.IsEmpty ? NotOne("none") : MessageFraming.Truncated();
        }

        Counts.AddReceived(message.Length);
        return rest.IsEmpty ? message : throw NotOne("more");
    }

    /// <inheritdoc/>
    internal override void CheckPart(in ReadOnlySequence<byte> part)
    {
        if (MessageFraming.IsWhole(part, Rules, out var restBytes) && restBytes > 0)
        {
            throw NotOne("more");
        }
    }

    /// <inheritdoc/>
    internal override BodyMessageReader OpenReader() => new FramedReader(Body, Rules, Counts);

    /// <inheritdoc/>
    internal override void WriteMessage(IMessage message)
    {
        Begin();
        var sizeBytes = message.CalculateSize();
        Counts.AddSent(sizeBytes);
        NoteBuffered(sizeBytes);
        if (_isAnswerCompressed && sizeBytes >= Options.CompressFromBytes)
        {
            MessageFraming.WriteCompressed(Writer, message.ToByteArray());
        }
        else
        {
            MessageFraming.Write(Writer, message, sizeBytes);
        }
    }

    /// <inheritdoc/>
    internal override void WriteMessage(ReadOnlyMemory<byte> message)
    {
        Begin();
        Counts.AddSent(message.Length);
        NoteBuffered(message.Length);
        if (_isAnswerCompressed && message.Length >= Options.CompressFromBytes)
        {
            MessageFraming.WriteCompressed(Writer, message.Span);
        }
        else
        {
            MessageFraming.Write(Writer, message.Span);
        }
    }

    /// <inheritdoc/>
    internal override ValueTask WriteMessageAsync(ReadOnlyMemory<byte> start, ReadOnlyMemory<byte[]> rest)
    {
        Begin();
        var length = start.Length;
        foreach (var part in rest.Span)
        {
            length = checked(length + part.Length);
        }

        Counts.AddSent(length);
        if (_isAnswerCompressed && length >= Options.CompressFromBytes)
        {
            var message = new ArrayBufferWriter<byte>(length);
            message.Write(start.Span);
            foreach (var part in rest.Span)
            {
                message.Write(part);
            }

            MessageFraming.WriteCompressed(Writer, message.WrittenSpan);
            NoteBuffered(length);
            return ValueTask.CompletedTask;
        }

        var writer = Writer;
        MessageFraming.WritePrefix(writer, length, isCompressed: false);
        writer.Write(start.Span);
        if (length > PieceBytes)
        {
            return SendAsync(rest);
        }

        foreach (var part in rest.Span)
        {
            writer.Write(part);
        }

        NoteBuffered(length);
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    internal override ValueTask SendAsync(ReadOnlyMemory<byte> message)
    {
        Begin();
        Counts.AddSent(message.Length);
        var isCompressed = _isAnswerCompressed && message.Length >= Options.CompressFromBytes;
        var sent = isCompressed ? MessageFraming.Compress(message.Span) : message;
        MessageFraming.WritePrefix(Writer, sent.Length, isCompressed);
        return SendPartsAsync(sent.Length, writer =>
        {
            if (sent.IsEmpty)
            {
                return false;
            }

            var piece = sent[..Math.Min(sent.Length, PieceBytes)];
            sent = sent[piece.Length..];
            writer.Write(piece.Span);
            return true;
        });
    }

    /// <inheritdoc/>
    internal override long CopiedBytesOf(long sizeBytes) =>
        _isRequestCompressed ? 2 * sizeBytes : Math.Min(sizeBytes, PieceBytes);

    /// <inheritdoc/>
    internal override ValueTask FlushAsync()
    {
        Begin();
        return FlushBodyAsync();
    }

    /// <inheritdoc/>
    private protected override void End()
    {
        Begin();
        Http.Features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers[GrpcHeaders.Status] = GrpcHeaders.Ok;
    }

    /// <inheritdoc/>
    private protected override void End(GrpcException status)
    {
        if (_hasBegun)
        {
            WriteStatus(Http.Features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers, status);
        }
        else
        {
            Http.Response.Headers.ContentType = GrpcHeaders.ContentType;
            if (_isRequestEncoded)
            {
                Http.Response.Headers[GrpcHeaders.AcceptEncoding] = GrpcHeaders.Encodings;
            }

            WriteStatus(Http.Response.Headers, status);
        }
    }

    private static GrpcException NotOne(string found) =>
        new(GrpcStatusCode.Unimplemented, $"The method takes exactly one message; the request has {found}.");

    private async ValueTask SendAsync(ReadOnlyMemory<byte[]> parts)
    {
        var buffered = 0;
        for (var i = 0; i < parts.Length; i++)
        {
            for (ReadOnlyMemory<byte> rest = parts.Span[i]; !rest.IsEmpty;)
            {
                var piece = rest[..Math.Min(rest.Length, PieceBytes - buffered)];
                rest = rest[piece.Length..];
                Writer.Write(piece.Span);
                NoteBuffered(piece.Length);
                buffered += piece.Length;
                if (buffered == PieceBytes)
                {
                    buffered = 0;
                    await FlushAsync().ConfigureAwait(false);
                }
            }
        }
    }

    private void Begin()
    {
        if (_hasBegun)
        {
            return;
        }

        _hasBegun = true;
        var headers = Http.Response.Headers;
        headers.ContentType = GrpcHeaders.ContentType;
        if (_isRequestEncoded)
        {
            headers[GrpcHeaders.AcceptEncoding] = GrpcHeaders.Encodings;
            _isAnswerCompressed = _isRequestCompressed
                && MessageEncoding.Accepts(Http.Request.Headers[GrpcHeaders.AcceptEncoding].ToString());
            if (_isAnswerCompressed)
            {
                headers[GrpcHeaders.Encoding] = MessageEncoding.Gzip;
            }
        }
    }

    private static void WriteStatus(IHeaderDictionary into, GrpcException status)
    {
        into[GrpcHeaders.Status] = GrpcHeaders.StatusValue(status.Code);
        if (status.Message.Length > 0)
        {
            into[GrpcHeaders.Message] = StatusMessage.Encode(status.Message);
        }

        foreach (var (name, value) in status.Trailers)
        {
            var entry = GrpcHeaders.Checked(new(name, value));
            into.Append(entry.Key, entry.Value);
        }
    }
}
