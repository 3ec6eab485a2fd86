using System.Buffers.Binary;
using System.Security.Cryptography;
using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Backups;
using Sampan.Queue.Catalog;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Compaction;
using Sampan.Queue.Machine.State;
using Sampan.Queue.Machine.Uploads;
using Sampan.Regions.Backups;
using Sampan.Server.Tests.Queue;
using Sampan.Testing.Files;

namespace Sampan.Fuzz.Tests.Targets;

/// <summary>The decoders of queue regions.</summary>
internal static class QueueTargets
{
    /// <summary>The state in checkpoints, snapshots and backups.</summary>
    public static FuzzTarget State { get; } = new()
    {
        Name = "queue-state",
        Decode = bytes =>
        {
            try
            {
                return QueueState.Decode(bytes) is { } state ? () => QueueState.Join(state.Freeze().Parts) : null;
            }
            catch (InvalidDataException)
            {
                return null;
            }
        },
        Seeds = () => Commands().Concat(UploadCommands()).Append(QueueCommands.Jump(0)).Select(StateAfter),
        Seal = bytes => BinaryPrimitives.TryWriteUInt32LittleEndian(
            bytes.AsSpan(Math.Max(0, bytes.Length - 4)), Crc32C.Of(bytes.AsSpan(0, Math.Max(0, bytes.Length - 4)))),
        FixedBytes = 4 << 20,
    };

    /// <summary>The commands of a compaction. None may lead to a state that the next start refuses.</summary>
    public static FuzzTarget Compaction { get; } = new()
    {
        Name = "queue-compaction",
        Decode = bytes => QueueCommands.KindOf(bytes) is not (QueueCommandKind.Rewrite or QueueCommandKind.Replace)
            ? null
            : QueueState.Decode(StateAfter(bytes)) is not null ? () => []
            : throw new InvalidOperationException("the command has left an invalid state"),
        Seeds = Commands,
        FixedBytes = 4 << 20,
    };

    /// <summary>The same for the commands of a large batch.</summary>
    public static FuzzTarget Upload { get; } = new()
    {
        Name = "queue-upload",
        Decode = bytes => QueueCommands.KindOf(bytes) is not (QueueCommandKind.BeginUpload or QueueCommandKind.AddPart)
            ? null
            : QueueState.Decode(StateAfter(bytes)) is not null ? () => []
            : throw new InvalidOperationException("the command has left an invalid state"),
        Seeds = UploadCommands,
        FixedBytes = 4 << 20,
    };

    /// <summary>The records of messages and offsets in a backup with a correct hash.</summary>
    public static FuzzTarget Backup { get; } = new()
    {
        Name = "queue-backup",
        Decode = records =>
        {
            var files = new SimulatedFileSystem(new Prng(1));
            byte[] bytes =
                [.. BackupArchive.FirstLine, .. Record(ArchiveRecordKind.Time, [1, .. new byte[7]]), .. records];
            using (var file = files.Open("/backup", FileOpenMode.CreateNew))
            {
                file.Write(0, [.. bytes, .. SHA256.HashData(bytes)]);
            }

            try
            {
                using var backup = new BackupArchive(files, "/backup");
                var messages = new SavedMessages(backup);
                messages.Check();
                messages.Groups.ForEach(group => group.Restore(new CatalogState()));
                return () => [];
            }
            catch (StorageDamagedException)
            {
                return null;
            }
        },
        Seeds = () =>
        [
            [
                .. Record(ArchiveRecordKind.Messages, [.. SavedMessages.EncodePlace("7-0-1-1", 0), .. new byte[100]]),
                .. Record(ArchiveRecordKind.Partition, StateAfter(Commands().Last())),
            ],
            Record(ArchiveRecordKind.Offsets, new SavedGroup("g", [new("t", [new(0, 1, "")])]).Encode()),
            Record(ArchiveRecordKind.Omissions, "t: reason\n"u8),
        ],
        FixedBytes = 16 << 20,
    };

    private static PartitionId Id => new(7, 0);

    private static byte[] Record(ArchiveRecordKind kind, ReadOnlySpan<byte> bytes) =>
        [.. BackupArchive.HeaderOf(kind, bytes.Length), .. bytes];

    private static IEnumerable<byte[]> Commands() =>
    [
        new CompactionCommands(Id, 1).Rewrite(baseOffset: null, [1]),
        new CompactionCommands(Id, 1).Replace(1, 0, 1),
        new CompactionCommands(Id, 1).Replace(2, 0, 2, new FileSummary(2, 1, 0, 0, 70, Crc32C.Of(new byte[100]))),
    ];

    private static IEnumerable<byte[]> UploadCommands()
    {
        var upload = new BatchUpload(Id, KafkaFrames.BatchOf(producer: 5, sequence: 0));
        yield return upload.Plan().Single();
        upload.Accept([(byte)QueueOutcome.Incomplete, .. BitConverter.GetBytes(1L), .. BitConverter.GetBytes(61L)]);
        yield return upload.Plan().Single();
    }

    // Before the command, the partition has two closed files and a new one, and an upload has begun.
    private static byte[] StateAfter(byte[] command)
    {
        var (files, options) = (new SimulatedFileSystem(new Prng(1)), QueueOptions.Default with { FileBytes = 1 });
        using var factory = new QueueMachineFactory(files, "/queue", options, _ => { }, _ => { });
        var (machine, context) = ((QueueMachine)factory.Create(new GroupId(1)), new ApplyContext());
        var batch = new PartitionBatch(Id, KafkaFrames.Batch(valueBytes: 1));
        var begin = new CompactionCommands(Id, 0).Rewrite(baseOffset: 1, new byte[100]);
        var upload = UploadCommands().First();
        foreach (var payload in (byte[][])[QueueCommands.Append(batch, batch), begin, upload, command])
        {
            context.Begin(machine.AppliedIndex + 1, 0);
            context.Add(true);
            machine.Apply(context, [new Command(new LogId(1, context.LastIndex), 0, payload)]);
        }

        return QueueState.Join(machine.State.Freeze().Parts);
    }
}
