using System.Text;
using Sampan.Model;
using Sampan.Queue.Backups;
using Sampan.Regions.Backups;
using Sampan.Server.Members;
using Sampan.Server.Parts;
using Sampan.Server.Stores;

namespace Sampan.Server.KeyValues;

/// <summary>Sends backups of a cluster, and supplies what they need besides the key-value store. Any thread.</summary>
internal sealed class BackupSources(MemberCore member, EtcdPart etcd, IReadOnlyList<ServerPart> parts)
    : IBackupSources
{
    /// <summary>Sends the file of <c>sampan backup</c> in parts, with or without all messages of the queue.</summary>
    public Task SendAsync(bool hasMessages, Func<ReadOnlyMemory<byte>, Task> receive, CancellationToken cancellation) =>
        member.Host.Backups.SendAsync(
            send => new BackupRun(member.Host, member.Regions, this, send, cancellation).RunAsync(hasMessages),
            receive,
            cancellation);

    /// <inheritdoc/>
    public Task<bool> HasGroupAsync(GroupId group, CancellationToken cancellation) =>
        etcd.HasGroupAsync(group, cancellation);

    /// <inheritdoc/>
    public IMessageBackup BeginMessages(bool hasAll, CancellationToken cancellation) =>
        new MessageBackup(member.Queue, member.Host, this, hasAll, cancellation);

    /// <summary>The etcd keys come last, because their view would have to be disposed if a later part failed.</summary>
    public async Task<FrozenPart[]> FreezeAsync(CancellationToken cancellation)
    {
        var voters = await new MemberRecords(member, etcd).ListVotersAsync(cancellation).ConfigureAwait(false);
        List<FrozenPart?> frozen = [FrozenPart.Of(ArchiveRecordKind.Members, Encoding.UTF8.GetBytes(voters))];
        foreach (var part in parts.Reverse())
        {
            frozen.Add(await part.FreezeAsync(cancellation).ConfigureAwait(false));
        }

        return [.. frozen.OfType<FrozenPart>()];
    }
}
