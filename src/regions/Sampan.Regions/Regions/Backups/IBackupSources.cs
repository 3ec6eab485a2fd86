using Sampan.Model;

namespace Sampan.Regions.Backups;

/// <summary>What a member of <c>sampan server</c> adds to a backup. All reads are linearizable.</summary>
internal interface IBackupSources
{
    /// <summary>Whether the cluster has created a group that exists only on demand.</summary>
    Task<bool> HasGroupAsync(GroupId group, CancellationToken cancellation);

    /// <summary>Freezes its parts, while the writes of all regions wait.</summary>
    Task<FrozenPart[]> FreezeAsync(CancellationToken cancellation);

    /// <summary>Begins the backup of all messages, or else of the delayed messages and dead letters.</summary>
    IMessageBackup BeginMessages(bool hasAll, CancellationToken cancellation);
}
