using Sampan.Io;
using Sampan.Queue.Backups;
using Sampan.Regions.Backups;
using Sampan.Storage.Recovery;

namespace Sampan.Server.Parts;

/// <summary>The groups with which a restored cluster begins. All members compute the same plan.</summary>
internal sealed class RestorePlan(BackupArchive backup, RestoredGroups layout)
{
    /// <summary>The backup.</summary>
    public BackupArchive Backup => backup;

    /// <summary>Its messages and offsets.</summary>
    public required SavedMessages Messages { get; init; }

    /// <inheritdoc cref="MemberRestore.SkippedOffsets"/>
    public required long? SkippedOffsets { get; init; }

    /// <summary>The data directory, which exists when the states of the groups are written.</summary>
    public required (IFileSystem Files, string Path) Target { get; init; }

    /// <summary>Distributes groups over the members.</summary>
    public RestoredGroups Layout => layout;

    /// <summary>The groups that the parts have added.</summary>
    public List<FirstGroup> Groups { get; } = [];
}
