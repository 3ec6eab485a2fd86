using Confluent.Kafka;

namespace Sampan.Compatibility.Tests;

/// <summary>Compares the message queue of a stored cluster with what the earlier version returned.</summary>
internal static class StoredQueue
{
    // The limit only ends a request that hangs.
    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(3);

    /// <summary>Returns the first difference; null if there is none, or if the folder has no messages.</summary>
    public static async Task<string?> CompareAsync(string source, string address)
    {
        var path = Path.Combine(source, "messages.txt");
        if (!File.Exists(path))
        {
            return null;
        }

        var expected = await File.ReadAllLinesAsync(path);
        var partitions = expected.Select(line => line.Split(' '))
            .Select(fields => new TopicPartition(fields[0], int.Parse(fields[1], provider: null)))
            .Distinct();
        using var consumer = new ConsumerBuilder<string, string>(new ConsumerConfig
        {
            BootstrapServers = address,
            GroupId = "packing",
            EnableAutoCommit = false,
            CheckCrcs = true,
        }).Build();
        using var limit = new CancellationTokenSource(_limit);
        consumer.Assign(partitions.Select(partition => new TopicPartitionOffset(partition, Offset.Beginning)));
        var found = expected.Select(_ => consumer.Consume(limit.Token))
            .Select(one => $"{one.Topic} {one.Partition.Value} {one.Offset} {one.Message.Key} {one.Message.Value}")
            .ToArray();
        if (expected.Except(found, StringComparer.Ordinal).FirstOrDefault() is { } missing)
        {
            return $"a message is missing: {missing}";
        }

        var first = new TopicPartition("orders", 0);
        using var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = address, EnableIdempotence = true }).Build();
        var next = (await producer.ProduceAsync(first, new() { Value = "new" }, limit.Token)).Offset.Value;
        var committed = consumer.Committed([first], _limit)[0].Offset.Value;
        return (committed, next) == (30, 40) ? null : $"the committed offset is {committed}, and the next one {next}";
    }
}
