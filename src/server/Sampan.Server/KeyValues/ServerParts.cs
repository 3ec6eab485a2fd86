using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Backup;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Queue.Catalog;
using Sampan.Queue.Hosting;
using Sampan.Regions.Backups;

namespace Sampan.Server.KeyValues;

/// <summary>What the key-value store needs from etcd's group and the message queue. Any thread.</summary>
internal sealed class ServerParts(StoreHost host, IGroupDirectory groups, QueueStore queue) : IServerParts
{
    private readonly LocalChannel _etcd = new(EtcdGroup.Id, host);
    private readonly GroupClient _client = new(EtcdGroup.Id, groups, queue.Options.RequestTimeout, host.Time);

    /// <summary>The catalog of the message queue.</summary>
    public CatalogAccess Catalog => queue.Catalog;

    /// <summary>Returns the client URLs of the present members.</summary>
    public async Task<IEnumerable<string>> ReadClientUrlsAsync(CancellationToken cancellation)
    {
        var records = await ReadRecordsAsync(cancellation).ConfigureAwait(false);
        var members = _etcd.Group.Status.Configuration.Members.ToArray().Select(member => member.Store.Value);
        return records.Members.IntersectBy(members, record => record.ID).SelectMany(record => record.ClientURLs);
    }

    /// <inheritdoc/>
    public async Task<bool> HasGroupAsync(GroupId group, CancellationToken cancellation) =>
        (await ReadRecordsAsync(cancellation).ConfigureAwait(false)).Members.Any(record => record.ID == group.Value);

    /// <inheritdoc/>
    public async Task<FrozenPart[]> FreezeAsync(CancellationToken cancellation)
    {
        var catalog = await HasGroupAsync(CatalogAccess.Id, cancellation).ConfigureAwait(false)
            ? await queue.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false)
            : CatalogView.Empty;
        var topics = FrozenPart.Of(RecordKind.Topics, SavedTopics.Encode(catalog.Topics));
        var read = await ReadAsync(EtcdQueryKind.Backup, cancellation).ConfigureAwait(false);
        return read.View is EtcdBackup etcd
            ? [topics, new FrozenPart(RecordKind.Etcd, etcd.Measure, etcd.Write, etcd)]
            : throw new RaftException(RaftErrorCode.ReadFailed, RequestOutcome.NotApplied, "etcd's group has no state");
    }

    private async Task<MemberListResponse> ReadRecordsAsync(CancellationToken cancellation)
    {
        var read = await ReadAsync(EtcdQueryKind.MemberList, cancellation).ConfigureAwait(false);
        EtcdCodec.Decode(read.Answer, out var bytes);
        return MemberListResponse.Parser.ParseFrom(bytes.Span);
    }

    private ValueTask<ReadResult> ReadAsync(EtcdQueryKind kind, CancellationToken cancellation) =>
        _client.ReadAsync(EtcdCodec.Encode(kind, []), ReadConsistency.Linearizable, cancellation);
}
