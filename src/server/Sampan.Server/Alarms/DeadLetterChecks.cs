using Sampan.Etcd.Machine.Backup;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Backups;
using Sampan.Queue.Catalog;
using Sampan.Queue.Delays;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;
using Sampan.Sending;

namespace Sampan.Server.Alarms;

/// <summary>
/// Raises the alarm <c>messages.TOPIC.GROUP</c> while the topic <c>TOPIC.GROUP.dead</c> has messages. For one term of
/// the leader.
/// </summary>
internal sealed class DeadLetterChecks(QueueStore queue) : IAlarmChecks
{
    private const string Name = "messages.";

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(2);

    // Runs beside the other checks, so that a region without a leader does not delay their alarms.
    private Task<Dictionary<string, string?>?>? _reading;
    private long? _begunAt;

    /// <summary>The alarm of a topic with dead letters.</summary>
    public static string AlarmOf(string topic) => AlarmKeys.NameOf(Name + topic[..^DeadLetters.Suffix.Length]);

    /// <summary>
    /// A restored file can have the alarm of dead letters that it lacks. This adds a cause that only a person ends, and
    /// returns whether there was such an alarm.
    /// </summary>
    public static bool MaybeMarkLost(RestoredState state, SavedMessages? messages)
    {
        var alarms = state.FindKeys(StoreAlarms.Keys.Items + Name).Where(IsOwn)
            .Where(key => messages?.Lacks(key[(key.LastIndexOf('/') + 1)..]) != false)
            .Select(key => StoreAlarms.Keys.Split(key)?.Name).OfType<string>().Distinct(StringComparer.Ordinal)
            .ToList();
        alarms.ForEach(alarm => state.Put(
            $"{StoreAlarms.Keys.ItemsOf(alarm)}lost",
            "These dead letters were lost in a restore, because the file did not contain them. After you have dealt "
                + $"with the loss: `sampan alarms end {alarm}`"));
        return alarms.Count > 0;
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<KeyValuePair<string, string>>> FindChangesAsync(
        IReadOnlySet<string> stored, CancellationToken cancellation)
    {
        if (_reading is { IsCompleted: true } read)
        {
            _reading = null;
            return await read.ConfigureAwait(false) is not { } alarms ? [] :
            [
                .. alarms.Where(alarm => alarm.Value is not null && !stored.Contains(alarm.Key))
                    .Select(alarm => KeyValuePair.Create(alarm.Key, alarm.Value ?? string.Empty)),
                .. stored.Where(key => IsOwn(key) && !alarms.ContainsKey(key))
                    .Select(key => KeyValuePair.Create(key, string.Empty)),
            ];
        }

        if (_reading is null && queue.Catalog.Status is not null
            && (_begunAt is not { } last || queue.Time.GetElapsedTime(last) >= _interval))
        {
            _begunAt = queue.Time.GetTimestamp();
            if (queue.Catalog.View.Topics.Any(topic => DeadLetters.IsTopic(topic.Name)) || stored.Any(IsOwn))
            {
                _reading = ReadAsync(cancellation);
            }
        }

        return [];
    }

    private static bool IsOwn(string key) =>
        key.StartsWith(StoreAlarms.Keys.Items + Name, StringComparison.Ordinal) && DeadLetters.IsTopic(key);

    private static string KeyOf(Topic topic) => StoreAlarms.Keys.ItemsOf(AlarmOf(topic.Name)) + topic.Name;

    private static string TextOf(Topic dead) => DeadLetters.Split(dead.Name) is var (topic, group)
        ? $"The consumer group {group} could not handle messages of {topic}. `sampan dead {topic} {group}` shows them. "
            + $"After a repair: `sampan dead {topic} {group} retry`"
        : $"The topic {dead.Name} has dead letters. `sampan topics read {dead.Name}` shows them.";

    // Returns the alarms that must stay, or null without a catalog. An alarm without a text has an unknown state.
    private async Task<Dictionary<string, string?>?> ReadAsync(CancellationToken cancellation)
    {
        CatalogView view;
        try
        {
            view = await queue.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false);
        }
        catch (RaftException)
        {
            return null;
        }

        var topics = view.Topics.Where(topic => DeadLetters.IsTopic(topic.Name)).ToList();
        var regions = topics.SelectMany(topic => topic.Regions).Distinct().ToList();
        var answers = await Task.WhenAll(regions.Select(region => TryReadAsync(new GroupId(region), cancellation)))
            .ConfigureAwait(false);
        var silent = regions.Where((_, position) => answers[position] is null).ToHashSet();
        var filled = answers.SelectMany(partitions => partitions ?? [])
            .Where(status => status.CountFrom(0) > 0)
            .Select(status => status.Partition.Topic)
            .ToHashSet();
        return topics.Where(topic => filled.Contains(topic.Id) || silent.Overlaps(topic.Regions))
            .ToDictionary(KeyOf, topic => filled.Contains(topic.Id) ? TextOf(topic) : null, StringComparer.Ordinal);
    }

    private async Task<PartitionStatus[]?> TryReadAsync(GroupId region, CancellationToken cancellation)
    {
        try
        {
            var answer = await queue.QueryAsync(region, QueueQueries.Partitions(-1), cancellation)
                .ConfigureAwait(false);
            return QueueQueries.ParsePartitions(answer.Span);
        }
        catch (RaftException)
        {
            return null;
        }
    }
}
