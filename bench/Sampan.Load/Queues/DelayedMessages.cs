using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Confluent.Kafka;
using Sampan.Load.Kit;
using Sampan.Load.Regions;

namespace Sampan.Load.Queues;

/// <summary>Sends a million delayed messages, one for each millisecond, and receives the first ones.</summary>
internal static class DelayedMessages
{
    private const string Topic = "due";
    private const int Count = 1_000_000;
    private const int Received = 90_000;
    private const int ValueBytes = 100;

    private static readonly TimeSpan _firstDelay = TimeSpan.FromMinutes(1);

    /// <summary>Returns how early and how late the messages reach a consumer.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        using var cluster = await RegionCluster.StartWithQueueAsync(run);
        await KafkaClients.CreateTopicAsync(Topic, partitions: 12, run.Cancellation);

        // The members use the wall clock too.
        var first = (run.Time.GetUtcNow() + _firstDelay).ToUnixTimeMilliseconds();
        var (late, all) = (new List<long>(), new TaskCompletionSource());
        var consumer = new ConsumerThread(KafkaClients.Servers, Topic, value =>
        {
            var due = BinaryPrimitives.ReadInt64LittleEndian(value);
            var now = run.Time.GetUtcNow().ToUnixTimeMilliseconds();
            if ((due < first + Received || now < due) && !all.Task.IsCompleted)
            {
                late.Add(now - due);
                _ = late.Count == Received && all.TrySetResult();
            }
        });
        await using (consumer)
        {
            await KafkaClients.SendAsync(Count, (producer, number) =>
                producer.ProduceAsync("sampan.delayed", CreateMessage(first + number), run.Cancellation));
            var spare = first - run.Time.GetUtcNow().ToUnixTimeMilliseconds();
            run.Note($"delays: all were sent {spare / 1e3:F0} s before the first was due");
            await cluster.WaitAsync(() => Task.FromResult(all.Task.IsCompleted));
        }

        late.Sort();
        run.Note($"delays: from {late[0]} to {late[^1]} ms late, median {late[Received / 2]} ms");
        return
        [
            new("delayed messages that came early", late.Count(one => one < 0), 0, string.Empty),
            new("p99 of their lateness", late[Received * 99 / 100] / 1e3, 1.5, "s"),
        ];
    }

    private static Message<Null, byte[]> CreateMessage(long due)
    {
        var value = new byte[ValueBytes];
        BinaryPrimitives.WriteInt64LittleEndian(value, due);
        return new Message<Null, byte[]>
        {
            Value = value,
            Headers =
            [
                new Header("topic", Encoding.ASCII.GetBytes(Topic)),
                new Header("at", Encoding.ASCII.GetBytes(due.ToString(CultureInfo.InvariantCulture))),
            ],
        };
    }
}
