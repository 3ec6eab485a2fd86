using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Sampan.Grpc.Hosting;

/// <summary>Lets the client close its HTTP/2 connection first when the server stops.</summary>
/// <remarks>
/// Kestrel closes the socket right after its last GOAWAY, which says which requests it has not processed. A request
/// that crosses this frame would cause a TCP reset. The client's next write would then fail before it has read the
/// GOAWAY, and the outcomes of its requests would be unknown.
/// </remarks>
internal static class LingeringClose
{
    /// <summary>How long a stopping server waits for a client that does not close its connection.</summary>
    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(1);

    /// <summary>Serves a connection. If the server stops, it then discards input until the client has closed.</summary>
    public static async Task RunAsync(ConnectionContext connection, ConnectionDelegate http2, TimeProvider time)
    {
        var transport = connection.Transport;
        connection.Transport = new KeptInput(transport);
        await http2(connection).ConfigureAwait(false);
        connection.Transport = transport;
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested;
        if (stopping is { IsCancellationRequested: true })
        {
            await DrainAsync(transport.Input, time).ConfigureAwait(false);
        }
    }

    private static async Task DrainAsync(PipeReader input, TimeProvider time)
    {
        using var timeLimit = new CancellationTokenSource(TimeLimit, time);
        try
        {
            ReadResult read;
            do
            {
                read = await input.ReadAsync(timeLimit.Token).ConfigureAwait(false);
                input.AdvanceTo(read.Buffer.End);
            }
            while (!read.IsCompleted);
        }
        catch (OperationCanceledException)
        {
            // The time is over, or the connection was aborted.
        }
        catch (IOException)
        {
            // The client has reset the connection.
        }
    }

    // Kestrel completes the input, after which it could no longer be read. Disposing the connection completes it too.
    private sealed class KeptInput(IDuplexPipe transport) : PipeReader, IDuplexPipe
    {
        // The end of a read that has not been advanced. Kestrel leaves its last one, which would block the next.
        private SequencePosition? _unfinished;

        public PipeReader Input => this;

        public PipeWriter Output => transport.Output;

        public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
        {
            _unfinished = null;
            transport.Input.AdvanceTo(consumed, examined);
        }

        public override void CancelPendingRead() => transport.Input.CancelPendingRead();

        public override void Complete(Exception? exception = null)
        {
            if (_unfinished is { } end)
            {
                AdvanceTo(end);
            }
        }

        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            var read = await transport.Input.ReadAsync(cancellationToken).ConfigureAwait(false);
            _unfinished = read.Buffer.End;
            return read;
        }

        public override bool TryRead(out ReadResult result)
        {
            var hasRead = transport.Input.TryRead(out result);
            _unfinished = hasRead ? result.Buffer.End : null;
            return hasRead;
        }
    }
}
