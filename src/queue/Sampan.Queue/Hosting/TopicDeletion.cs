using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Machine;

namespace Sampan.Queue.Hosting;

/// <summary>
/// Deletes a topic in its regions, and then in the catalog, which so learns its final end offsets. A leader that has
/// missed the deletion also cannot store the messages of the next topic with this name in the deleted one. Any thread.
/// </summary>
internal sealed class TopicDeletion(QueueStore queue, StoreHost host)
{
    private readonly RequestRetries _retries = new(3 * queue.Options.ElectionTimeout, queue.Time);

    // The result of the previous run of the job.
    private Topic[] _unfinished = [];

    /// <summary>Declares the job that finishes a deletion whose member has stopped in the middle.</summary>
    public StoreJob Declare() => StoreJob.Every(3 * queue.Options.RequestTimeout, "finish deletions", FinishAsync);

    /// <summary>Returns the result of <paramref name="propose"/>, which sends the deletion to the catalog.</summary>
    public async Task<TResult> RunAsync<TResult>(
        DeleteTopic deletion, Func<ValueTask<TResult>> propose, CancellationToken cancellation)
    {
        var topic = (await queue.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false)).FindTopic(deletion.Name);
        if (topic is not null && (deletion.Id == 0 || deletion.Id == topic.Id))
        {
            await EndAsync(topic).ConfigureAwait(false);
        }

        return await propose().ConfigureAwait(false);
    }

    // A caller that gives up must not lose the ends, which the regions return only once.
    private async Task EndAsync(Topic topic)
    {
        var ends = await DropAsync(topic).ConfigureAwait(false);
        var terms = queue.Catalog.View.Topics.SelectMany(one => one.Regions).Union(topic.Regions)
            .ToDictionary(region => region, region => queue.FindReplicas(new GroupId(region)).Term);
        await queue.Catalog.ProposeAsync(new EndTopic(topic.Name, topic.Id, ends, terms), null, CancellationToken.None)
            .ConfigureAwait(false);
    }

    private async Task<long[]> DropAsync(Topic topic)
    {
        var ends = new long[topic.Partitions];
        await Task.WhenAll(topic.Regions.Distinct().Select(async region =>
        {
            var dropped = await TryDropAsync(new GroupId(region), topic.Id).ConfigureAwait(false);
            foreach (var id in OffsetSkip.PartitionsOf(topic, new GroupId(region)))
            {
                ends[id.Number] = dropped?.GetValueOrDefault(id) ?? Topic.UnknownOffset;
            }
        })).ConfigureAwait(false);
        return ends;
    }

    private async Task<SortedDictionary<PartitionId, long>?> TryDropAsync(GroupId region, long topic)
    {
        try
        {
            var result = await _retries.SendAsync(
                new DetourChannel(region, host),
                RepeatedRequest.Recognized,
                (channel, limit) => queue.ProposeAsync(region, QueueCommands.Drop(topic), channel, limit),
                CancellationToken.None).ConfigureAwait(false);
            return QueueCommands.EndsOf(result.Span);
        }
        catch (RaftException)
        {
            // The region drops the topic when its leader sees the catalog.
            return null;
        }
    }

    // A deletion that still runs ends before the next run of this job.
    private async Task FinishAsync(CancellationToken stopping)
    {
        var before = _unfinished;
        _unfinished = [.. queue.Catalog.View.Topics.Where(IsPartlyDropped)];
        foreach (var topic in _unfinished.IntersectBy(before.Select(one => one.Id), one => one.Id))
        {
            var deletion = new DeleteTopic(topic.Name, topic.Id);
            await RunAsync(deletion, () => queue.Catalog.ProposeAsync(deletion, term: null, stopping), stopping)
                .ConfigureAwait(false);
        }
    }

    private bool IsPartlyDropped(Topic topic) =>
        topic.Regions.Any(region => queue.Machines.Find(new GroupId(region))?.State.HasDropped(topic.Id) == true);
}
