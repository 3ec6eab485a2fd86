using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Kafka;

namespace Sampan.Queue.Consumers;

/// <summary>The requests that store, read and delete the offsets of consumer groups.</summary>
internal sealed class OffsetHandlers(CoordinatorHost host)
{
    /// <summary>Answers OffsetCommit, after a majority has the offsets on disk.</summary>
    public async Task OffsetCommitAsync(KafkaCall call, CancellationToken cancellation)
    {
        var request = call.Request;
        var member = call.ReadMember(instanceFrom: 7);
        if (call.Version <= 4)
        {
            // The retention time of these offsets. As in Kafka's later versions, they last as long as their group.
            _ = request.ReadInt64();
        }

        var topics = request.ReadStructs(
            () => new TopicOffsets(request.ReadString(), [.. request.ReadStructs(() => ReadOffset(call))]));
        var permitted = topics.Select(topic => call.Rights.MayReceive(topic.Topic)).ToArray();
        var (error, outcomes) = await CommitAsync(call, member, [.. topics.Where((_, i) => permitted[i])], cancellation)
            .ConfigureAwait(false);
        call.WriteThrottleTime(from: 3);
        WriteOutcomes(
            call.Response,
            topics.ConvertAll(
                topic => new TopicPartitions(topic.Topic, [.. topic.Offsets.Select(offset => offset.Partition)])),
            permitted,
            error,
            outcomes);
    }

