using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Hosting;

namespace Sampan.Queue.Kafka.Requests;

/// <summary>Makes the changes of topics that one request asks for, one after the other.</summary>
internal sealed class TopicChanges(QueueStore store, KafkaRights rights)
{
    // After a failure, the other changes are not tried: each would wait for the same timeout.
    private TopicOutcome? _failure;
    private bool _cannotRemember;

    /// <summary>
    /// Keeps a topic whose creation has failed from being created by its first use. MirrorMaker ignores the error, and
    /// its messages would get the default retention and other partitions.
    /// </summary>
    public async Task RememberRefusalAsync(CreateTopic command, KafkaError error, CancellationToken cancellation)
    {
        if (error is KafkaError.None or KafkaError.TopicAlreadyExists or KafkaError.InvalidTopic
            || (error == KafkaError.RequestTimedOut && command.Settings.Length == 0)
            || command.IsDryRun || _cannotRemember || store.Catalog.Status is null || !rights.MayChange(command.Name))
        {
            return;
        }

        try
        {
            await store.Catalog.ProposeAsync(CreateTopic.Refusal(command.Name), term: null, cancellation)
                .ConfigureAwait(false);
        }
        catch (RaftException)
        {
            _cannotRemember = true;
        }
    }

    /// <summary>Makes a change, if the caller has the right for it.</summary>
    public async Task<TopicOutcome> MakeAsync(
        string name, Func<Task<TopicResult>> change, CancellationToken cancellation)
    {
        if (!rights.MayChange(name))
        {
            return new(KafkaError.TopicAuthorizationFailed, $"the user needs the right to write /sampan/topics/{name}");
        }

        if (_failure is { } earlier)
        {
            return earlier;
        }

        try
        {
            await store.EnsureAsync(cancellation).ConfigureAwait(false);
            var result = await change().ConfigureAwait(false);
            var topic = result.Status == TopicStatus.Done ? result.Topic : null;
            return new(TopicRequests.ErrorOf(result.Status), result.Reason, topic);
        }
        catch (RaftException failure)
        {
            _failure = new TopicOutcome(KafkaError.RequestTimedOut, failure.Message);
            return _failure.Value;
        }
    }
}
