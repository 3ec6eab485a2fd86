using Sampan.Model;
using Sampan.Queue.Backups;
using Sampan.Queue.Hosting;
using Sampan.Regions.Backups;
using Sampan.Server.Parts;

namespace Sampan.Server.KeyValues;

/// <summary>What the key-value store needs from the other parts. Any thread.</summary>
internal sealed class ServerParts(ServerMember member) : IServerParts
{
    /// <summary>The catalog of the message queue.</summary>
    public CatalogAccess Catalog => member.Queue.Store.Catalog;

    /// <summary>Returns the client URLs of the present members.</summary>
    public Task<IEnumerable<string>> ReadClientUrlsAsync(CancellationToken cancellation) =>
        member.Etcd.ReadClientUrlsAsync(cancellation);

    /// <inheritdoc/>
    public Task<bool> HasGroupAsync(GroupId group, CancellationToken cancellation) =>
        member.Etcd.HasGroupAsync(group, cancellation);

    /// <inheritdoc/>
    public IMessageBackup BeginMessages(bool hasAll, CancellationToken cancellation) =>
        new MessageBackup(member.Queue.Store, member.Host, hasAll, cancellation);

    /// <summary>The etcd keys come last, because their view would have to be disposed if a later part failed.</summary>
    public async Task<FrozenPart[]> FreezeAsync(CancellationToken cancellation)
    {
        var frozen = new List<FrozenPart?>();
        foreach (var part in member.Parts.Reverse())
        {
            frozen.Add(await part.FreezeAsync(cancellation).ConfigureAwait(false));
        }

        return [.. frozen.OfType<FrozenPart>()];
    }
}
