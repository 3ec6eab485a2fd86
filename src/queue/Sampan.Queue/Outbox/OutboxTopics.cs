using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Queue.Catalog;
using Sampan.Queue.Delays;
using Sampan.Queue.Hosting;
using Sampan.Queue.Kafka;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Machine.Records;
using Sampan.Regions.Outbox;
using Sampan.Regions.Protocol;

namespace Sampan.Queue.Outbox;

/// <summary>Checks the messages of writes before they commit, as Produce checks a batch. Any thread.</summary>
internal sealed class OutboxTopics(QueueStore queue) : IOutboxTopics
{
    private const int CreationsMax = 100;

    // The topics that their first use is creating.
    private readonly ConcurrentDictionary<string, Task> _creations = new(StringComparer.Ordinal);

    /// <summary>Refuses messages while too many wait.</summary>
    public BackPressure Pressure { get; } = new(queue.Time);

    /// <summary>Returns a message as the queue stores it.</summary>
    public static BatchMessage Convert(OutboxMessage message, long position, long timeTicks)
    {
        var timestamp = (timeTicks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMillisecond;
        return new BatchMessage(position, timestamp, message.Key, message.Value, HeaderCount: 0, HeaderBytes: default)
            .With(message.Headers);
    }

    /// <summary>Returns a topic of a command to which a user may not send; null if there is none.</summary>
    public static string? FindDenied(ReadOnlyMemory<byte> command, KafkaRights rights) =>
        (SentMessages.Of(command) ?? []).SelectMany(message => (string?[])[message.Topic, FindDelayedTopic(message)])
        .OfType<string>().Distinct(StringComparer.Ordinal).Where(topic => !rights.MaySend(topic))
        .Select(Quote).FirstOrDefault();

    /// <summary>Begins to create the missing topics of a command, as far as a producer's first use would.</summary>
    public void BeginFirstUse(ReadOnlyMemory<byte> command, KafkaRights rights)
    {
        foreach (var name in (SentMessages.Of(command) ?? []).Select(message => message.Topic))
        {
            if (queue.Catalog.View.FindTopic(name) is null && queue.Options.DefaultPartitions > 0
                && Topic.FindNameProblem(name) is null && rights.MaySend(name) && rights.MayChange(name)
                && _creations.Count < CreationsMax)
            {
                _ = ForgetAsync(name, _creations.GetOrAdd(name, CreateAsync));
            }
        }
    }

    /// <inheritdoc/>
    public async ValueTask AdmitAsync(List<OutboxMessage> messages, CancellationToken cancellation)
    {
        if (FindProblem(messages, queue.Catalog.View) is not null)
        {
            await RequireTopicsAsync(messages, cancellation).ConfigureAwait(false);
        }

        await Pressure.AdmitAsync(messages, cancellation).ConfigureAwait(false);
    }

    private async Task RequireTopicsAsync(List<OutboxMessage> messages, CancellationToken cancellation)
    {
        CatalogView view;
        try
        {
            var creations = messages.Select(message => _creations.GetValueOrDefault(message.Topic)).OfType<Task>();
            await Task.WhenAll(creations).WaitAsync(cancellation).ConfigureAwait(false);

            // This member may not know yet of a new topic or a higher limit.
            view = await ReadViewAsync(cancellation).ConfigureAwait(false);
        }
        catch (RaftException failure) when (failure.Outcome == RequestOutcome.Unknown)
        {
            // The caller's own command was not sent.
            throw new RaftException(failure.Code, RequestOutcome.NotApplied, failure.Message, failure);
        }

        if (FindProblem(messages, view) is { } problem)
        {
            throw new RaftException(RaftErrorCode.InvalidRequest, RequestOutcome.NotApplied, problem)
            {
                IsFinal = true,
            };
        }
    }

    private static string Quote(string topic) => KeyText.Of(Encoding.UTF8.GetBytes(topic));

    private static string? FindDelayedTopic(OutboxMessage message) => DelayedTopic.Is(message.Topic)
        ? message.Headers.FindLast(static header => header.Key is DelayedTopic.TopicHeader).Value ?? string.Empty
        : null;

    private string? FindProblem(List<OutboxMessage> messages, CatalogView view) =>
        messages.Select(message => FindProblem(message, view)).FirstOrDefault(static problem => problem is not null);

    private string? FindProblem(OutboxMessage message, CatalogView view)
    {
        if (view.FindTopic(message.Topic) is not { } topic)
        {
            return Topic.FindNameProblem(message.Topic)
                ?? FirstUse.FindObjection(
                    message.Topic, wasRefused: false, view.WasDeleted(message.Topic), isHandler: false)
                ?? $"the topic {message.Topic} does not exist, and the cluster does not create it for this user: "
                + "create it with `sampan topics create`";
        }

        var stored = Convert(message, position: 0, queue.Time.GetUtcNow().UtcTicks);
        if (RecordBatch.HeaderBytes + stored.SizeBytes is var bytes && bytes > topic.BatchBytesMax)
        {
            return string.Create(
                CultureInfo.InvariantCulture,
                $"a message for {topic.Name} has {bytes} bytes, and its max.message.bytes is {topic.BatchBytesMax}");
        }

        if (FindDelayedTopic(message) is not { } name)
        {
            return null;
        }

        return view.FindTopic(name) is { } target
            ? DelayAdmission.FindProblem(stored, target)
            : $"the topic \"{Quote(name)}\" of a delayed message does not exist: create it first";
    }

    // The caller retries the failure, because other members announce their addresses only when the catalog exists.
    private async Task<CatalogView> ReadViewAsync(CancellationToken cancellation)
    {
        await queue.EnsureAsync(cancellation).ConfigureAwait(false);
        var view = await queue.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false);
        return view.Members.Count > 0 ? view : throw new RaftException(
            RaftErrorCode.NoLeader,
            RequestOutcome.NotApplied,
            "the write sends a message, but no member runs the message queue: set listen-kafka-address");
    }

    private async Task CreateAsync(string name)
    {
        var view = await ReadViewAsync(CancellationToken.None).ConfigureAwait(false);
        var refused = await queue.Catalog.ReadRefusedTopicsAsync(CancellationToken.None).ConfigureAwait(false);
        var objection = FirstUse.FindObjection(
            name, refused.Contains(name, StringComparer.Ordinal), view.WasDeleted(name), isHandler: false);
        if (view.FindTopic(name) is null && objection is null)
        {
            var settings = DeadLetters.InheritSettings(name, view);
            await queue.CreateTopicAsync(name, queue.Options.DefaultPartitions, settings, isDryRun: false, default)
                .ConfigureAwait(false);
        }
    }

    // The writes that wait for a creation report its failure.
    private async Task ForgetAsync(string name, Task creation)
    {
        await creation.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _creations.TryRemove(KeyValuePair.Create(name, creation));
    }
}
