using Sampan.Etcd.Machine.Backup;
using Sampan.Io;
using Sampan.Queue.Backups;
using Sampan.Regions.Backups;
using Sampan.Server.Discovery;

namespace Sampan.Server;

/// <summary>What a file of <c>sampan backup</c> contains.</summary>
/// <param name="Time">The point in time that it shows.</param>
/// <param name="KeyValues">The regions and keys of the key-value store, and their highest revision.</param>
/// <param name="Rules">The number of placement rules.</param>
/// <param name="Topics">The number of topics.</param>
/// <param name="Etcd">The state of etcd's group; null in a backup of embedded stores.</param>
internal sealed record BackupContents(
    DateTimeOffset Time, (int Regions, long Keys, ulong Revision) KeyValues, int Rules, int Topics, RestoredState? Etcd)
{
    /// <summary>The name of the alarm for failed and missing backups.</summary>
    public const string Alarm = "cluster.backup";

    /// <summary>The key with the time at which the next backup is overdue, in the format "u".</summary>
    public const string DueKey = $"{StoreRegistry.Root}/backup/due";

    /// <summary>The numbers of messages, and of consumer groups with offsets.</summary>
    public (long Messages, int Groups) Queue { get; init; }

    /// <summary>Sentences that say which messages the backup has, and which it lacks.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>Reads and checks a whole file.</summary>
    public static BackupContents Read(IFileSystem files, string path)
    {
        using var backup = new BackupArchive(files, path);
        var (messages, etcd) = (new SavedMessages(backup), ReadEtcd(backup));
        messages.Check();
        return new(backup.Time, backup.Count(), backup.ReadRules()?.Length ?? 0, messages.Topics.Length, etcd)
        {
            Queue = (messages.Count, messages.Groups.Count),
            Notes = etcd is null ? [] : messages.Describe(),
        };
    }

    /// <summary>Reads etcd's part of a backup; null if there is none.</summary>
    internal static RestoredState? ReadEtcd(BackupArchive backup) =>
        backup.Find(ArchiveRecordKind.Etcd) is { } record ? RestoredState.Read(new EtcdPart(backup, record)) : null;

    private sealed class EtcdPart(BackupArchive backup, BackupArchive.Place record) : IBackupSource
    {
        public long LengthBytes => record.LengthBytes;

        public int Read(long offsetBytes, Span<byte> into) => backup.Read(record, offsetBytes, into);
    }
}
