using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Cli.Bench;

namespace Sampan.Load.Queues;

/// <summary>Sends the messages of a workload, and counts them in the consumer's handler.</summary>
internal sealed class Traffic(Workload workload, IBroker broker, TimeProvider time)
{
    /// <summary>The number of servers. Each has all messages.</summary>
    public const int Copies = 3;

    /// <summary>The size of a message. It begins with the time at which it was sent.</summary>
    public const int MessageBytes = 1000;

    private const int PacedRate = 1000;

    // If each message went to the next partition, 1,000 partitions would measure batches of one message.
    private const int BatchedTogether = 16;

    private static readonly TimeSpan _tick = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan _drainLimit = TimeSpan.FromMinutes(2);

    // Guards the counts and the latencies.
    private readonly Lock _gate = new();
    private LatencyHistogram _latencies = new();
    private long _sent;

    /// <summary>The consumer's handler.</summary>
    public void Receive(ReadOnlyMemory<byte> message)
    {
        var latency = time.GetElapsedTime(BinaryPrimitives.ReadInt64LittleEndian(message.Span));
        lock (_gate)
        {
            _latencies.Add((long)latency.TotalMicroseconds);
        }
    }

    /// <summary>
    /// Sends for this time. The measurement lasts until the handler has had every message, so a slow consumer lowers
    /// the rate. Throws if a message is refused or does not arrive.
    /// </summary>
    public async Task<TrafficResult> MeasureAsync(ITopic topic, TimeSpan duration, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(duration + _drainLimit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        lock (_gate)
        {
            (_latencies, _sent) = (new LatencyHistogram(), 0);
        }

        var (written, cpu, begun) = (DiskCounter.ReadWrittenBytes(), broker.ReadCpuSeconds(), time.GetTimestamp());
        try
        {
            await (workload.Callers == 0
                ? PaceAsync(topic, begun, duration, either.Token)
                : Task.WhenAll(Enumerable.Range(0, workload.Callers)
                    .Select(_ => CallAsync(topic, begun, duration, either.Token))));
            while (CountMissing() > 0)
            {
                await Task.Delay(_tick, time, either.Token);
            }
        }
        catch (OperationCanceledException exception) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException(
                $"{workload.Name}: {CountMissing()} messages did not arrive within {_drainLimit}", exception);
        }

        var (seconds, bytes) = (time.GetElapsedTime(begun).TotalSeconds, (double)_sent * MessageBytes);
        return new TrafficResult(
            _sent,
            _sent / seconds,
            _latencies.Quantile(0.99),
            (broker.ReadCpuSeconds() - cpu) * 1e3 / (bytes / 1e6),
            (DiskCounter.ReadWrittenBytes() - written) / (bytes * Copies));
    }

    private async Task CallAsync(ITopic topic, long begun, TimeSpan duration, CancellationToken cancellation)
    {
        await Task.Yield();
        var message = CreateMessage();
        do
        {
            await SendAsync(topic, message, cancellation);
        }
        while (time.GetElapsedTime(begun) < duration);
    }

    // It does not wait for acknowledgments, so a pause of the servers delays every message that is due meanwhile.
    private async Task PaceAsync(ITopic topic, long begun, TimeSpan duration, CancellationToken cancellation)
    {
        var sends = new List<Task>();
        for (var elapsed = TimeSpan.Zero; elapsed < duration; elapsed = time.GetElapsedTime(begun))
        {
            while (sends.Count <= elapsed.TotalSeconds * PacedRate)
            {
                sends.Add(SendAsync(topic, CreateMessage(), cancellation));
            }

            await Task.Delay(_tick, time, cancellation);
        }

        await Task.WhenAll(sends);
    }

    private Task SendAsync(ITopic topic, byte[] message, CancellationToken cancellation)
    {
        long number;
        lock (_gate)
        {
            number = _sent++ / (workload.IsBatched ? BatchedTogether : 1);
        }

        BinaryPrimitives.WriteInt64LittleEndian(message, time.GetTimestamp());
        return topic.SendAsync((int)(number % workload.Partitions), message, cancellation);
    }

    // Random bytes, so that no compression helps.
    private byte[] CreateMessage()
    {
        var message = new byte[MessageBytes];
        new Prng((ulong)time.GetTimestamp()).Fill(message);
        return message;
    }

    private long CountMissing()
    {
        lock (_gate)
        {
            return _sent - _latencies.Count;
        }
    }
}
