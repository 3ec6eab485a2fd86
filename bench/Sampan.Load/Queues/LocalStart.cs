using Confluent.Kafka;
using Sampan.Load.Kit;
using Sampan.Load.Regions;
using Sampan.Server;

namespace Sampan.Load.Queues;

/// <summary>Starts a <see cref="LocalServer"/> as a test does, sends a message, and receives it in a group.</summary>
internal static class LocalStart
{
    private const string Topic = "orders";

    /// <summary>Returns the median of the time that this takes, without the first start in this process.</summary>
    public static async Task<IReadOnlyList<Figure>> MeasureAsync(RegionRun run)
    {
        run.Note($"start: the first one takes {await MeasureOnceAsync(run):F1} s");
        var times = new List<double>();
        while (times.Count < Math.Max(run.Runs, 1))
        {
            times.Add(await MeasureOnceAsync(run));
        }

        return [new("from the start of a LocalServer until a consumer has a message", RegionRun.Median(times), 1, "s")];
    }

    private static async Task<double> MeasureOnceAsync(RegionRun run)
    {
        var begin = run.Time.GetTimestamp();
        var server = await LocalServer.StartAsync(run.Cancellation);
        await using (server)
        {
            using var producer = new ProducerBuilder<Null, string>(
                new ClientConfig { BootstrapServers = server.KafkaAddress }).Build();
            await producer.ProduceAsync(Topic, new() { Value = "2 apples" }, run.Cancellation);
            var received = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var consumer = new ConsumerThread(server.KafkaAddress, Topic, _ => received.TrySetResult());
            await using (consumer)
            {
                await (await Task.WhenAny(received.Task, consumer.Ended).WaitAsync(run.Cancellation));
                return run.Time.GetElapsedTime(begin).TotalSeconds;
            }
        }
    }
}
