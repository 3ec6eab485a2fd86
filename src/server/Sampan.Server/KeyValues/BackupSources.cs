using Sampan.Model;
using Sampan.Queue.Backups;
using Sampan.Regions.Backups;
using Sampan.Server.Parts;
using Sampan.Server.Stores;

namespace Sampan.Server.KeyValues;

/// <summary>What a backup needs besides the key-value store. Any thread.</summary>
internal sealed class BackupSources(MemberCore member, EtcdHosting etcd, IReadOnlyList<ServerPart> parts)
    : IBackupSources
{
    /// <inheritdoc/>
    public Task<bool> HasGroupAsync(GroupId group, CancellationToken cancellation) =>
        etcd.HasGroupAsync(group, cancellation);

    /// <inheritdoc/>
    public IMessageBackup BeginMessages(bool hasAll, CancellationToken cancellation) =>
        new MessageBackup(member.Queue, member.Host, hasAll, cancellation);

    /// <summary>The etcd keys come last, because their view would have to be disposed if a later part failed.</summary>
    public async Task<FrozenPart[]> FreezeAsync(CancellationToken cancellation)
    {
        var frozen = new List<FrozenPart?>();
        foreach (var part in parts.Reverse())
        {
            frozen.Add(await part.FreezeAsync(cancellation).ConfigureAwait(false));
        }

        return [.. frozen.OfType<FrozenPart>()];
    }
}
