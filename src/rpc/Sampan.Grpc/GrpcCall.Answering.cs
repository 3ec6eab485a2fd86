using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Sampan.Grpc.Responses;
using Sampan.Grpc.Wire;

namespace Sampan.Grpc;

/// <content>Receives the request, and sends the response or the error of a handler.</content>
internal abstract partial class GrpcCall
{
    // Larger responses are sent in parts of this size.
    internal const int PieceBytes = 64 * 1024;

    private const int SmallBodyBytes = 16 * 1024;

    internal PipeReader Body => Http.Request.BodyReader;

    /// <summary>
    /// Returns the message of a unary method from its complete body. The bytes can be those of the body, so the caller
    /// decodes them before it releases the body.
    /// </summary>
    internal abstract ReadOnlySequence<byte> TakeOnly(in ReadOnlySequence<byte> body);

    /// <summary>
    /// Checks the received part of a unary method's body, so that a body that is too large is refused early.
    /// </summary>
    internal abstract void CheckPart(in ReadOnlySequence<byte> part);

    /// <summary>Creates the reader of a streaming method's messages.</summary>
    internal abstract BodyMessageReader OpenReader();

    /// <summary>Writes a message to the buffer of the connection.</summary>
    internal abstract void WriteMessage(IMessage message);

    /// <summary>Writes an encoded message to the buffer of the connection.</summary>
    internal abstract void WriteMessage(ReadOnlyMemory<byte> message);

    /// <summary>
    /// Writes an encoded message that consists of these parts. Sends a message above 64 KiB in pieces.
    /// </summary>
    internal abstract ValueTask WriteMessageAsync(ReadOnlyMemory<byte> start, ReadOnlyMemory<byte[]> rest);

    /// <summary>
    /// Sends a large encoded message in parts. Each one waits for the client's flow-control window. Otherwise, the
    /// server would need memory for a second copy of the whole message.
    /// </summary>
    internal abstract ValueTask SendAsync(ReadOnlyMemory<byte> message);

    /// <summary>Returns the memory that <see cref="WriteMessageAsync"/> needs for messages of this size.</summary>
    internal abstract long CopiedBytesOf(long sizeBytes);

    /// <summary>Sends what was written.</summary>
    internal abstract ValueTask FlushAsync();

