using System.Threading.Channels;
using Sampan.Etcd.Machine.Messages;

namespace Sampan.Etcd.Keys;

/// <summary>
/// Reads frozen views on threads of the pool, with at most half of the processors. Such a read can visit millions of
/// keys, and the other requests need the pool too. Any thread.
/// </summary>
internal sealed class ViewReads
{
    // Contains one item for each running read. It replaces a semaphore, which would have to be disposed.
    private readonly Channel<bool> _running = Channel.CreateBounded<bool>(Math.Max(1, Environment.ProcessorCount / 2));

    /// <summary>Waits for a turn, and returns the result of a view.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(DeferredAnswer view, CancellationToken cancellation)
    {
        await _running.Writer.WriteAsync(true, cancellation).ConfigureAwait(false);
        try
        {
            // The thread that completed the query must be free for the next one.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            return view.Read();
        }
        finally
        {
            _running.Reader.TryRead(out _);
        }
    }
}
