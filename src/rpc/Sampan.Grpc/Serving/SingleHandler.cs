using System.Buffers;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Http;

namespace Sampan.Grpc.Serving;

/// <summary>
/// Handles a method with one request message and one response message. This is the hot path: it creates no task except
/// that of the request, and copies only the body.
/// </summary>
internal abstract class SingleHandler<TRequest, TResponse> : MethodHandler
{
    private static readonly Action<object?> _cancel = state => (state as CancellationTokenSource)?.Cancel();

    private readonly Func<TRequest, GrpcCall, ValueTask<TResponse>> _handler;

    protected SingleHandler(MethodDescriptor method, Func<TRequest, GrpcCall, ValueTask<TResponse>> handler)
        : base(method) => _handler = handler;

    /// <inheritdoc/>
    public sealed override async Task InvokeAsync(GrpcCall call)
    {
        try
        {
            await call.CheckCallerAsync().ConfigureAwait(false);

            // A small body has usually arrived completely with its headers. Then nothing is awaited here.
            var (isAccepted, request) = TryRead(call, out var result) && result.IsCompleted
                ? Take(call, result.Buffer)
                : await ReadAsync(call, result.Buffer).ConfigureAwait(false);
            if (!isAccepted)
            {
                return;
            }

            // No variable keeps the response while its encoded bytes wait for the client.
            await SendAsync(call, await _handler(request, call).ConfigureAwait(false)).ConfigureAwait(false);
            await call.DrainAsync().ConfigureAwait(false);
            call.Complete();
        }
        catch (Exception error)
        {
            call.Fail(error);
        }
        finally
        {
            call.Release();
        }
    }

    protected abstract TRequest Decode(in ReadOnlySequence<byte> message);

    /// <summary>Writes a small response to the buffer of the connection, and sends a large one in parts.</summary>
    protected abstract ValueTask SendAsync(GrpcCall call, TResponse response);

    // The client can have reset the call before it reaches its handler.
    private static bool TryRead(GrpcCall call, out System.IO.Pipelines.ReadResult result)
    {
        try
        {
            return call.Body.TryRead(out result);
        }
        catch (IOException error) when (error is not BadHttpRequestException)
        {
            throw new OperationCanceledException(GrpcCall.DisconnectedText, error);
        }
    }

    // Decodes a complete body, or answers the call with the refusal of an overload.
    private (bool IsAccepted, TRequest Request) Take(GrpcCall call, ReadOnlySequence<byte> buffer)
    {
        try
        {
            if (Writes is var (refuses, refusal) && refuses(call.Connection))
            {
                call.Fail(refusal);
                return default;
            }

            call.CountBody(buffer.Length);
            return (true, Decode(call.TakeOnly(buffer)));
        }
        finally
        {
            call.Body.AdvanceTo(buffer.End);
        }
    }

    // Reads a body that arrives in parts. It is checked while it grows, so that a body that is too large is refused
    // before it is received completely.
    private async ValueTask<(bool IsAccepted, TRequest Request)> ReadAsync(GrpcCall call, ReadOnlySequence<byte> seen)
    {
        var body = call.Body;
        if (!seen.IsEmpty)
        {
            Check(call, seen);
        }

        using var limit = call.BeginReceiving();
        using var ended = call.Cancellation.UnsafeRegister(_cancel, limit);
        try
        {
            while (true)
            {
                var result = await body.ReadAsync(limit.Token).ConfigureAwait(false);
                if (result.IsCompleted)
                {
                    var taken = Take(call, result.Buffer);
                    if (taken.IsAccepted)
                    {
                        await call.CheckCallerAsync().ConfigureAwait(false);
                    }

                    return taken;
                }

                Check(call, result.Buffer);
            }
        }
        catch (OperationCanceledException) when (!call.Cancellation.IsCancellationRequested)
        {
            throw call.ReceiveTimedOut();
        }
        catch (IOException error) when (error is not BadHttpRequestException)
        {
            throw new OperationCanceledException(GrpcCall.DisconnectedText, error);
        }
    }

    private static void Check(GrpcCall call, ReadOnlySequence<byte> buffer)
    {
        try
        {
            call.CountBody(buffer.Length);
            call.CheckPart(buffer);
        }
        finally
        {
            call.Body.AdvanceTo(buffer.Start, buffer.End);
        }
    }
}
