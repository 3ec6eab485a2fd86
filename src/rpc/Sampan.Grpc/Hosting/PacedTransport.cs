using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;

namespace Sampan.Grpc.Hosting;

/// <summary>Reads an HTTP/2 connection only as fast as the server and the client finish its calls.</summary>
/// <remarks>
/// Kestrel would begin thousands of calls before the first one runs. They would fill the memory, and the writes that
/// the store has finished would wait behind them for a thread. Kestrel reads about 4 KiB at a time.
/// </remarks>
internal sealed class PacedTransport(IDuplexPipe transport, ConnectionLoad load, TimeProvider time)
    : PipeReader, IDuplexPipe
{
    private const int QueuedWorkMax = 64;

    // While the socket accepts bytes, the reading cannot stop, because the next frame may open the client's window.
    private static readonly TimeSpan _unreadPause = TimeSpan.FromMilliseconds(100);

    private readonly WatchedOutput _output = new(transport.Output, load);

    /// <inheritdoc/>
    public PipeReader Input => this;

    /// <inheritdoc/>
    public PipeWriter Output => _output;

    /// <summary>Serves a connection through this transport.</summary>
    public static async Task RunAsync(ConnectionContext connection, ConnectionDelegate http2, TimeProvider time)
    {
        var (transport, load) = (connection.Transport, new ConnectionLoad(time));
        connection.Features.Set(load);
        connection.Transport = new PacedTransport(transport, load, time);
        await http2(connection).ConfigureAwait(false);
        connection.Transport = transport;
    }

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed) => transport.Input.AdvanceTo(consumed);

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
        transport.Input.AdvanceTo(consumed, examined);

    /// <inheritdoc/>
    public override void CancelPendingRead() => transport.Input.CancelPendingRead();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => transport.Input.Complete(exception);

    /// <inheritdoc/>
    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        var caughtUp = load.CaughtUp;
        return caughtUp.IsCompleted && ThreadPool.PendingWorkItemCount < QueuedWorkMax
            ? transport.Input.ReadAsync(cancellationToken)
            : ReadLaterAsync(caughtUp, cancellationToken);
    }

    /// <inheritdoc/>
    public override bool TryRead(out ReadResult result) => transport.Input.TryRead(out result);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ReadResult> ReadLaterAsync(Task caughtUp, CancellationToken cancellation)
    {
        if (!caughtUp.IsCompleted)
        {
            // A connection that ends also ends its flush.
            await _output.Flushed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await caughtUp.WaitAsync(_unreadPause, time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // This continues behind all queued work.
        await Task.Yield();
        return await transport.Input.ReadAsync(cancellation).ConfigureAwait(false);
    }
}
