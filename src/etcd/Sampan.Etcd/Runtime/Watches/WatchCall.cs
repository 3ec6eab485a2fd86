using Sampan.Etcd.Machine.Watches;

namespace Sampan.Etcd.Runtime.Watches;

/// <summary>
/// A watch stream of one client: wakes the task that sends, and the one that receives if too many responses wait.
/// </summary>
internal sealed class WatchCall
{
    /// <summary>Creates a call for this stream.</summary>
    public WatchCall(WatchStream stream) => Stream = stream;

    /// <summary>The stream. <see cref="EtcdWatches"/> guards it.</summary>
    public WatchStream Stream { get; }

    /// <summary>There are new responses.</summary>
    public LoopSignal Responses { get; } = new();

    /// <summary>Responses were taken.</summary>
    public LoopSignal Capacity { get; } = new();
}
