using Sampan.Model;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Queries;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;
using Sampan.Queue.Operating;

namespace Sampan.Server.WebConsole;

/// <summary>Reaches the catalog and the regions of the queue from this member, for one request.</summary>
internal sealed class ConsoleQueueAccess(QueueStore queue, CancellationToken cancellation) : RegionAccess
{
    // A region without a leader must not hide the topics of the others.
    private static readonly TimeSpan _regionTime = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public override Task<ReadOnlyMemory<byte>> QueryAsync(ulong region, byte[] query) =>
        queue.QueryAsync(new GroupId(region), query, cancellation).AsTask();

    /// <inheritdoc/>
    public override Task<ReadOnlyMemory<byte>> ProposeAsync(ulong region, byte[] command) =>
        queue.ProposeAsync(new GroupId(region), command, cancellation).AsTask();

    /// <summary>Reads the catalog, without creating a queue that was never used.</summary>
    public async Task<CatalogView> ReadCatalogAsync() => queue.Catalog.Status is null
        ? CatalogView.Empty
        : await queue.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false);

    /// <summary>Returns a topic, or throws a <see cref="CommandException"/>.</summary>
    public async Task<Topic> ReadTopicAsync(string name) =>
        (await ReadCatalogAsync().ConfigureAwait(false)).FindTopic(name)
        ?? throw new CommandException($"There is no topic {name}");

    /// <summary>Reads the partitions of topics, by their IDs. They are null if a region does not answer.</summary>
    public async Task<Dictionary<long, PartitionStatus[]?>> FindStatusesAsync(IEnumerable<Topic> topics)
    {
        using var limit = new CancellationTokenSource(_regionTime, queue.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        var regions = new ConsoleQueueAccess(queue, either.Token);
        var reads = topics.DistinctBy(topic => topic.Id).ToDictionary(topic => topic.Id, regions.ReadStatusesAsync);
        await ((Task)Task.WhenAll(reads.Values)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var statuses = new Dictionary<long, PartitionStatus[]?>();
        foreach (var (topic, read) in reads)
        {
            statuses[topic] = read.IsCompletedSuccessfully ? await read.ConfigureAwait(false) : null;
        }

        return statuses;
    }
}
