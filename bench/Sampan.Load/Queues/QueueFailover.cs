using Confluent.Kafka;
using Sampan.Load.Kit;
using Sampan.Load.Regions;

namespace Sampan.Load.Queues;

/// <summary>Kills the leader of a partition, and sends a message to that partition.</summary>
internal static class QueueFailover
{
    private const string Topic = "failover";
    private const int KillsPerRun = 3;

    /// <summary>Returns the median of the time from the kill until the message is acknowledged.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        using var cluster = await RegionCluster.StartWithQueueAsync(run);
        await KafkaClients.CreateTopicAsync(Topic, partitions: 1, run.Cancellation);
        using var producer = KafkaClients.CreateProducer(isBatched: false);
        var times = new List<double>();
        for (var kill = 0; kill < run.Runs * KillsPerRun; kill++)
        {
            // The client forgets its failed connections, and the member that was killed last catches up.
            await run.WaitAsync(run.Duration);
            await SendAsync();
            var leader = FindLeader();
            var begin = run.Time.GetTimestamp();
            cluster.Kill(leader);
            await SendAsync();
            times.Add(run.Time.GetElapsedTime(begin).TotalSeconds);
            cluster.Start(leader, isJoining: false);
            await cluster.AwaitAnswerAsync(leader);
        }

        run.Note($"failover: {times.Count} kills, from {times.Min():F2} to {times.Max():F2} s");
        return [new("from the leader's kill until the next acknowledgment", RegionRun.Median(times), 0.5, "s")];

        Task SendAsync() => producer.ProduceAsync(
            Topic, new Message<Null, byte[]> { Value = new byte[Traffic.MessageBytes] }, run.Cancellation);
    }

    private static int FindLeader()
    {
        using var admin = KafkaClients.CreateAdmin();
        var metadata = admin.GetMetadata(Topic, TimeSpan.FromMinutes(1));
        var leader = metadata.Brokers.Single(broker => broker.BrokerId == metadata.Topics[0].Partitions[0].Leader);
        return Enumerable.Range(0, RegionCluster.Members).Single(member => string.Equals(
            RegionCluster.KafkaAddressOf(member), $"{leader.Host}:{leader.Port}", StringComparison.Ordinal));
    }
}
