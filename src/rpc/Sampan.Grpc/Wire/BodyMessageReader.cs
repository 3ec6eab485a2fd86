using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Sampan.Grpc.Serving;

namespace Sampan.Grpc.Wire;

/// <summary>Reads the messages of a body.</summary>
internal abstract class BodyMessageReader
{
    private readonly PipeReader _body;
    private bool _hasRead;

    private protected BodyMessageReader(PipeReader body) => _body = body;

    /// <summary>Ends the current or the next read. Any thread.</summary>
    public void Stop()
    {
        try
        {
            _body.CancelPendingRead();
        }
        catch (IOException)
        {
            // The client has left, which ends all reads. Kestrel throws one of three exceptions then.
        }
        catch (OperationCanceledException)
        {
            // The same.
        }
        catch (ObjectDisposedException)
        {
            // The same.
        }
    }

    /// <summary>
    /// Reads the next message. Returns null at the end of the body, or when it was stopped. A cancellation does not
    /// stop a read; the caller must.
    /// </summary>
    /// <remarks>A large message that is incomplete has the limits of a unary request, in bytes and in time.</remarks>
    public async ValueTask<T?> ReadAsync<T>(MethodHandler method, GrpcCall call, CancellationToken cancellation)
        where T : class, IMessage
    {
        (ByteLease? Bytes, CancellationTokenSource? Time) limits = default;
        try
        {
            while (true)
            {
                cancellation.ThrowIfCancellationRequested();
                var result = await _body.ReadAsync(limits.Time?.Token ?? default).ConfigureAwait(false);
                var bytes = result.Buffer.Length;
                if (TryFinish<T>(result, method, cancellation, out var message))
                {
                    if (message is not null)
                    {
                        _hasRead = true;
                        await call.CheckCallerAsync().ConfigureAwait(false);
                    }

                    return message;
                }

                call.CountBody(ref limits.Bytes, bytes, isFirst: !_hasRead);
                limits.Time ??= limits.Bytes is null ? null : call.BeginReceiving();
            }
        }
        catch (OperationCanceledException) when (limits.Time?.IsCancellationRequested == true)
        {
            throw call.ReceiveTimedOut();
        }
        catch (IOException error) when (error is not BadHttpRequestException)
        {
            throw new OperationCanceledException(GrpcCall.DisconnectedText, error, cancellation);
        }
        finally
        {
            limits.Bytes?.Dispose();
            limits.Time?.Dispose();
        }
    }

    /// <summary>
    /// Removes the first message from the buffer. Returns false and does not change the buffer if the message is
    /// incomplete.
    /// </summary>
    private protected abstract bool TryTake(ref ReadOnlySequence<byte> buffer, out ReadOnlySequence<byte> message);

    /// <summary>Whether these bytes at the end of the body are not a part of a message.</summary>
    private protected abstract bool IsEnd(in ReadOnlySequence<byte> rest);

    // Returns false if the message needs more bytes.
    private bool TryFinish<T>(ReadResult result, MethodHandler method, CancellationToken cancellation, out T? decoded)
        where T : class, IMessage
    {
        decoded = null;
        var buffer = result.Buffer;
        if (result.IsCanceled)
        {
            _body.AdvanceTo(buffer.Start);
            cancellation.ThrowIfCancellationRequested();
            return true;
        }

        // After an error, the rest of the body is not read.
        var (consumed, examined) = (buffer.End, buffer.End);
        try
        {
            if (TryTake(ref buffer, out var message))
            {
                // Bytes after this message are not marked as examined, so that the next read returns them immediately.
                decoded = method.Parse<T>(message);
                (consumed, examined) = (buffer.Start, buffer.Start);
                return true;
            }

            if (result.IsCompleted)
            {
                return IsEnd(buffer) ? true : throw MessageFraming.Truncated();
            }

            consumed = buffer.Start;
            return false;
        }
        finally
        {
            _body.AdvanceTo(consumed, examined);
        }
    }
}
