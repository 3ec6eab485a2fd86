using System.IO.Pipelines;
using Sampan.Queue.Kafka;
using Sampan.Queue.Kafka.Connections;
using Sampan.Queue.Kafka.Requests;
using Sampan.TestClusters;
using Sampan.Testing;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: consumers that do not read their responses cannot make other consumers wait.</summary>
[Trait("Level", "Slow")]
public sealed class SlowConsumerTests : IDisposable
{
    private const int BudgetBytes = 4 << 20;

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-slow-").FullName;

    [Fact]
    public async Task Responses_shrink_and_a_stalled_connection_is_closed_when_its_memory_is_needed()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var socket = new KafkaSocket(member);
        await socket.CreateTopicAsync("t");
        for (var i = 0; i < 40; i++)
        {
            Assert.Equal(KafkaError.None, (await socket.ProduceAsync("t", KafkaFrames.Batch(100_000))).Error);
        }

        var (time, budget) = (new ManualTime(), new ByteBudget(BudgetBytes));
        var service = new KafkaService(
            [new(1, 4, 12, 12, new FetchRequest(member.Server.Queue, budget, new(1)).AnswerAsync)], time, BudgetBytes);
        var request = KafkaFrames.Request("1 4 i-1 i0 i1 i9999999 b0 #1 't #1 i0 l0 i9999999");
        var served = new List<Task<string?>>();
        while (served.Count < 8)
        {
            var (pipe, before) = (new Pipe(), service.GetUnread().Bytes);
            await pipe.Writer.WriteAsync((byte[])[0, 0, 0, (byte)request.Length, .. request]);
            served.Add(ServeAsync(pipe));
            await QueueMembers.UntilAsync(() => service.GetUnread().Bytes > before || budget.HasWaiters);
            Assert.False(budget.HasWaiters);
        }

        Assert.Equal("slow", service.GetUnread().Host);
        var other = budget.TakeAsync(BudgetBytes, CancellationToken.None).AsTask();
        Assert.False(other.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(3));
        await QueueMembers.UntilAsync(() => served.Exists(one => one.IsCompleted));
        Assert.Contains("stopped reading", await await Task.WhenAny(served), StringComparison.Ordinal);

        time.Advance(TimeSpan.FromMinutes(1));
        await Task.WhenAll([other, .. served]);
        Assert.Equal(0, service.GetUnread().Bytes);

        async Task<string?> ServeAsync(Pipe pipe)
        {
            await using var stream = new UnreadStream(pipe.Reader.AsStream());
            return await service.ServeAsync(stream, new KafkaFrames.Root(), "slow", CancellationToken.None);
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private sealed class UnreadStream(Stream requests) : MemoryStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            requests.ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            new(new TaskCompletionSource().Task.WaitAsync(cancellationToken));
    }
}
