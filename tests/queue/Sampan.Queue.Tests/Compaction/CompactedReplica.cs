using System.Text;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Compaction;
using Sampan.Queue.Machine.Records;
using Sampan.Queue.Machine.Tests.Fixture;
using Sampan.Queue.Records;

namespace Sampan.Queue.Tests.Compaction;

/// <summary>A leader and its clock. "a=1" is a value, "a" a tombstone, and "=1" a message without a key.</summary>
internal sealed class CompactedReplica : TimeProvider, IDisposable
{
    public CompactedReplica()
    {
        Replica = new TestReplica();
        Options = new()
        {
            Files = TestReplica.Small,
            Time = this,
            Expand = Decompression.Expand,
            Compress = Compression.Compress,
            HashKey = (1, 2),
        };
    }

    public TestReplica Replica { get; }

    public CompactionOptions Options { get; set; }

    public CompactionRules? Rules { get; set; } = new() { TombstoneRetentionMs = 1000 };

    public List<byte[]> Log { get; } = [];

    public PartitionStatus Status => Replica.Machine.GetStatus(TestReplica.First);

    public static byte[] Batch(string text, int compression = 0)
    {
        var messages = text.Split(' ').Select(one => one.Split('=')).Select((parts, position) =>
        {
            var message = new BatchMessage(0, 1000 + position, Key: null, Value: null, 0, default);
            message = parts[0].Length == 0 ? message : message with { Key = Encoding.UTF8.GetBytes(parts[0]) };
            return parts.Length == 1 ? message : message with { Value = Encoding.UTF8.GetBytes(parts[1]) };
        }).ToArray();
        var plain = BatchWriter.Write(messages, 1000).AsMemory(RecordBatch.HeaderBytes);
        var packed = Compression.Compress(compression, plain).Span;
        return BatchWriter.Wrap(packed, messages.Length, messages.Length, (1000, messages[^1].Timestamp), compression);
    }

    public static string Show(ReadOnlyMemory<byte> batches) => string.Join(
        ' ',
        from message in BatchParser.Split(batches).SelectMany(BatchMessageReader.Read)
        select $"{message.Offset}:{Encoding.UTF8.GetString(message.Key.GetValueOrDefault().Span)}"
            + (message.Value is { } value ? $"={Encoding.UTF8.GetString(value.Span[..1])}" : string.Empty));

    public override DateTimeOffset GetUtcNow() => new(Replica.TimeTicks, TimeSpan.Zero);

    public bool TryApply(byte[] command)
    {
        Log.Add(command);
        return !Replica.Apply(command).IsEmpty;
    }

    public void Send(byte[] batch) => TryApply(QueueCommands.Append(new PartitionBatch(TestReplica.First, batch)));

    public void Send(params string[] batches) => Array.ForEach(batches, text => Send(Batch(text)));

    public CompactionRun Plan() => new(Replica.Machine, TestReplica.First, Rules, Options);

    public CompactionRun Run(long afterMs = 0)
    {
        Replica.TimeTicks += afterMs * TimeSpan.TicksPerMillisecond;
        var run = Plan();
        Assert.True(run.Run().OfType<byte[]>().All(TryApply));
        Assert.False(Plan().IsDue);
        return run;
    }

    /// <summary>Does what is due after some time, and returns the remaining messages.</summary>
    public string Compact(long afterMs = 0)
    {
        Run(afterMs);
        return Show(Replica.ReadAll(TestReplica.First));
    }

    public void Dispose() => Replica.Dispose();
}
