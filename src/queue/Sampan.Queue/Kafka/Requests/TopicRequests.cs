using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Hosting;

namespace Sampan.Queue.Kafka.Requests;

/// <summary>Answers CreateTopics, DeleteTopics and CreatePartitions. The server's request timeout applies.</summary>
internal sealed class TopicRequests(QueueStore store)
{
    /// <summary>Returns the ID of a topic in Kafka's protocol; 0 for none.</summary>
    public static UInt128 UuidOf(QueueStore store, Topic? topic) =>
        topic is null ? 0 : new UInt128(store.Options.ClusterId, (ulong)topic.Id);

    /// <summary>Returns the error for the outcome of a command.</summary>
    public static KafkaError ErrorOf(TopicStatus status) => status switch
    {
        TopicStatus.Done => KafkaError.None,
        TopicStatus.AlreadyExists => KafkaError.TopicAlreadyExists,
        TopicStatus.UnknownTopic => KafkaError.UnknownTopicOrPartition,
        TopicStatus.InvalidName => KafkaError.InvalidTopic,
        TopicStatus.InvalidPartitions => KafkaError.InvalidPartitions,
        TopicStatus.InvalidSetting => KafkaError.InvalidConfig,
        TopicStatus.TooFewReplicas => KafkaError.InvalidReplicationFactor,
        _ => KafkaError.PolicyViolation,
    };

