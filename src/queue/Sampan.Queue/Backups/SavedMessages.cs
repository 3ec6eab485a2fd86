using System.Text;
using Sampan.Base;
using Sampan.Health;
using Sampan.Queue.Catalog;
using Sampan.Queue.Delays;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Format;
using Sampan.Queue.Machine.State;
using Sampan.Regions.Backups;

namespace Sampan.Queue.Backups;

/// <summary>
/// The messages and offsets in a backup. Only the list of files is in memory. A wrong record causes the exception of
/// <see cref="BackupArchive.Damaged"/>.
/// </summary>
internal sealed class SavedMessages
{
    private readonly BackupArchive _backup;

    // For each partition, the record after which the parts of its files begin.
    private readonly Dictionary<PartitionId, BackupArchive.Place?> _starts = [];

    // The ends of the partitions whose messages the backup was not meant to save.
    private readonly Dictionary<PartitionId, long> _ends = [];

    /// <summary>Reads everything except the files.</summary>
    public SavedMessages(BackupArchive backup)
    {
        (_backup, HasAll) = (backup, backup.HasAllMessages);
        Topics = SavedTopics.Decode(backup.Read(ArchiveRecordKind.Topics)) ?? throw backup.Damaged();
        var unsaved = Topics.Where(topic => !HasAll && !DeadLetters.HasWaitingMessages(topic))
            .Select(topic => topic.Id).ToHashSet();
        BackupArchive.Place? previous = null;
        foreach (var record in backup.List().Where(record => record.Kind != ArchiveRecordKind.Messages))
        {
            if (record.Kind == ArchiveRecordKind.Partition)
            {
                var partition = SavedPartitions.Decode(backup.Read(record)) is [var one] ? one : throw backup.Damaged();
                if (unsaved.Contains(partition.Id.Topic))
                {
                    _ends[partition.Id] = partition.EndOffset;
                }
                else
                {
                    Partitions[partition.Id] = partition;
                    _starts[partition.Id] = previous;
                }
            }
            else if (record.Kind == ArchiveRecordKind.Offsets)
            {
                Groups.Add(SavedGroup.Decode(backup.Read(record)) ?? throw backup.Damaged());
            }
            else if (record.Kind == ArchiveRecordKind.Omissions)
            {
                Omissions = Encoding.UTF8.GetString(backup.Read(record))
                    .Split('\n', StringSplitOptions.RemoveEmptyEntries);
            }

            previous = record;
        }
    }

    /// <summary>Whether the backup has all topics and the committed offsets.</summary>
    public bool HasAll { get; }

    /// <summary>The topics, with their IDs in the former cluster.</summary>
    public Topic[] Topics { get; }

    /// <summary>The partitions, with the topic IDs of the former cluster.</summary>
    public SortedDictionary<PartitionId, Partition> Partitions { get; } = [];

    /// <summary>The consumer groups.</summary>
    public List<SavedGroup> Groups { get; } = [];

    /// <summary>"TOPIC: reason" for each incomplete topic; null if the backup's release saved no messages.</summary>
    public string[]? Omissions { get; }

    /// <summary>The number of messages.</summary>
    public long Count => Partitions.Values.Sum(partition => partition.GetStatus().CountFrom(0));

    /// <summary>Encodes the beginning of a record with a part of a file.</summary>
    public static byte[] EncodePlace(string name, int positionBytes)
    {
        var writer = new ByteWriter();
        writer.Text(name);
        writer.Int32(positionBytes);
        return writer.Finish();
    }

    /// <summary>Encodes the names of topics, each with its reason.</summary>
    public static byte[] EncodeOmissions(IEnumerable<KeyValuePair<string, string>> topics) => Encoding.UTF8.GetBytes(
        string.Concat(topics.Select(topic => $"{topic.Key}: {topic.Value.ReplaceLineEndings(" ")}\n")));

    /// <summary>Returns a line that says which messages the backup has, and then the warnings.</summary>
    public string[] Describe() =>
    [
        HasAll ? "The backup has all messages and consumer offsets."
        : Omissions is null ? "The backup is from an earlier release, and has no messages or consumer offsets."
        : "The backup has delayed messages and dead letters, but no other messages or consumer offsets.",
        .. (Omissions ?? []).Select(line => $"Warning: the backup lacks messages of {line}."),
    ];

    /// <summary>Lets a topic without saved messages begin at its saved ends, as if it had been recreated.</summary>
    public Topic BeginAtEnds(Topic topic)
    {
        long[] ends = [.. topic.Regions.Select((_, number) => _ends.GetValueOrDefault(new(topic.Id, number)))];
        return Array.Exists(ends, end => end > 0) ? topic with { Predecessor = topic.EndAt(ends, epoch: 0) } : topic;
    }

    /// <summary>Returns the offset after the saved messages of a partition.</summary>
    public long EndOf(Topic topic, int number) =>
        Partitions.GetValueOrDefault(new PartitionId(topic.Id, number))?.MessagesEndOffset
            ?? topic.FirstOffsetOf(number);

    /// <summary>Whether the backup lacks messages of a topic with dead letters.</summary>
    public bool Lacks(string topic) =>
        Omissions?.Any(line => line.StartsWith($"{topic}:", StringComparison.Ordinal)) != false;

    /// <summary>Passes the parts of a partition's files to a receiver, and checks that they are complete.</summary>
    public void ReadFiles(Partition partition, Action<PartitionFile, int, ReadOnlyMemory<byte>> write)
    {
        var files = partition.Files.ToDictionary(file => file.Name, StringComparer.Ordinal);
        var reached = new Dictionary<PartitionFile, (int LengthBytes, uint Crc)>();
        var records = _backup.List(_starts[partition.Id]);
        foreach (var record in records.TakeWhile(one => one.Kind == ArchiveRecordKind.Messages))
        {
            var bytes = _backup.Read(record);
            var reader = ByteReader.OfSpan(bytes);
            var name = reader.Raw(reader.Byte());
            var position = reader.Int32();

            // An omitted partition can have left parts, even with the same name.
            if (!reader.IsDamaged && files.TryGetValue(Encoding.ASCII.GetString(name), out var file))
            {
                var part = bytes.AsMemory(1 + name.Length + 4);
                var (length, crc) = position == 0 ? default : reached.GetValueOrDefault(file);
                if (position == length && part.Length <= file.LengthBytes - length)
                {
                    reached[file] = (length + part.Length, Crc32C.Append(crc, part.Span));
                    write(file, position, part);
                }
            }
        }

        if (partition.Files.Exists(file => reached.GetValueOrDefault(file) != (file.LengthBytes, file.Crc)))
        {
            throw _backup.Damaged();
        }
    }

    /// <summary>Reads all files, as a restore does.</summary>
    public void Check()
    {
        foreach (var partition in Partitions.Values)
        {
            ReadFiles(partition, static (_, _, _) => { });
        }
    }
}