    /// <summary>
    /// Answers OffsetFetch. Any member can, because the read is linearizable. An older offset would make the consumer
    /// repeat messages.
    /// </summary>
    public async Task OffsetFetchAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, response) = (call.Request, call.Response);
        var groups = call.Version >= 8 ? request.ReadStructs(ReadGroup) : [ReadGroup()];
        if (call.Version >= 7)
        {
            // Whether to wait for the offsets of transactions, which do not exist here.
            _ = request.ReadBool();
        }

        call.WriteThrottleTime(from: 3);
        if (call.Version < 8)
        {
            await WriteOffsetsAsync(call, groups[0].Name, groups[0].Topics, cancellation).ConfigureAwait(false);
            return;
        }

        // Otherwise a small request that names a large group many times would need a huge response.
        groups = [.. groups.DistinctBy(group => group.Name, StringComparer.Ordinal)];
        response.WriteLength(groups.Count);
        foreach (var (name, topics) in groups)
        {
            response.WriteString(name);
            await WriteOffsetsAsync(call, name, topics, cancellation).ConfigureAwait(false);
            response.WriteTags();
        }

        (string Name, List<TopicPartitions>? Topics) ReadGroup()
        {
            // The member and its epoch do not matter for a read, which any other caller may also send.
            var group = request.ReadString();
            _ = call.Version >= 9 ? (request.ReadNullableString(), request.ReadInt32()) : default;
            return (group, request.ReadNullableStructs(
                () => new TopicPartitions(request.ReadString(), [.. request.ReadValues(request.ReadInt32)])));
        }
    }

    /// <summary>Answers OffsetDelete.</summary>
    public async Task OffsetDeleteAsync(KafkaCall call, CancellationToken cancellation)
    {
        var request = call.Request;
        var group = request.ReadString();
        var topics = request.ReadStructs(
            () => new TopicPartitions(request.ReadString(), [.. request.ReadStructs(request.ReadInt32)]));
        var permitted = topics.Select(topic => call.Rights.MayReceive(topic.Topic)).ToArray();
        var command = new DeleteOffsets(group, [.. topics.Where((_, i) => permitted[i])]);
        var term = await host.FindAsync(cancellation).ConfigureAwait(false);
        var (error, outcomes) = (call.CheckUse(group, term), Array.Empty<ConsumerError>());
        try
        {
            if (error == ConsumerError.None && term is not null)
            {
                call.Audit("delete-offsets", command);
                (error, outcomes) = await term.ProposeAsync(command, cancellation).ConfigureAwait(false);
            }
        }
        catch (RaftException exception)
        {
            error = ErrorOf(exception);
        }

        call.Response.WriteError(error);
        call.Response.WriteThrottleTime();
        WriteOutcomes(call.Response, error == ConsumerError.None ? topics : [], permitted, error, outcomes);
    }

    private static CommittedOffset ReadOffset(KafkaCall call)
    {
        var (partition, offset) = (call.Request.ReadInt32(), call.Request.ReadInt64());
        var epoch = call.Version >= 6 ? call.Request.ReadInt32() : -1;
        return new CommittedOffset(partition, offset, call.Request.ReadNullableString() ?? string.Empty, epoch);
    }

    private static bool IsTenure(string topic) => topic.StartsWith(Tenure.TopicPrefix, StringComparison.Ordinal);

    private static ConsumerError ErrorOf(RaftException exception) => exception.Code == RaftErrorCode.TooLarge
        ? ConsumerError.InvalidCommitOffsetSize
        : ConsumerError.CoordinatorNotAvailable;

    // Unless there is an error for the whole request, each partition of a permitted topic has an outcome.
    private static void WriteOutcomes(
        KafkaWriter response,
        List<TopicPartitions> topics,
        bool[] permitted,
        ConsumerError error,
        ConsumerError[] outcomes)
    {
        var (nextTopic, nextOutcome) = (0, 0);
        response.WriteStructs(topics, topic =>
        {
            var isPermitted = permitted[nextTopic++];
            response.WriteString(topic.Topic);
            response.WriteStructs(topic.Partitions, partition =>
            {
                response.WriteInt32(partition);
                response.WriteError(error != ConsumerError.None ? error
                    : isPermitted ? outcomes[nextOutcome++]
                    : ConsumerError.TopicAuthorizationFailed);
            });
        });
    }

    // Each partition is answered once, because its text can be a thousand times larger than its number.
    private static TopicOffsets[] CopyOffsets(ConsumerGroup? group, List<TopicPartitions>? topics) => topics is null
        ? group?.CopyOffsets() ?? []
        : [
            .. topics.GroupBy(topic => topic.Topic, StringComparer.Ordinal).Select(same => new TopicOffsets(same.Key, [
                .. same.SelectMany(topic => topic.Partitions).Distinct().Select(partition =>
                    group?.FindOffset(same.Key, partition) ?? new CommittedOffset(partition, -1, string.Empty)),
            ])),
        ];

    private async Task<(ConsumerError Error, ConsumerError[] Outcomes)> CommitAsync(
        KafkaCall call, MemberClaim member, TopicOffsets[] topics, CancellationToken cancellation)
    {
        var term = await host.FindAsync(cancellation).ConfigureAwait(false);
        var error = call.CheckUse(member.Group, term);
        if (error != ConsumerError.None || term is null)
        {
            return (error, []);
        }

        (error, var command) = term.Call(
            (coordinator, now) => (coordinator.CheckCommit(member, now), coordinator.PlanCommit(member, topics)));
        if (error != ConsumerError.None || topics.Length == 0)
        {
            return (error, []);
        }

        // Tools reset offsets in this way, but so do consumers that choose their partitions themselves.
        if (member.Generation < 0)
        {
            call.AuditFrequent("commit-offsets", $"for the group {member.Group}, of which it is not a member");
        }

        try
        {
            return await term.Capacity.CommitAsync(member.Group, command, cancellation).ConfigureAwait(false);
        }
        catch (RaftException exception)
        {
            return (ErrorOf(exception), []);
        }
    }

    private async Task<(ConsumerError Error, TopicOffsets[] Topics)> ReadOffsetsAsync(
        KafkaCall call, string group, List<TopicPartitions>? topics, CancellationToken cancellation)
    {
        if (!call.Rights.MaySeeGroup(group))
        {
            return (ConsumerError.GroupAuthorizationFailed, CopyOffsets(null, topics));
        }

        if (topics is [{ Topic: var name }] && IsTenure(name))
        {
            var term = await host.FindAsync(cancellation).ConfigureAwait(false);
            var member = name[Tenure.TopicPrefix.Length..];
            var tenure = term?.Call((coordinator, _) => coordinator.EnsureTenure(group, member));
            return (ConsumerError.None, [new(name, [new CommittedOffset(Partition: 0, tenure ?? -1, string.Empty)])]);
        }

        try
        {
            await host.Catalog.EnsureAsync(cancellation).ConfigureAwait(false);
            return (ConsumerError.None, await host.Catalog.ReadAsync(Copy, ReadConsistency.Linearizable, cancellation)
                .ConfigureAwait(false));
        }
        catch (RaftException failure)
        {
            // There is no error after which both librdkafka and Java's client up to 3.8 retry. Both do so if the
            // connection is closed without a response.
            (call.IsOneWay, call.CloseReason) = (true, $"its offsets cannot be read at present: {failure.Message}");
            return (ConsumerError.RequestTimedOut, CopyOffsets(null, topics));
        }

        TopicOffsets[] Copy(CatalogState state) => CopyOffsets(state.Consumers.Find(group), topics);
    }

    private async Task WriteOffsetsAsync(
        KafkaCall call, string group, List<TopicPartitions>? wanted, CancellationToken cancellation)
    {
        var response = call.Response;
        var (error, topics) = await ReadOffsetsAsync(call, group, wanted, cancellation).ConfigureAwait(false);
        response.WriteStructs(wanted is null ? Array.FindAll(topics, IsVisible) : topics, topic =>
        {
            var isVisible = IsVisible(topic);
            response.WriteString(topic.Topic);
            response.WriteStructs(topic.Offsets, offset =>
            {
                response.WriteInt32(offset.Partition);
                response.WriteInt64(isVisible ? offset.Offset : -1);
                if (call.Version >= 5)
                {
                    response.WriteInt32(isVisible ? offset.LeaderEpoch : -1);
                }

                response.WriteString(isVisible ? offset.Metadata : string.Empty);
                response.WriteError(
                    isVisible || error != ConsumerError.None ? error : ConsumerError.TopicAuthorizationFailed);
            });
        });
        if (call.Version >= 2)
        {
            response.WriteError(error);
        }

        bool IsVisible(TopicOffsets topic) => IsTenure(topic.Topic) || call.Rights.MaySee(topic.Topic);
    }
}
