using System.Runtime.CompilerServices;
using Grpc.Core;
using Sampan.Earlier;
using Sampan.Persistence;
using Sampan.Records;
using Sampan.Running;

namespace Sampan.Operations.Sagas;

/// <summary>Reads sagas for operators. The methods throw an <see cref="EtcdException"/>.</summary>
/// <param name="cluster">The etcd keys, which have the names of the sagas.</param>
/// <param name="storage">The key-value store.</param>
internal sealed class SagaReader(ClusterAccess cluster, ISagaStorage storage)
{
    private const int RecentMax = 20;
    private const int PageSagas = 500;

    /// <summary>The connection, the user and the clock.</summary>
    public ClusterAccess Cluster => cluster;

    private EtcdConnection Connection => cluster.Connection;

    /// <summary>Returns the names that have had an instance.</summary>
    public async Task<IReadOnlyList<string>> ReadNamesAsync(CancellationToken cancellation) =>
        await Connection.ListNamesAsync(SagaKeys.SagasOf(Connection.Root), SagaKeys.IsName, cancellation);

    /// <summary>
    /// Returns the sagas with a name. Those of version 0.4 are etcd keys until an instance moves them.
    /// </summary>
    public async Task<ISagaRecords> OpenAsync(string name, CancellationToken cancellation)
    {
        var keys = new SagaKeys(Connection.Root, name);
        var moved = new EarlierKeys(keys).Moved;
        var found = await Connection.ReadAsync(EtcdRange.Key(moved), cancellation);
        return found.Find(moved)?.Text is EarlierKeys.Done
            ? new SagaStore(keys, storage, Connection.Warnings)
            : new EarlierRecords(Connection, keys);
    }

    /// <summary>Describes a saga that was read.</summary>
    public StoredSaga Describe(ISagaRecords records, FoundSaga found)
    {
        var hasOwner = found.Record is { Owner.Length: > 0 } record
            && (records is EarlierRecords || record.Due > cluster.Time.GetUtcNow());
        return new StoredSaga(records, found) { Owner = hasOwner ? found.Record?.Owner.Split('/')[0] : null };
    }

    /// <summary>
    /// Returns open sagas with a name, those that need a person first, and then the last ones that have ended. The
    /// number is that of the open sagas that the limit has omitted.
    /// </summary>
    public async Task<(List<StoredSaga> Sagas, long Omitted)> ReadAsync(
        string name, int limit, CancellationToken cancellation)
    {
        var records = await OpenAsync(name, cancellation);
        var open = await ListAsync(records, SagaSelection.Open, cancellation).Take(limit).ToListAsync(cancellation);
        var omitted = 0L;
        if (open.Count == limit)
        {
            var failing = await ListAsync(records, SagaSelection.Failing, cancellation).Take(limit)
                .ToListAsync(cancellation);
            open = [.. failing.UnionBy(open, saga => saga.Id, StringComparer.Ordinal)];
            omitted = Math.Max(0, await records.CountOpenAsync(cancellation) - open.Count);
        }

        // A saga that ends between the two reads is found by both. Its result counts.
        var page = await records.ListAsync(SagaSelection.Finished, position: null, RecentMax, cancellation);
        var ended = page.Sagas.Select(found => Describe(records, found)).ToList();
        var known = ended.Where(saga => saga.Ended is not null).Select(saga => saga.Id);
        return ([.. StoredSaga.Sort(open.ExceptBy(known, saga => saga.Id, StringComparer.Ordinal)), .. ended], omitted);
    }

    /// <summary>Returns all sagas of a list.</summary>
    public async IAsyncEnumerable<StoredSaga> ListAsync(
        ISagaRecords records, SagaSelection selection, [EnumeratorCancellation] CancellationToken cancellation)
    {
        string? position = null;
        do
        {
            var page = await records.ListAsync(selection, position, PageSagas, cancellation);
            foreach (var found in page.Sagas)
            {
                yield return Describe(records, found);
            }

            position = page.Next;
        }
        while (position is not null);
    }

    /// <summary>Returns the UUIDs of all open sagas, and of those that have finished since a time.</summary>
    public async Task<HashSet<string>> ReadUuidsAsync(DateTimeOffset since, CancellationToken cancellation)
    {
        var uuids = new HashSet<string>(StringComparer.Ordinal);
        foreach (var name in await ReadNamesAsync(cancellation))
        {
            var records = await OpenAsync(name, cancellation);
            var finished = ListAsync(records, SagaSelection.Finished, cancellation)
                .TakeWhile(saga => !(saga.At < since));
            await foreach (var saga in ListAsync(records, SagaSelection.Open, cancellation).Concat(finished))
            {
                uuids.UnionWith(saga.Record is { } record ? [record.Uuid, .. record.Replaced ?? []] : []);
            }
        }

        return uuids;
    }

    /// <summary>Returns the sagas with an ID, one for each name at most.</summary>
    /// <param name="name">The name; null for all names.</param>
    /// <param name="id">The ID.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<IReadOnlyList<StoredSaga>> FindAsync(string? name, string id, CancellationToken cancellation)
    {
        var names = name is null ? await ReadAllowedNamesAsync(id, cancellation) : [name];
        var found = await Task.WhenAll(names.Select(FindOneAsync));
        return Array.FindAll(found, saga => saga.Found.Revision > 0);

        async Task<StoredSaga> FindOneAsync(string one)
        {
            var records = await OpenAsync(one, cancellation);
            return Describe(records, await records.ReadAsync(id, cancellation));
        }
    }

    /// <summary>Returns the sagas that other tenants have started with the same ID.</summary>
    public async Task<IReadOnlyList<StoredSaga>> FindOtherTenantsAsync(StoredSaga saga, CancellationToken cancellation)
    {
        var found = await saga.Records.ReadOfTenantsAsync(TenantIds.PrefixOf(saga.Id), cancellation);
        return
        [
            .. found.Where(other => string.Equals(other.Record?.Id, saga.Id, StringComparison.Ordinal))
                .Select(other => Describe(saga.Records, other)),
        ];
    }

    private async Task<IReadOnlyList<string>> ReadAllowedNamesAsync(string id, CancellationToken cancellation)
    {
        try
        {
            return await ReadNamesAsync(cancellation);
        }
        catch (EtcdException exception) when (exception.Code == StatusCode.PermissionDenied)
        {
            throw new EtcdException(
                $"The user may not search all sagas for {id}: write the name too, as in transfer {id}.", exception);
        }
    }
}
