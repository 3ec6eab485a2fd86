using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Hosting;

namespace Sampan.Queue.Kafka.Requests;

/// <summary>Makes the changes of topics that one request asks for, one after the other.</summary>
internal sealed class TopicChanges(QueueStore store, KafkaRights rights)
{
    // After a failure, the other changes are not tried: each would wait for the same timeout.
    private TopicOutcome? _failure;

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
            // A retry does not help while a member runs a release without the queue.
            _failure = new TopicOutcome(
                failure.Code == RaftErrorCode.UnknownCommand ? KafkaError.PolicyViolation : KafkaError.RequestTimedOut,
                failure.Message);
            return _failure.Value;
        }
    }
}
