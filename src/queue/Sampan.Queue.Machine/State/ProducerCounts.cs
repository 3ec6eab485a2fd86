namespace Sampan.Queue.Machine.State;

/// <summary>
/// Counts the producers that the partitions of a region remember, for the leader's decisions about their limit. A
/// producer counts once in each partition. No command depends on the counts. Any thread.
/// </summary>
internal sealed class ProducerCounts(QueueState state)
{
    // The state's lock guards both fields.
    private readonly Dictionary<long, long> _byTopic = [];
    private long _total;

    /// <summary>Returns the count of the region, and the topic with the highest count or 0.</summary>
    public (long Count, long LargestTopic) GetUse()
    {
        lock (state.Gate)
        {
            return (_total, _total == 0 ? 0 : _byTopic.MaxBy(pair => pair.Value).Key);
        }
    }

    /// <summary>Counts a change. The caller holds the state's lock.</summary>
    public void Add(long topic, int count)
    {
        if (count != 0)
        {
            _byTopic[topic] = _byTopic.GetValueOrDefault(topic) + count;
            _total += count;
        }
    }

    /// <summary>Counts all partitions again. The caller holds the state's lock.</summary>
    public void Recount()
    {
        _byTopic.Clear();
        _total = 0;
        foreach (var (id, partition) in state.Partitions)
        {
            Add(id.Topic, partition.Producers.Count);
        }
    }

    /// <summary>
    /// Whether a partition knows a producer or has room for it. The last tenth of the limit is not for a topic that
    /// uses half of it.
    /// </summary>
    public bool Admits(PartitionId partition, long producer, long limit)
    {
        lock (state.Gate)
        {
            return _total < limit * 9 / 10
                || (_total < limit && _byTopic.GetValueOrDefault(partition.Topic) < limit / 2)
                || state.Partitions.GetValueOrDefault(partition)?.Producers.Knows(producer) == true;
        }
    }

    /// <summary>
    /// Above half of the limit, returns the commands that lower the count to two fifths of it. They forget the oldest
    /// producers of the largest topics, but none with a batch at or after <paramref name="idleBeforeTicks"/>.
    /// </summary>
    public List<byte[]> PlanForgetting(long limit, long idleBeforeTicks)
    {
        long excess;
        IGrouping<long, Partition>[] topics;
        lock (state.Gate)
        {
            if (_total <= limit / 2)
            {
                return [];
            }

            // A topic below the average keeps its producers, even if those of larger topics are not idle yet.
            excess = _total - (limit * 2 / 5);
            topics =
            [
                .. state.Sorted().GroupBy(partition => partition.Id.Topic)
                    .Where(topic => _byTopic.GetValueOrDefault(topic.Key) * _byTopic.Count >= _total)
                    .OrderByDescending(topic => _byTopic[topic.Key]),
            ];
        }

        var commands = new List<byte[]>();
        foreach (var topic in topics.TakeWhile(_ => excess > 0))
        {
            var times = topic.SelectMany(partition => CopyTimes(partition, idleBeforeTicks)).Order().ToList();
            if ((int)Math.Min(excess, times.Count) is > 0 and var count)
            {
                commands.Add(QueueCommands.Forget(topic.Key, times[count - 1] + 1));
                excess -= count;
            }
        }

        return commands;
    }

    private long[] CopyTimes(Partition partition, long beforeTicks)
    {
        lock (state.Gate)
        {
            return [.. partition.Producers.LastTimesTicks.Where(time => time < beforeTicks)];
        }
    }
}