    internal async ValueTask CheckCallerAsync()
    {
        Caller = null;
        try
        {
            Caller = await _handler.Callers(this).ConfigureAwait(false);
        }
        catch (GrpcException) when (Http.Request.ContentLength <= 2L * Options.ReceiveBytesMax)
        {
            await DiscardBodyAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    /// <summary>Returns a function that calls other methods of this server as the client of this call.</summary>
    internal InnerCalls OpenInnerCalls() => Serving.InnerCall.For(this, Http, _dispatcher);

    internal CancellationTokenSource BeginReceiving() => new(Options.ReceiveTimeout, _dispatcher.Time);

    internal GrpcException ReceiveTimedOut() => new(
        GrpcStatusCode.DeadlineExceeded,
        $"sampan: the request was not received within {Options.ReceiveTimeout}");

    // Counts the current size of the request's body towards the limits.
    internal void CountBody(long bytes) => CountBody(ref _body, bytes, isFirst: true);

    // The same for the incomplete message of a stream. The caller disposes the lease.
    internal void CountBody(ref ByteLease? body, long bytes, bool isFirst)
    {
        if (bytes < SmallBodyBytes)
        {
            return;
        }

        var hasCapacity = true;
        if (body is null)
        {
            body = _dispatcher.Bodies.TryTake(Connection, bytes);
            hasCapacity = body is not null;
        }
        else if (bytes > body.Bytes)
        {
            hasCapacity = body.TryGrow(bytes - body.Bytes);
        }

        if (!hasCapacity)
        {
            throw new GrpcException(
                GrpcStatusCode.ResourceExhausted,
                "sampan: too many bytes of requests are under way; send fewer at a time")
            {
                // The earlier messages of a stream may have had an effect.
                Trailers = isFirst ? Options.RefusalTrailers : [],
            };
        }
    }

    /// <summary>
    /// Waits until the client has accepted what was written, unless that is small. After the end of a call, the web
    /// server would keep these bytes, and never report when they are sent.
    /// </summary>
    internal ValueTask DrainAsync()
    {
        if (_unflushedBytes <= ResponseLease.SmallBytes)
        {
            return ValueTask.CompletedTask;
        }

        _response?.Dispose();
        return FlushBodyAsync();
    }

    // Does not flush. So Kestrel sends headers, messages and trailers together when the request ends.
    internal void Complete()
    {
        End();
        Counts.End(GrpcStatusCode.Ok, Elapsed);
    }

    internal void Fail(Exception error)
    {
        if (Http.RequestAborted.IsCancellationRequested)
        {
            Counts.End(GrpcStatusCode.Cancelled, Elapsed);
            return;
        }

        var status = StatusOf(error);
        Counts.End(status.Code, Elapsed);
        End(status);
    }

    internal void Release()
    {
        _dispatcher.OpenCalls.End(Http, hasData: _unflushedBytes > 0);
        _body?.Dispose();
        _response?.Dispose();
        _abort.Dispose();
        _stop.Dispose();
        _ending?.Dispose();
    }

    /// <summary>Notes bytes that were written to the buffer of the connection.</summary>
    private protected void NoteBuffered(long bytes) => _unflushedBytes += bytes;

    /// <summary>Ends the response after its last message.</summary>
    private protected abstract void End();

    /// <summary>Ends the response with an error.</summary>
    private protected abstract void End(GrpcException status);

    /// <summary>
    /// Writes the parts of a large message, which <paramref name="writeNext"/> returns as long as there are more, and
    /// resets the call if the client does not read them in time.
    /// </summary>
    private protected async ValueTask SendPartsAsync(int sizeBytes, Func<PipeWriter, bool> writeNext)
    {
        using var limit = new CancellationTokenSource(Options.SendTimeOf(sizeBytes), _dispatcher.Time);
        using var gone = Cancellation.UnsafeRegister(_cancel, limit);
        var writer = Writer;
        Response.Send(sizeBytes + PieceBytes);
        try
        {
            while (writeNext(writer))
            {
                var result = await writer.FlushAsync(limit.Token).ConfigureAwait(false);
                if (result.IsCompleted)
                {
                    throw new OperationCanceledException(DisconnectedText);
                }

                Response.NoteAccepted(PieceBytes);
            }
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested)
        {
            // The client does not read. It has received only a part of the message, so no status can follow.
            Http.Abort();
            throw;
        }
    }

    /// <summary>Sends what was written, and then this.</summary>
    private protected async ValueTask FlushBodyAsync(ReadOnlyMemory<byte> more = default)
    {
        var token = Cancellation;
        var flush = more.IsEmpty ? Writer.FlushAsync(token) : Writer.WriteAsync(more, token);
        using var unread = flush.IsCompleted ? null : OpenLease();
        unread?.Send(_unflushedBytes + more.Length);
        _unflushedBytes = 0;
        var result = await flush.ConfigureAwait(false);
        if (result.IsCompleted)
        {
            token.ThrowIfCancellationRequested();
            throw new OperationCanceledException(DisconnectedText);
        }
    }

    // An early answer resets the stream, and curl then drops the status. Unlike gRPC clients, it states its length.
    private async Task DiscardBodyAsync()
    {
        using var limit = BeginReceiving();
        ReadResult result;
        do
        {
            result = await Body.ReadAsync(limit.Token).ConfigureAwait(false);
            Body.AdvanceTo(result.Buffer.End);
        }
        while (!result.IsCompleted && !result.IsCanceled);
    }

    private GrpcException StatusOf(Exception error)
    {
        switch (error)
        {
            case GrpcException status:
                return status;
            case OperationCanceledException when IsStopping:
                return new(GrpcStatusCode.Unavailable, "The server is stopping.");
            case OperationCanceledException when HasDeadlinePassed:
                return new(GrpcStatusCode.DeadlineExceeded, "The deadline passed before the call was completed.");
            case OperationCanceledException
                when ClientLeft.IsCancellationRequested || error.Message is DisconnectedText:
                return new(GrpcStatusCode.Cancelled, DisconnectedText);
            case OperationCanceledException:
                Log.HandlerCancelled(_dispatcher.Logger, error, Method);
                return new(GrpcStatusCode.Cancelled, "The call was canceled.");
            case BadHttpRequestException:
                return new(GrpcStatusCode.Internal, "The request could not be read.");
            default:
                Log.HandlerFailed(_dispatcher.Logger, error, Method);
                return new(GrpcStatusCode.Internal, "The server failed while it handled the call; see its log.");
        }
    }

    private CancellationTokenSource WatchForEnd()
    {
        var ending = Deadline is null
            ? new CancellationTokenSource()
            : new CancellationTokenSource(TimerWait(), _dispatcher.Time);
        _abort = ClientLeft.UnsafeRegister(_cancel, ending);
        if (_handler.IsStreaming)
        {
            _stop = _dispatcher.Stopping.UnsafeRegister(_cancel, ending);
        }

        return ending;
    }

    private TimeSpan TimerWait()
    {
        var remaining = Remaining;
        return remaining <= TimeSpan.Zero ? TimeSpan.Zero : remaining < _longestWait ? remaining : _longestWait;
    }
}
