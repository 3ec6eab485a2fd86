using System.Globalization;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Delays;
using Sampan.Queue.Hosting;

namespace Sampan.Queue.Kafka.Requests;

/// <summary>Answers Metadata from this member's copy of the catalog, and creates topics on their first use.</summary>
internal sealed class MetadataRequest(QueueStore store, Action<string> report)
{
    // The client asks again for the others.
    private const int CreatedTopicsMax = 100;

    // The ID of a member before the catalog exists. No member gets it later, because clients keep connections by ID.
    private const int ProvisionalId = 1_000_000;

    // The value of a field with authorized operations that the server does not compute.
    private const int OperationsOmitted = int.MinValue;

    private string ClusterId => store.Options.ClusterId.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>Returns the members, and the leaders of the partitions of some or all topics.</summary>
    public async Task AnswerAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, version) = (call.Request, call.Version);
        var names = request.ReadNullableStructs(() =>
        {
            // As in Kafka, versions 10 and 11 have a topic ID, but find topics only by name.
            var (id, name) = (version >= 10 ? request.ReadUuid() : 0, request.ReadNullableString() ?? string.Empty);
            return (Name: name, Id: version >= 12 && name.Length == 0 ? id : 0);
        });
        var mayCreate = (version < 4 || request.ReadBool()) && store.Options.DefaultPartitions > 0;
        _ = (version is >= 8 and <= 10 && request.ReadBool(), version >= 8 && request.ReadBool());
        var isForAll = names is null || (version == 0 && names.Count == 0);
        List<Entry> topics = [.. (names ?? []).Distinct().Select(one => new Entry(one.Name) { Id = one.Id })];
        try
        {
            await store.EnsureAsync(cancellation).ConfigureAwait(false);
            var byId = topics.ToLookup(entry => entry.Id != 0);
            await FindAsync([.. byId[false]], call, mayCreate, cancellation).ConfigureAwait(false);
            await FindByIdAsync([.. byId[true]], call.Rights, cancellation).ConfigureAwait(false);
        }
        catch (RaftException failure)
        {
            report(failure.Message);
        }

        if (isForAll)
        {
            topics = [.. (await ListAsync(cancellation).ConfigureAwait(false))
                .Where(topic => call.Rights.MaySee(topic.Name))
                .Select(topic => new Entry(topic.Name) { Topic = topic })];
        }

        var regions = topics.SelectMany(entry => entry.Topic?.Regions ?? []).Distinct().Select(id => new GroupId(id));
        await store.WaitForLeadersAsync(regions, cancellation).ConfigureAwait(false);
        Write(call, topics, regions.ToDictionary(region => region.Value, store.FindReplicas));
    }

    /// <summary>Answers DescribeCluster, which asks only for the members.</summary>
    public async Task DescribeClusterAsync(KafkaCall call, CancellationToken cancellation)
    {
        _ = call.Request.ReadBool();
        try
        {
            await store.EnsureAsync(cancellation).ConfigureAwait(false);
        }
        catch (RaftException failure)
        {
            report(failure.Message);
        }

        var (response, connected) = (call.Response, GetMembers(call).FindAll(one => store.IsConnected(one.Store)));
        response.WriteThrottleTime();
        response.WriteError(KafkaError.None);
        response.WriteMessage(null);
        response.WriteString(ClusterId);
        response.WriteInt32(ControllerOf(connected));
        WriteAddresses(response, connected, hasRacks: true);
        response.WriteInt32(OperationsOmitted);
    }

    /// <summary>Answers ListPartitionReassignments with an empty list, because clients cannot start one.</summary>
    public static Task ListReassignmentsAsync(KafkaCall call, CancellationToken cancellation)
    {
        var (request, response) = (call.Request, call.Response);
        _ = request.ReadInt32();
        _ = request.ReadStructs(() => (request.ReadString(), request.ReadValues(request.ReadInt32)));
        response.WriteThrottleTime();
        response.WriteError(KafkaError.None);
        response.WriteMessage(null);
        response.WriteLength(0);
        return Task.CompletedTask;
    }

    private static void WriteAddresses(KafkaWriter response, List<KafkaMember> members, bool hasRacks) =>
        response.WriteStructs(members, member =>
        {
            response.WriteInt32(member.KafkaId);
            response.WriteString(member.Host);
            response.WriteInt32(member.Port);
            if (hasRacks)
            {
                response.WriteString(null);
            }
        });

    private static void WritePartition(KafkaCall call, int number, RegionLeadership region, int epoch, Members members)
    {
        var response = call.Response;
        var leader = members.Connected.GetValueOrDefault(region.Leader, -1);
        int[] replicas = [.. region.Voters.Where(members.All.ContainsKey).Select(voter => members.All[voter])];
        int[] connected = [.. replicas.Where(members.Connected.ContainsValue)];
        response.WriteError(leader < 0 ? KafkaError.LeaderNotAvailable : KafkaError.None);
        response.WriteInt32(number);
        response.WriteInt32(leader);
        if (call.Version >= 7)
        {
            response.WriteInt32(epoch);
        }

        response.WriteValues(replicas, response.WriteInt32);
        response.WriteValues(connected, response.WriteInt32);
        if (call.Version >= 5)
        {
            response.WriteValues([.. replicas.Except(connected)], response.WriteInt32);
        }

        response.WriteTags();
    }

    // The list includes a topic that another member has just created. Without a leader, the local copy must do.
    private async Task<IReadOnlyList<Topic>> ListAsync(CancellationToken cancellation)
    {
        try
        {
            if (store.Catalog.LeaderStore != 0)
            {
                await store.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false);
            }
        }
        catch (RaftException failure)
        {
            report(failure.Message);
        }

        return store.Catalog.View.Topics;
    }

    private async Task FindAsync(List<Entry> topics, KafkaCall call, bool mayCreate, CancellationToken cancellation)
    {
        var rights = call.Rights;
        var view = store.Catalog.View;
        foreach (var entry in topics)
        {
            entry.Error = !rights.MaySee(entry.Name) ? KafkaError.TopicAuthorizationFailed
                : Topic.FindNameProblem(entry.Name) is not null ? KafkaError.InvalidTopic
                : KafkaError.LeaderNotAvailable;
            entry.Topic = entry.Error == KafkaError.LeaderNotAvailable ? view.FindTopic(entry.Name) : null;
        }

        var unknown = topics.FindAll(entry => entry is { Topic: null, Error: KafkaError.LeaderNotAvailable });
        view = unknown.Count == 0 ? view : await store.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false);
        var refused = unknown.Count == 0 || !mayCreate ? [] : await store.Catalog
            .ReadRefusedTopicsAsync(cancellation).ConfigureAwait(false);
        var created = 0;
        foreach (var entry in unknown)
        {
            entry.Topic = view.FindTopic(entry.Name);
            if (entry.Topic is null && !(mayCreate && rights.MayChange(entry.Name)))
            {
                entry.Error = KafkaError.UnknownTopicOrPartition;
            }
            else if (entry.Topic is null && FindObjection(entry.Name) is { } objection)
            {
                entry.Error = KafkaError.UnknownTopicOrPartition;
                report(objection);
            }
            else if (entry.Topic is null && ++created <= CreatedTopicsMax)
            {
                var settings = DeadLetters.InheritSettings(entry.Name, view);
                var result = await store.CreateTopicAsync(
                    entry.Name, store.Options.DefaultPartitions, settings, isDryRun: false, cancellation)
                    .ConfigureAwait(false);
                (entry.Topic, entry.Error) = (result.Topic, TopicRequests.ErrorOf(result.Status));
                if (result is { Topic: null, Reason: { } reason })
                {
                    report(reason);
                }
            }
        }

        string? FindObjection(string name) => FirstUse.FindObjection(
            name,
            refused.Contains(name, StringComparer.Ordinal),
            view.WasDeleted(name),
            call.ClientId.EndsWith(FirstUse.HandlerMark, StringComparison.Ordinal));
    }

    private async Task FindByIdAsync(List<Entry> topics, KafkaRights rights, CancellationToken cancellation)
    {
        if (topics.Exists(entry => Find(entry.Id) is null))
        {
            await store.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false);
        }

        foreach (var entry in topics)
        {
            var topic = Find(entry.Id);
            entry.Topic = topic is not null && rights.MaySee(topic.Name) ? topic : null;
            entry.Error = topic is null ? KafkaError.UnknownTopicId : KafkaError.TopicAuthorizationFailed;
        }

        Topic? Find(UInt128 id) => store.Catalog.View.FindTopic(long.CreateTruncating(id)) is var topic
            && TopicRequests.UuidOf(store, topic) == id ? topic : null;
    }

    private void Write(KafkaCall call, List<Entry> topics, Dictionary<ulong, RegionLeadership> regions)
    {
        var (response, version) = (call.Response, call.Version);
        if (version >= 3)
        {
            response.WriteThrottleTime();
        }

        var members = WriteMembers(call);
        response.WriteStructs(topics, entry =>
        {
            response.WriteError(entry.Topic is null ? entry.Error : KafkaError.None);
            response.WriteString(entry.Id == 0 ? entry.Name : entry.Topic?.Name);
            if (version >= 10)
            {
                response.WriteUuid(entry.Topic is null ? entry.Id : TopicRequests.UuidOf(store, entry.Topic));
            }

            if (version >= 1)
            {
                // No topic is internal.
                response.WriteBool(false);
            }

            response.WriteLength(entry.Topic?.Partitions ?? 0);
            if (entry.Topic is { } topic)
            {
                var hasEpochs = !MayHaveLowerEpochs(topic);
                foreach (var (number, region) in topic.Regions.Select(id => regions[id]).Index())
                {
                    var epoch = hasEpochs ? region.EpochOf(topic, number) : LeaderEpochs.None;
                    WritePartition(call, number, region, epoch, members);
                }
            }

            if (version >= 8)
            {
                response.WriteInt32(OperationsOmitted);
            }
        });
        if (version is >= 8 and <= 10)
        {
            response.WriteInt32(OperationsOmitted);
        }
    }

    // Clients can know a higher epoch than that of a topic without stored lives: from a topic that was deleted while a
    // rollback had to stay possible, or from a lost cluster whose backup has no topics. Metadata without an epoch makes
    // them forget it. By default, even an idle client asks for Metadata every five minutes.
    private bool MayHaveLowerEpochs(Topic topic)
    {
        var sinceMs = Math.Max(store.Skips.RestoredMs, store.Catalog.View.WasDeleted(topic.Name) ? topic.Id : 0);
        return topic.Lives is null && store.Time.GetUtcNow().AddMinutes(-10).ToUnixTimeMilliseconds() < sinceMs;
    }

    private List<KafkaMember> GetMembers(KafkaCall call)
    {
        // Without a controller, an admin client sends no request, and so never learns why the queue cannot start.
        var all = store.Catalog.Status is null && store.Options.Address is { } own
            ? [new KafkaMember(store.StoreId, ProvisionalId, own.Host, own.Port)]
            : store.Catalog.View.Members;

        // A member without the client's listener is left out, because its other addresses may be another server's in
        // the client's network. This member knows its own listeners before the catalog does.
        return [.. all
            .Select(one => one.Store == store.StoreId ? one with { Listeners = store.Options.Listeners } : one)
            .Select(one => one.Through(call.Listener))
            .OfType<KafkaMember>()];
    }

    // Every member answers the requests that Kafka's controller gets.
    private int ControllerOf(List<KafkaMember> members) =>
        members.Find(member => member.Store == store.StoreId)?.KafkaId ?? -1;

    private Members WriteMembers(KafkaCall call)
    {
        var (response, all) = (call.Response, GetMembers(call));
        var connected = all.Where(member => store.IsConnected(member.Store)).ToList();

        // A client forgets the members that are not listed. If this member is cut off, those are the ones that work.
        WriteAddresses(response, 2 * connected.Count > all.Count ? connected : [.. all], hasRacks: call.Version >= 1);
        if (call.Version >= 2)
        {
            response.WriteString(ClusterId);
        }

        if (call.Version >= 1)
        {
            response.WriteInt32(ControllerOf(connected));
        }

        return new Members(IdsOf(all), IdsOf(connected));

        static Dictionary<ulong, int> IdsOf(IEnumerable<KafkaMember> some) =>
            some.ToDictionary(member => member.Store, member => member.KafkaId);
    }

    // Kafka's IDs of the members, by store.
    private readonly record struct Members(Dictionary<ulong, int> All, Dictionary<ulong, int> Connected);

    private sealed class Entry(string name)
    {
        public string Name => name;

        // Not 0 if the client has asked by ID.
        public UInt128 Id { get; init; }

        public Topic? Topic { get; set; }

        // Applies only if there is no topic.
        public KafkaError Error { get; set; } = KafkaError.LeaderNotAvailable;
    }
}
