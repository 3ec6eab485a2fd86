using System.Reflection;
using Confluent.Kafka;
using Sampan.Lives.Tests.Machines;

namespace Sampan.Lives.Tests.Handlers;

/// <summary>Imitates the calls of a Kafka consumer that the delivery of messages uses.</summary>
internal sealed class KafkaClient(World world, Broker broker)
{
    private readonly Dictionary<TopicPartition, long> _positions = [];
    private readonly Dictionary<TopicPartition, long> _stored = [];
    private readonly HashSet<TopicPartition> _paused = [];
    private readonly HashSet<TopicPartition> _atEnd = [];

    public IConsumer<byte[]?, byte[]?> Consumer => field ??= Proxy.Of(this);

    public bool Has(TopicPartition partition) => _positions.ContainsKey(partition);

    public void Assign(IEnumerable<TopicPartition> partitions)
    {
        foreach (var partition in partitions)
        {
            Seek(new(partition, broker.Committed.GetValueOrDefault(partition)));
        }
    }

    /// <summary>Gives up all partitions. As in librdkafka, their pauses remain.</summary>
    public void Unassign()
    {
        CommitStored();
        _positions.Clear();
    }

    public void CommitStored()
    {
        foreach (var (partition, offset) in _stored)
        {
            broker.Committed[partition] = offset;
        }

        _stored.Clear();
    }

    public ConsumeResult<byte[]?, byte[]?>? Consume()
    {
        var ready = _positions.Keys.Except(_paused).Where(one => HasMessage(one) || !_atEnd.Contains(one)).ToList();
        if (ready.Count == 0)
        {
            return null;
        }

        var partition = world.Choose(ready);
        var result = new ConsumeResult<byte[]?, byte[]?>
        {
            TopicPartitionOffset = new(partition, _positions[partition]),
        };
        if (HasMessage(partition))
        {
            result.Message = broker.Logs[partition][(int)_positions[partition]];
            Seek(new(partition, _positions[partition] + 1));
        }
        else
        {
            result.IsPartitionEOF = true;
            _atEnd.Add(partition);
        }

        return result;
    }

    private bool HasMessage(TopicPartition partition) => _positions[partition] < broker.Logs[partition].Count;

    private void Seek(TopicPartitionOffset offset)
    {
        _positions[offset.TopicPartition] = offset.Offset.Value;
        _atEnd.Remove(offset.TopicPartition);
    }

    private object? Call(string method, object? argument)
    {
        switch (method, argument)
        {
            case ("Consume", _):
                return world.Random.Chance(1, 2000) ? throw new KafkaException(ErrorCode.Local_Fatal) : Consume();
            case ("Committed", IEnumerable<TopicPartition> partitions):
                return partitions
                    .Select(one => new TopicPartitionOffset(one, broker.Committed.GetValueOrDefault(one, Offset.Unset)))
                    .ToList();
            case ("Pause", IEnumerable<TopicPartition> partitions):
                _paused.UnionWith(partitions);
                break;
            case ("Resume", IEnumerable<TopicPartition> partitions):
                _paused.ExceptWith(partitions);
                break;
            case ("Seek", TopicPartitionOffset offset):
                Seek(offset);
                break;
            case ("StoreOffset", TopicPartitionOffset offset):
                _stored[offset.TopicPartition] = offset.Offset.Value;
                break;
            case ("Commit", IEnumerable<TopicPartitionOffset> offsets):
                offsets.ToList().ForEach(one => broker.Committed[one.TopicPartition] = one.Offset.Value);
                break;
            case ("IncrementalAssign", IEnumerable<TopicPartitionOffset> offsets):
                offsets.ToList().ForEach(Seek);
                break;
            case ("IncrementalUnassign", IEnumerable<TopicPartition> partitions):
                partitions.ToList().ForEach(one => _positions.Remove(one));
                break;
            case ("Dispose", _):
                break;
            default:
                throw new NotSupportedException($"The simulated consumer has no method {method}.");
        }

        return null;
    }

#pragma warning disable CA1852 // DispatchProxy derives a class from it.
    internal class Proxy : DispatchProxy
#pragma warning restore CA1852
    {
        private KafkaClient? _client;

        public static IConsumer<byte[]?, byte[]?> Of(KafkaClient client)
        {
            var consumer = Create<IConsumer<byte[]?, byte[]?>, Proxy>();
            ((Proxy)consumer)._client = client;
            return consumer;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            _client?.Call($"{targetMethod?.Name}", args?.FirstOrDefault());
    }
}
