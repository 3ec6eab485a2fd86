using System.Threading.Channels;

namespace Sampan.Connections;

/// <summary>Wakes a loop. Several signals before it waits count as one. Any thread.</summary>
internal sealed class Signal(TimeProvider time)
{
    private readonly Channel<bool> _channel = Channel.CreateBounded<bool>(1);

    /// <summary>Wakes the loop, now or when it waits next.</summary>
    public void Set() => _channel.Writer.TryWrite(true);

    /// <summary>Waits for a signal.</summary>
    public Task WaitAsync(CancellationToken cancellation) => WaitAsync(Timeout.InfiniteTimeSpan, cancellation);

    /// <summary>Waits for a signal, but no longer than the limit.</summary>
    public async Task WaitAsync(TimeSpan limit, CancellationToken cancellation)
    {
        using var waiting = new CancellationTokenSource();
        Task signaled = _channel.Reader.WaitToReadAsync(waiting.Token).AsTask();
        await signaled.WaitAsync(limit, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Otherwise, the channel would keep each wait that has timed out until the next signal.
        waiting.Cancel();
        cancellation.ThrowIfCancellationRequested();
        _channel.Reader.TryRead(out _);
    }
}
