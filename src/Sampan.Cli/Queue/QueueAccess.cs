using System.CommandLine;
using System.Globalization;
using Sampan.Cli.Regions;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Queries;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Queries;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Operating;

namespace Sampan.Cli.Queue;

/// <summary>
/// Reads the catalog and the queue regions for one command, through the service <c>Groups</c>. Failures are
/// <see cref="RaftException"/>s and <see cref="CommandException"/>s.
/// </summary>
internal sealed class QueueAccess(SampanClient client, CancellationToken cancellation) : RegionAccess
{
    private static readonly CommandSet<CatalogState> _commands = CatalogCommands.CreateSet();

    private readonly RemoteGroup<CatalogState> _catalog = client.Group(CatalogAccess.Id.Value, _commands);
    private readonly Dictionary<PartitionId, PartitionStatus> _partitions = [];

    // Why regions did not answer, by group ID.
    private readonly SortedDictionary<ulong, string> _failures = [];

    /// <summary>Formats a number; null is one that a region did not tell.</summary>
    public static string Number(long? number) => number?.ToString(CultureInfo.InvariantCulture) ?? "unknown";

    /// <summary>Reads the topics. It does not create the queue if that was never used.</summary>
    public async Task<Topic[]> ReadTopicsAsync()
    {
        try
        {
            await _catalog.ReadStatusAsync(cancellation);
        }
        catch (RaftException exception) when (exception is { Code: RaftErrorCode.UnknownGroup, IsFinal: false })
        {
            return [];
        }

        return await _catalog.ReadAsync(new ListTopics(), cancellation);
    }

    /// <summary>Reads a topic, which must exist.</summary>
    public async Task<Topic> ReadTopicAsync(string name) =>
        Array.Find(
            await ReadTopicsAsync(),
            topic => string.Equals(topic.Name, name, StringComparison.Ordinal))
        ?? throw new CommandException($"There is no topic {PlainText.Line(name)}. `sampan topics` lists all");

    /// <summary>Reads one consumer group, or all. The catalog must exist.</summary>
    public async Task<ConsumerGroupSummary[]> ReadConsumersAsync(string? name)
    {
        var (groups, after) = (new List<ConsumerGroupSummary>(), string.Empty);
        while (true)
        {
            var page = await _catalog.ReadAsync(new ListConsumerGroups(name, after), cancellation);
            groups.AddRange(page);
            if (name is not null || page.Length == 0)
            {
                return [.. groups];
            }

            after = groups[^1].Name;
        }
    }

    /// <summary>Reads the group IDs of the regions that may get partitions.</summary>
    public async ValueTask<ulong[]> ReadReadyRegionsAsync()
    {
        var placement = PlacementAccess.GroupOf(client);
        var learners = await PlacementAccess.ReadLearnersAsync(placement, cancellation);
        return await placement.ReadAsync(new ListReadyQueueRegions(learners), cancellation);
    }

    /// <summary>Sends a command. The first one makes the cluster create the catalog and the queue regions.</summary>
    public ValueTask<TResult> ProposeAsync<TResult>(ICommand<CatalogState, TResult> command) =>
        _catalog.ProposeAsync(command, cancellation);

    /// <inheritdoc/>
    public override async Task<ReadOnlyMemory<byte>> QueryAsync(ulong region, byte[] query) =>
        await client.Group(region).ReadAsync(query, cancellation);

    /// <inheritdoc/>
    public override async Task<ReadOnlyMemory<byte>> ProposeAsync(ulong region, byte[] command) =>
        await client.Group(region).ProposeAsync(command, cancellation);

    /// <summary>Sends a command for a topic, and returns the topic. A refusal throws.</summary>
    public async Task<Topic> ChangeAsync(ICommand<CatalogState, TopicResult> command) =>
        Require(await ProposeAsync(command));

    /// <summary>Returns the topic of a result. A refusal throws.</summary>
    public static Topic Require(TopicResult result) => result is { Status: TopicStatus.Done, Topic: { } topic }
        ? topic
        : throw new CommandException($"Nothing was changed: {result.Reason}");

    /// <summary>Reads the partitions in the regions of these topics, for <see cref="Find"/>. Call it once.</summary>
    public async Task ReadPartitionsAsync(IEnumerable<Topic> topics)
    {
        var reads = topics.SelectMany(topic => topic.Regions).Distinct().Select(region => (
            Region: region,
            Answer: client.Group(region).ReadAsync(QueueQueries.Partitions(topic: -1), cancellation))).ToArray();
        foreach (var (region, answer) in reads)
        {
            try
            {
                foreach (var status in QueueQueries.ParsePartitions((await answer).Span))
                {
                    _partitions[status.Partition] = status;
                }
            }
            catch (RaftException exception)
            {
                _failures.Add(region, exception.Message.TrimEnd('.'));
            }
        }
    }

    /// <summary>Returns a partition; null if its region did not answer.</summary>
    public PartitionStatus? Find(Topic topic, int partition) => _failures.ContainsKey(topic.Regions[partition])
        ? null
        : _partitions.GetValueOrDefault(new PartitionId(topic.Id, partition));

    /// <summary>Adds a value of all partitions of a topic; null if a region did not answer.</summary>
    public long? Sum(Topic topic, Func<int, PartitionStatus, long> valueOf) => Enumerable.Range(0, topic.Partitions)
        .Aggregate((long?)0, (sum, number) => sum + (Find(topic, number) is { } one ? valueOf(number, one) : null));

    /// <summary>Like <see cref="Sum"/>, but with the hidden partitions in which delayed messages wait.</summary>
    public long? SumStored(Topic topic, Func<PartitionStatus, long> valueOf) => Sum(topic, (number, _) => Enumerable
        .Range(0, DelayedTopic.DueStage + 1)
        .Sum(stage => valueOf(_partitions.GetValueOrDefault(DelayedTopic.StageOf(new(topic.Id, number), stage)))));

    /// <summary>Returns the exit code. If a region did not answer, the command fails and names it.</summary>
    public Task<int> FinishAsync(InvocationConfiguration console) => _failures.Count == 0
        ? Task.FromResult(0)
        : Running.FailAsync(
            console,
            $"Region {RegionNumber.NameOf(RegionNumber.Of(new GroupId(_failures.First().Key)))} did not answer: "
            + $"{_failures.First().Value}. `sampan region list` shows all warnings.");
}
