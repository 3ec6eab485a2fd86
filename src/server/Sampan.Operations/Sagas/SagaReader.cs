using Grpc.Core;
using Sampan.Records;
using Sampan.Running;

namespace Sampan.Operations.Sagas;

/// <summary>Reads sagas for operators.</summary>
internal sealed class SagaReader(EtcdConnection connection)
{
    // Results are kept for an hour or longer, so there can be very many.
    private const int RecentMax = 20;

    /// <summary>Returns the names that have sagas or instances.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<IReadOnlyList<string>> ReadNamesAsync(CancellationToken cancellation) =>
        await connection.ListNamesAsync(SagaKeys.SagasOf(connection.Root), SagaKeys.IsName, cancellation);

    /// <summary>
    /// Returns the open sagas with a name, those that need a person first, and then the last ones that have ended.
    /// </summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<IReadOnlyList<StoredSaga>> ReadAsync(string name, CancellationToken cancellation)
    {
        // A saga that ends between the two reads is found by both. Its result counts.
        var keys = new SagaKeys(connection.Root, name);
        var open = await connection.ReadAsync(
            EtcdRange.Prefix(keys.Open), ConnectedCluster.PageKeysMax, connection.Limits, cancellation);
        var results = await connection.ReadNewestAsync(
            EtcdRange.Prefix(keys.Ended), createRevision: 0, RecentMax, cancellation);
        var instances = await ReadInstancesAsync(keys, cancellation);
        var requests = await connection.ReadAsync(EtcdRange.Prefix(keys.Requests), cancellation);
        var ended = results.All.Values.Select(key => StoredSaga.OfEnded(keys, key))
            .OrderByDescending(saga => saga.At).ToList();
        var known = ended.Where(saga => saga.Ended is not null).Select(saga => saga.Id)
            .ToHashSet(StringComparer.Ordinal);
        return
        [
            .. open.All.Values.Select(key => OpenOf(keys, key, instances, requests))
                .Where(saga => !known.Contains(saga.Id))
                .OrderBy(saga => saga.Rank).ThenBy(saga => saga.At)
                .ThenBy(saga => saga.Id, StringComparer.Ordinal),
            .. ended,
        ];
    }

    /// <summary>Returns the UUIDs of all open sagas and of all results.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<HashSet<string?>> ReadUuidsAsync(CancellationToken cancellation)
    {
        var found = new HashSet<string?>(StringComparer.Ordinal);
        foreach (var keys in (await ReadNamesAsync(cancellation)).Select(name => new SagaKeys(connection.Root, name)))
        {
            found.UnionWith((await ReadAllAsync(keys.Open)).Select(key => SagaJson.ParseOpen(key)?.Uuid));
            found.UnionWith((await ReadAllAsync(keys.Ended)).Select(key => SagaJson.ParseEnded(key)?.Uuid));
        }

        return found;

        async Task<IEnumerable<EtcdKeyValue>> ReadAllAsync(string prefix) => (await connection.ReadAsync(
            EtcdRange.Prefix(prefix), ConnectedCluster.PageKeysMax, connection.Limits, cancellation)).All.Values;
    }

    /// <summary>Returns the sagas with an ID, one for each name at most.</summary>
    /// <param name="name">The name; null for all names.</param>
    /// <param name="id">The ID.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<IReadOnlyList<StoredSaga>> FindAsync(string? name, string id, CancellationToken cancellation)
    {
        var names = name is null ? await ReadAllowedNamesAsync(id, cancellation) : [name];
        var found = await Task.WhenAll(names.Select(one => FindOneAsync(one, id, cancellation)));
        return [.. found.OfType<StoredSaga>()];
    }

    /// <summary>Returns the sagas that other tenants have started with the same ID.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<IReadOnlyList<StoredSaga>> FindOtherTenantsAsync(StoredSaga saga, CancellationToken cancellation)
    {
        var (keys, prefix) = (new SagaKeys(connection.Root, saga.Name), TenantIds.PrefixOf(saga.Id));
        var open = await connection.ReadAsync(EtcdRange.Prefix(keys.Open + prefix), cancellation);
        var ended = await connection.ReadAsync(EtcdRange.Prefix(keys.Ended + prefix), cancellation);
        return
        [
            .. ended.All.Values.Select(key => StoredSaga.OfEnded(keys, key))
                .Concat(open.All.Values.Select(key => StoredSaga.OfOpen(keys, key)))
                .Where(other => string.Equals(other.Open?.Id ?? other.Ended?.Id, saga.Id, StringComparison.Ordinal))
                .DistinctBy(other => other.Id, StringComparer.Ordinal),
        ];
    }

    /// <summary>Returns the names of the running instances by their sessions.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<IReadOnlyDictionary<string, string>> ReadInstancesAsync(
        SagaKeys keys, CancellationToken cancellation)
    {
        var found = await connection.ReadAsync(EtcdRange.Prefix(keys.Instances), cancellation);
        return found.All.Values.ToDictionary(
            key => key.Key[keys.Instances.Length..], key => key.Text, StringComparer.Ordinal);
    }

    private static StoredSaga OpenOf(
        SagaKeys keys, EtcdKeyValue key, IReadOnlyDictionary<string, string> instances, EtcdKeys requests)
    {
        var saga = StoredSaga.OfOpen(keys, key);
        var request = requests.Find($"{keys.Requests}{saga.Id}");
        return saga with
        {
            Owner = instances.GetValueOrDefault(saga.Open?.Owner ?? string.Empty),
            Request = request is null ? null : SagaJson.ParseRequest(request),
            RequestRevision = request?.ModRevision ?? 0,
        };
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

    private async Task<StoredSaga?> FindOneAsync(string name, string id, CancellationToken cancellation)
    {
        var keys = new SagaKeys(connection.Root, name);
        var open = await connection.ReadAsync(EtcdRange.Key($"{keys.Open}{id}"), cancellation);
        if (open.All.Count > 0)
        {
            var instances = await ReadInstancesAsync(keys, cancellation);
            var requests = await connection.ReadAsync(EtcdRange.Key($"{keys.Requests}{id}"), cancellation);
            return OpenOf(keys, open.All.Values.Single(), instances, requests);
        }

        var ended = await connection.ReadAsync(EtcdRange.Key($"{keys.Ended}{id}"), cancellation);
        return ended.All.Values.Select(key => StoredSaga.OfEnded(keys, key)).SingleOrDefault();
    }
}
