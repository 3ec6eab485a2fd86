using Grpc.Core;
using Sampan.Connections;
using Sampan.Protocol.Etcd;
using Sampan.Records;
using Sampan.Running;

namespace Sampan.Cli.Sagas;

/// <summary>Reads sagas for operators.</summary>
internal sealed class SagaReader(EtcdConnection connection)
{
    // Results are kept for an hour or longer, so there can be very many.
    private const int RecentMax = 20;

    /// <summary>Returns the names that have sagas or instances.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<IReadOnlyList<string>> ReadNamesAsync(CancellationToken cancellation)
    {
        // One key of each name is read, however many it has.
        var prefix = SagaKeys.SagasOf(connection.Root);
        var all = EtcdRange.Prefix(prefix);
        var request = new RangeRequest { Key = all.Begin, RangeEnd = all.End, Limit = 1, KeysOnly = true };
        var names = new List<string>();
        while (true)
        {
            var response = await connection.CallAsync(EtcdMethods.Range, request, connection.Limits, cancellation);
            if (response.Kvs.Count == 0)
            {
                return names;
            }

            // A key without a slash belongs to no saga. It can be the beginning of other names, so only it is skipped.
            var key = new EtcdKeyValue(response.Kvs[0]).Key;
            var parts = key[prefix.Length..].Split('/');
            if (parts is [var name, _, ..] && SagaKeys.IsName(name))
            {
                names.Add(name);
            }

            request.Key = parts.Length == 1
                ? EtcdRange.Key($"{key}\0").Begin
                : EtcdRange.Prefix($"{prefix}{parts[0]}/").End;
        }
    }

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
        var ended = results.All.Values.Select(key => EndedOf(keys, key)).OrderByDescending(saga => saga.At).ToList();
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
            .. ended.All.Values.Select(key => EndedOf(keys, key))
                .Concat(open.All.Values.Select(key => new StoredSaga
                {
                    Name = saga.Name,
                    Id = key.Key[keys.Open.Length..],
                    Open = SagaJson.ParseOpen(key),
                }))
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
        var id = key.Key[keys.Open.Length..];
        var record = SagaJson.ParseOpen(key);
        var request = requests.Find($"{keys.Requests}{id}");
        return new StoredSaga
        {
            Name = keys.Name,
            Id = id,
            Open = record,
            Revision = key.ModRevision,
            Owner = instances.GetValueOrDefault(record?.Owner ?? string.Empty),
            Request = request is null ? null : SagaJson.ParseRequest(request),
            RequestRevision = request?.ModRevision ?? 0,
        };
    }

    private static StoredSaga EndedOf(SagaKeys keys, EtcdKeyValue key) =>
        new() { Name = keys.Name, Id = key.Key[keys.Ended.Length..], Ended = SagaJson.ParseEnded(key) };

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
        return ended.All.Values.Select(key => EndedOf(keys, key)).SingleOrDefault();
    }
}
