using Sampan.Composition;
using Sampan.Model;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Machine;

namespace Sampan.Queue.Hosting;

/// <summary>
/// Deletes a topic in the catalog, and then in its regions. A leader that has missed the deletion would otherwise
/// acknowledge the messages of the next topic with this name, and store them in the deleted one. Any thread.
/// </summary>
internal sealed class TopicDeletion(QueueStore queue, StoreHost host)
{
    /// <summary>Returns the result of <paramref name="propose"/>, which sends the deletion to the catalog.</summary>
    public async Task<TResult> RunAsync<TResult>(
        DeleteTopic deletion, Func<ValueTask<TResult>> propose, CancellationToken cancellation)
    {
        await queue.Skips.RequireGapAsync(deletion, cancellation).ConfigureAwait(false);
        var topic = (await queue.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false)).FindTopic(deletion.Name);
        var result = await propose().ConfigureAwait(false);
        if (topic is not null && queue.Catalog.View.FindTopic(topic.Id) is null)
        {
            // A region that does not answer drops the topic when its leader sees the catalog.
            using var limit = new CancellationTokenSource(queue.Options.ElectionTimeout, queue.Time);
            Task drops = Task.WhenAll(
                from region in topic.Regions.Distinct().Select(id => new GroupId(id))
                let channel = new DetourChannel(region, host)
                select queue.ProposeAsync(region, QueueCommands.Drop(topic.Id), channel, limit.Token).AsTask());
            await drops.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return result;
    }
}
