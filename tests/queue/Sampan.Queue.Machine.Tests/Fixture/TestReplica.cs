using System.Buffers;
using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine.Uploads;
using Sampan.Testing.Files;

namespace Sampan.Queue.Machine.Tests.Fixture;

/// <summary>One replica of region q1, driven as the engine drives it.</summary>
internal sealed class TestReplica : IDisposable
{
    private readonly ApplyContext _context = new();
    private readonly IFileSystem _files;

    public TestReplica(IFileSystem? files = null, QueueOptions? options = null, string folder = "/queue")
    {
        _files = files ?? new SimulatedFileSystem(new Prng(1));
        Factory = new QueueMachineFactory(_files, folder, options ?? Small, Changed.Add, Failures.Add)
        {
            WaitForDisk = _ => WaitForDisk(),
            OnDamage = Failures.Add,
        };
        Machine = (QueueMachine)Factory.Create(Group);
    }

    public static GroupId Group => new((1UL << 33) + 1);

    public static PartitionId First => new(7, 0);

    public static QueueOptions Small => QueueOptions.Default with
    {
        FileBytes = 2000,
        IndexIntervalBytes = 400,
        OpenFilesMax = 3,
    };

    public SimulatedFileSystem Disk => (SimulatedFileSystem)_files;

    public QueueMachineFactory Factory { get; }

    public QueueMachine Machine { get; }

    public List<PartitionId> Changed { get; } = [];

    public List<Exception> Failures { get; } = [];

    public Func<bool> WaitForDisk { get; set; } = () => false;

    public long TimeTicks { get; set; } = new DateTime(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc).Ticks;

    public IReadOnlyList<string> Names => _files.DirectoryExists("/queue/q1") ? _files.List("/queue/q1") : [];

    /// <summary>A log with appends of two producers to three partitions, retries, trims and a dropped topic.</summary>
    public static List<byte[]> RandomLog(ulong seed, int length)
    {
        var (prng, log, sequences) = (new Prng(seed), new List<byte[]>(), new int[3, 2]);
        PartitionId[] partitions = [First, new(7, 1), new(8, 0)];
        while (log.Count < length)
        {
            var (at, producer, count) = (prng.NextBelow(3), prng.NextBelow(2), prng.NextBetween(1, 3));
            var batch = new TestBatch(count, prng.NextBelow(400), log.Count)
            {
                Producer = (producer, 0, sequences[at, producer]),
            };
            sequences[at, producer] += count;
            log.Add(QueueCommands.Append(new PartitionBatch(partitions[at], batch.Encode())));
            log.AddRange(prng.NextBelow(8) switch
            {
                0 => [log[prng.NextBelow(log.Count)]],
                1 => [QueueCommands.Trim(new PartitionTrim(partitions[at], sequences[at, 0], prng.Chance(1, 2)))],
                _ => (byte[][])[],
            });
        }

        log.Insert(length * 3 / 4, QueueCommands.Drop(8));
        return log;
    }

    public ReadOnlyMemory<byte> Apply(byte[] command, bool isResultWanted = true)
    {
        var index = Machine.AppliedIndex + 1;
        _context.Begin(index, TimeTicks);
        _context.Add(isResultWanted);
        Machine.Apply(_context, [new Command(new LogId(1, index), TimeTicks, command)]);
        return _context.ResultOf(0);
    }

    /// <summary>Applies the entries of a log that follow the applied index.</summary>
    public TestReplica Follow(List<byte[]> log, int lastIndex = int.MaxValue)
    {
        while ((int)Machine.AppliedIndex < Math.Min(lastIndex, log.Count))
        {
            Apply(log[(int)Machine.AppliedIndex]);
        }

        return this;
    }

    public PartitionResult Append(TestBatch batch, PartitionId? partition = null) => QueueCommands.ResultAt(
        Apply(QueueCommands.Append(new PartitionBatch(partition ?? First, batch.Encode()))).Span, 0);

    /// <summary>Applies the next commands of an upload, and returns its result if it has ended.</summary>
    public PartitionResult? Upload(BatchUpload upload, int commands = int.MaxValue)
    {
        for (var i = 0; i < commands && upload.Result is null; i++)
        {
            upload.Accept(Apply(upload.Plan().First()).Span);
        }

        return upload.Result;
    }

    public PartitionResult Trim(long offset, bool closesFile = false) =>
        QueueCommands.ResultAt(Apply(QueueCommands.Trim(new PartitionTrim(First, offset, closesFile))).Span, 0);

    public bool Checkpoint() => Machine.PrepareCheckpoint()?.Write() == true;

    public (BatchRead Read, byte[] Bytes) Read(
        long offset, int maxBytes = 1 << 20, bool atLeastOne = true, PartitionId? partition = null)
    {
        var (into, cursor) = (new ArrayBufferWriter<byte>(), default(ReadCursor));
        var read = Machine.ReadBatches(partition ?? First, offset, maxBytes, atLeastOne, ref cursor, into);
        return (read, into.WrittenSpan.ToArray());
    }

    /// <summary>Reads a whole partition, as a consumer does.</summary>
    public byte[] ReadAll(PartitionId partition)
    {
        var (into, cursor) = (new ArrayBufferWriter<byte>(), default(ReadCursor));
        var status = Machine.GetStatus(partition);
        for (var offset = status.StartOffset; offset < status.EndOffset;)
        {
            var read = Machine.ReadBatches(partition, offset, 700, atLeastOne: true, ref cursor, into);
            Assert.True(read.NextOffset > offset);
            offset = read.NextOffset;
        }

        return into.WrittenSpan.ToArray();
    }

    /// <summary>Gets the missing files of a snapshot, and returns the number of bytes that were sent.</summary>
    public long Receive(TestReplica sender, MemorySnapshot snapshot, long brokenAfterBytes = long.MaxValue)
    {
        using var source = sender.Factory.OpenAttached(Group, snapshot);
        using var sink = Factory.ReceiveAttached(Group, snapshot);
        Assert.NotNull(source);
        Assert.NotNull(sink);
        var sent = 0L;
        while (sent < brokenAfterBytes && sink.NextMissing() is var (file, start, length))
        {
            for (var at = start; at < start + length && sent < brokenAfterBytes; at += 600)
            {
                var part = new byte[Math.Min(600, start + length - at)];
                source.Read(file, at, part);
                sink.Write(file, at, part);
                sent += part.Length;
            }
        }

        return sent;
    }

    public long CatchUp(TestReplica sender)
    {
        using var snapshot = new MemorySnapshot(sender.Machine);
        var sent = Receive(sender, snapshot);
        Machine.Install(snapshot);
        return sent;
    }

    /// <summary>Compares the encoded states and all messages.</summary>
    public void AssertEquals(TestReplica expected)
    {
        Assert.Empty(Failures);
        Assert.Equal(expected.EncodeState(), EncodeState());
        foreach (var status in expected.Machine.GetPartitions())
        {
            Assert.True(expected.ReadAll(status.Partition).AsSpan().SequenceEqual(ReadAll(status.Partition)));
        }
    }

    public void FlipBit(string name, long position)
    {
        using var file = _files.Open("/queue/q1/" + name, FileOpenMode.ReadWrite);
        var one = new byte[1];
        file.Read(position, one);
        one[0] ^= 1;
        file.Write(position, one);
        file.Sync();
    }

    public TestReplica AfterPowerCut(ulong seed = 1) => new(Disk.Crash(new Prng(seed)));

    public void Dispose() => Factory.Dispose();

    private string EncodeState() => Convert.ToHexString(State.QueueState.Join(Machine.State.Freeze().Parts));
}
