using Confluent.Kafka;

namespace Sampan.Robustness.Tests.Queues;

/// <summary>
/// What the clients of one topic were told, outside of the servers. Each method throws if an answer contradicts an
/// earlier one. Any thread.
/// </summary>
internal sealed class QueueHistory
{
    // Guards all fields.
    private readonly Lock _gate = new();
    private readonly Dictionary<(int Partition, long Offset), (int Producer, int Number)> _messages = [];
    private readonly Dictionary<(int Producer, int Number), (int Partition, long Offset)> _places = [];
    private readonly Dictionary<(string Group, int Partition), Progress> _groups = [];
    private readonly Dictionary<int, long> _ends = [];
    private readonly List<(int Partition, (int Producer, int Number) Message)> _withoutOffset = [];

    /// <summary>The number of acknowledged messages.</summary>
    public int Acknowledged { get; private set; }

    /// <summary>The number of acknowledged commits of offsets.</summary>
    public int Commits { get; private set; }

    /// <summary>The number of messages that were acknowledged without an offset.</summary>
    public int WithoutOffset => _withoutOffset.Count;

    /// <summary>
    /// Records the acknowledgment of a message. librdkafka reports no offset if it missed the answer for a batch, and
    /// concludes from the success of a later batch that this one is stored.
    /// </summary>
    public void Acknowledge(int partition, long offset, (int Producer, int Number) message)
    {
        lock (_gate)
        {
            Acknowledged++;
            if (offset == Offset.Unset)
            {
                _withoutOffset.Add((partition, message));
                return;
            }

            See(partition, offset, message);
            _ends[partition] = Math.Max(_ends.GetValueOrDefault(partition), offset + 1);
        }
    }

    /// <summary>Records that a consumer group has read a message. It may repeat messages, but not skip one.</summary>
    public void Read(string group, int partition, long offset, (int Producer, int Number) message)
    {
        lock (_gate)
        {
            See(partition, offset, message);
            var progress = ProgressOf(group, partition);
            Assert.True(offset <= progress.Read, $"{group} skipped from {partition}/{progress.Read} to {offset}");
            progress.Read = Math.Max(progress.Read, offset + 1);
        }
    }

    /// <summary>Records the acknowledgment of a committed offset.</summary>
    public void Commit(string group, int partition, long offset)
    {
        lock (_gate)
        {
            var progress = ProgressOf(group, partition);
            progress.Committed = Math.Max(progress.Committed, offset);
            Commits++;
        }
    }

    /// <summary>Returns the highest offset whose commit was acknowledged; 0 if there is none.</summary>
    public long CommittedOf(string group, int partition)
    {
        lock (_gate)
        {
            return ProgressOf(group, partition).Committed;
        }
    }

    /// <summary>Returns the offset after the last acknowledged message of a partition.</summary>
    public long EndOf(int partition)
    {
        lock (_gate)
        {
            return _ends.GetValueOrDefault(partition);
        }
    }

    /// <summary>Whether a consumer group has read all acknowledged messages.</summary>
    public bool HasReadAll(string group)
    {
        lock (_gate)
        {
            return _ends.All(end => ProgressOf(group, end.Key).Read >= end.Value);
        }
    }

    /// <summary>
    /// Checks that each partition has all messages of each producer, in the order of their numbers. A reader must have
    /// read all partitions.
    /// </summary>
    public void CheckStored()
    {
        lock (_gate)
        {
            foreach (var (partition, message) in _withoutOffset)
            {
                Assert.True(
                    _places.TryGetValue(message, out var place) && place.Partition == partition,
                    $"{message} was acknowledged, but is not in partition {partition}");
            }

            foreach (var sent in _places.GroupBy(pair => (pair.Key.Producer, pair.Value.Partition)))
            {
                Assert.Equal(sent.OrderBy(pair => pair.Key.Number), sent.OrderBy(pair => pair.Value.Offset));
            }
        }
    }

    private void See(int partition, long offset, (int Producer, int Number) message)
    {
        var place = (partition, offset);
        _messages.TryAdd(place, message);
        _places.TryAdd(message, place);
        Assert.True(_messages[place] == message, $"{place} has two messages: {_messages[place]} and {message}");
        Assert.True(_places[message] == place, $"{message} is stored twice: at {_places[message]} and {place}");
    }

    private Progress ProgressOf(string group, int partition) =>
        _groups.GetValueOrDefault((group, partition)) ?? (_groups[(group, partition)] = new Progress());

    private sealed class Progress
    {
        public long Read { get; set; }

        public long Committed { get; set; }
    }
}
