using Sampan.Model;
using Sampan.Queue.Hosting;
using Sampan.Queue.Operating;

namespace Sampan.Server.Page;

/// <summary>Reaches the queue regions from this member, for one request of the console.</summary>
internal sealed class QueueRegions(QueueStore queue, CancellationToken cancellation) : RegionAccess
{
    /// <inheritdoc/>
    public override Task<ReadOnlyMemory<byte>> QueryAsync(ulong region, byte[] query) =>
        queue.QueryAsync(new GroupId(region), query, cancellation).AsTask();

    /// <inheritdoc/>
    public override Task<ReadOnlyMemory<byte>> ProposeAsync(ulong region, byte[] command) =>
        queue.ProposeAsync(new GroupId(region), command, cancellation).AsTask();
}