    /// <summary>Creates topics. The placement group decides on their replicas, whatever the request says.</summary>
    public async Task CreateAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, response) = (call.Request, call.Response);
        var topics = request.ReadStructs(() => (
            Name: request.ReadString(),
            Partitions: request.ReadInt32(),
            Replicas: request.ReadInt16(),
            Assigned: request.ReadStructs(() => (request.ReadInt32(), request.ReadValues(request.ReadInt32)).Item2),
            Settings: request.ReadStructs(() => (Name: request.ReadString(), Value: request.ReadNullableString()))));
        var (_, isDryRun) = (request.ReadInt32(), call.Version >= 1 && request.ReadBool());
        if (call.Version >= 2)
        {
            response.WriteThrottleTime();
        }

        var changes = new TopicChanges(store, call.Rights);
        response.WriteLength(topics.Count);
        foreach (var (name, partitions, replicas, assigned, settings) in topics)
        {
            var count = partitions != -1 ? partitions
                : assigned.Count > 0 ? assigned.Count
                : Math.Max(1, store.Options.DefaultPartitions);
            TopicSetting[] given = [.. settings.Select(one => new TopicSetting(one.Name, one.Value ?? string.Empty))];
            var command = new CreateTopic(name, count, given, [], isDryRun);
            var factor = assigned.Select(brokers => brokers.Count).Append(replicas).Max();
            var outcome = CheckAssigned(assigned) is { } refusal ? refusal
                : replicas is 0 or < -1 ? new(KafkaError.InvalidReplicationFactor, "a topic has at least one replica")
                : await changes.MakeAsync(
                    name, () => store.CreateTopicAsync(command, factor, cancellation), cancellation)
                    .ConfigureAwait(false);
            await changes.RememberRefusalAsync(command, outcome.Error, cancellation).ConfigureAwait(false);
            WriteCreated(call, name, outcome, isDryRun);
        }
    }

    /// <summary>Deletes topics, which the request names or identifies.</summary>
    public async Task DeleteAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, response) = (call.Request, call.Response);
        var topics = call.Version >= 6
            ? request.ReadStructs(() => (Name: request.ReadNullableString(), Id: request.ReadUuid()))
            : request.ReadValues(() => (Name: (string?)request.ReadString(), Id: UInt128.Zero));
        _ = request.ReadInt32();
        if (call.Version >= 1)
        {
            response.WriteThrottleTime();
        }

        var view = topics.Exists(topic => topic.Name is null)
            ? await TryReadViewAsync(cancellation).ConfigureAwait(false)
            : CatalogView.Empty;
        var changes = new TopicChanges(store, call.Rights);
        response.WriteLength(topics.Count);
        foreach (var (given, id) in topics)
        {
            var found = given is null ? view?.FindTopic(unchecked((long)id)) : null;
            var name = given ?? (UuidOf(store, found) == id && found is not null && call.Rights.MaySee(found.Name)
                ? found.Name
                : null);
            var outcome = name is null
                ? new(view is null ? KafkaError.RequestTimedOut : KafkaError.UnknownTopicId, null)
                : await changes.MakeAsync(name, DeleteOneAsync, cancellation).ConfigureAwait(false);
            response.WriteString(name);
            if (call.Version >= 6)
            {
                response.WriteUuid(outcome.Topic is null ? id : UuidOf(store, outcome.Topic));
            }

            response.WriteError(outcome.Error);
            if (call.Version >= 5)
            {
                response.WriteMessage(outcome.Message);
            }

            response.WriteTags();

            async Task<TopicResult> DeleteOneAsync()
            {
                var command = new DeleteTopic(name, found?.Id ?? 0);
                call.Audit("delete-topic", command);
                return await store.Deletion
                    .RunAsync(command, () => store.Catalog.ProposeAsync(command, null, cancellation), cancellation)
                    .ConfigureAwait(false);
            }
        }
    }

    /// <summary>Raises the number of partitions of topics.</summary>
    public async Task AddPartitionsAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, response) = (call.Request, call.Response);
        var topics = request.ReadStructs(() => (
            request.ReadString(),
            request.ReadInt32(),
            request.ReadStructs(() => request.ReadValues(request.ReadInt32))));
        var (_, isDryRun) = (request.ReadInt32(), request.ReadBool());
        var changes = new TopicChanges(store, call.Rights);
        response.WriteThrottleTime();
        response.WriteLength(topics.Count);
        foreach (var (name, count, assigned) in topics)
        {
            var outcome = CheckAssigned(assigned) ?? await changes.MakeAsync(
                name, () => store.AddPartitionsAsync(name, count, isDryRun, cancellation), cancellation)
                .ConfigureAwait(false);
            response.WriteString(name);
            response.WriteError(outcome.Error);
            response.WriteMessage(outcome.Message);
            response.WriteTags();
        }
    }

    // Scripts for Kafka assign replicas. That has no effect here, but a broker that does not exist is still a mistake.
    private TopicOutcome? CheckAssigned(List<List<int>> partitions)
    {
        var known = store.Catalog.View.Members.Select(member => member.KafkaId).ToArray();
        return partitions.SelectMany(replicas => replicas).Except(known).ToArray() is [var unknown, ..]
            ? new TopicOutcome(
                KafkaError.InvalidReplicaAssignment,
                $"a replica is assigned to broker {unknown}, and the brokers are {string.Join(", ", known)}")
            : null;
    }

    private async Task<CatalogView?> TryReadViewAsync(CancellationToken cancellation)
    {
        try
        {
            await store.EnsureAsync(cancellation).ConfigureAwait(false);
            return await store.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false);
        }
        catch (RaftException)
        {
            return null;
        }
    }

    private void WriteCreated(KafkaCall call, string name, TopicOutcome outcome, bool isDryRun)
    {
        var (response, topic) = (call.Response, outcome.Topic);
        response.WriteString(name);
        if (call.Version >= 7)
        {
            response.WriteUuid(UuidOf(store, isDryRun ? null : topic));
        }

        response.WriteError(outcome.Error);
        if (call.Version >= 1)
        {
            response.WriteMessage(outcome.Message);
        }

        if (call.Version >= 5)
        {
            response.WriteInt32(topic?.Partitions ?? -1);
            var replicas = topic is null ? -1 : store.FindReplicas(new GroupId(topic.Regions[0])).Voters.Count;
            response.WriteInt16((short)replicas);
            response.WriteStructs(topic is null ? [] : ConfigRequests.SettingsOf(store, topic), setting =>
            {
                response.WriteString(setting.Name);
                response.WriteString(setting.Value);
                response.WriteBool(setting.IsReadOnly);
                response.WriteInt8(setting.Source);
                response.WriteBool(false);
            });
        }

        response.WriteTags();
    }
}
