using System.Threading.Channels;

namespace Sampan.Etcd.Runtime;

/// <summary>Wakes a loop. Several signals before it looks count as one. Any thread.</summary>
internal sealed class LoopSignal
{
    private readonly Channel<bool> _channel = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    /// <summary>Wakes the loop, now or when it waits next.</summary>
    public void Set() => _channel.Writer.TryWrite(true);

    /// <summary>Waits for a signal.</summary>
    public ValueTask<bool> WaitAsync(CancellationToken cancellation) => _channel.Reader.ReadAsync(cancellation);

    /// <summary>Whether there was a signal since the last call. For loops that the simulator runs in steps.</summary>
    public bool TryTake() => _channel.Reader.TryRead(out _);
}
