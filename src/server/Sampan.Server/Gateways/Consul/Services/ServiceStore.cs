using Sampan.Registry;

namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>
/// Writes the services that clients register. All state is in the cluster, so a service can use any server, and its TTL
/// ends even if no server runs. Any thread.
/// </summary>
internal sealed class ServiceStore(EtcdConnection connection)
{
    private readonly ClusterRequests _requests = new(connection);
    private readonly string _prefix = new ConsulKeys(connection.Root).Services;
    private readonly RegistryKeys _registry = new(connection.Root);

    /// <summary>Returns all services with their keys.</summary>
    public async Task<IReadOnlyList<StoredService>> ReadAllAsync(CancellationToken cancellation)
    {
        var keys = await connection.ReadAsync(EtcdRange.Prefix(_prefix), cancellation).ConfigureAwait(false);
        return
        [
            .. from key in keys.All.Values.OrderBy(key => key.Key, StringComparer.Ordinal)
                let service = ServiceRecords.Read(key)
                where service is not null
                select new StoredService(key, service),
        ];
    }

    /// <summary>
    /// Registers a service. It replaces one with the same ID, and one with the same name, address and port: that one
    /// has crashed, because its port was free. Clients repeat registrations, so a check keeps its state.
    /// </summary>
    public async Task RegisterAsync(ConsulService service, CancellationToken cancellation)
    {
        var lease = service.Checks.Count == 0
            ? 0
            : await GrantLeaseAsync(service, cancellation).ConfigureAwait(false);
        await ReplaceLoopbackAsync(service, cancellation).ConfigureAwait(false);
        while (true)
        {
            // A wrong value is replaced too, so the revision is that of the key.
            var key = await ReadAsync(_prefix + service.Id, cancellation).ConfigureAwait(false);
            var before = ServiceOf(key);
            if (before is not null
                && !string.Equals(KeyOf(before.Service), KeyOf(service), StringComparison.Ordinal))
            {
                await DeregisterAsync(service.Id, cancellation).ConfigureAwait(false);
            }
            else
            {
                var next = await KeepStateAsync(service with { Lease = lease }, before?.Service, cancellation)
                    .ConfigureAwait(false);
                if (await TryWriteAsync(next, key?.ModRevision ?? 0, cancellation).ConfigureAwait(false))
                {
                    await EndAsync(before, cancellation).ConfigureAwait(false);
                    return;
                }
            }
        }
    }

    /// <summary>Removes a service. Returns false if there is none with this ID.</summary>
    public Task<bool> DeregisterAsync(string id, CancellationToken cancellation) =>
        DeregisterAsync(id, long.MaxValue, cancellation);

    /// <summary>
    /// Removes a service. Returns false if there is none with this ID, or if it was changed after the given revision.
    /// </summary>
    public async Task<bool> DeregisterAsync(string id, long revision, CancellationToken cancellation)
    {
        while (true)
        {
            if (await FindAsync(id, cancellation).ConfigureAwait(false) is not { } found
                || found.Key.ModRevision > revision)
            {
                return false;
            }

            var instance = await ReadAsync(KeyOf(found.Service), cancellation).ConfigureAwait(false);
            var own = instance is not null && IsOf(instance, id) ? instance : null;
            if (own is not null && InstanceRecord.Read(own) is not { State: InstanceState.Draining })
            {
                // Without this state, callers take the deletion for a fault, and can use the instance for some time.
                var value = ServiceRecords.WriteInstance(found.Service, InstanceState.Draining);
                await connection.WriteAsync(
                    new EtcdTransaction().Put(own.Key, value, own.ModRevision, own.Lease), cancellation)
                    .ConfigureAwait(false);
                continue;
            }

            var change = new EtcdTransaction().Delete(found.Key.Key, found.Key.ModRevision);
            if (own is not null)
            {
                change.Delete(own.Key, own.ModRevision);
            }

            if ((await connection.WriteAsync(change, cancellation).ConfigureAwait(false)).IsApplied)
            {
                await EndAsync(found, cancellation).ConfigureAwait(false);
                return true;
            }
        }
    }

    /// <summary>
    /// Stores the state of a check, and begins the TTL of the service again. Returns false if the service or the check
    /// was removed.
    /// </summary>
    public async Task<bool> ReportAsync(
        StoredService? found, string checkId, Func<ConsulCheck, ConsulCheck> report, CancellationToken cancellation)
    {
        while (found is { Key: var key, Service: var service } && service.FindCheck(checkId) is { } before)
        {
            var next = report(before);
            var isAlive = await _requests.RenewLeaseAsync(service.Lease, cancellation).ConfigureAwait(false);

            // Earlier releases have written the key with a lease, which could end while no server runs.
            if (isAlive && next == before && key.Lease == 0)
            {
                return true;
            }

            var changed = service with
            {
                Checks = [.. service.Checks.Select(check => check == before ? next : check)],
                Lease = isAlive ? service.Lease : await GrantLeaseAsync(service, cancellation).ConfigureAwait(false),
            };
            if (await TryWriteAsync(changed, key.ModRevision, cancellation).ConfigureAwait(false))
            {
                return true;
            }

            found = await FindAsync(service.Id, cancellation).ConfigureAwait(false);
        }

        return false;
    }

    /// <summary>Finds a service by its ID in the cluster.</summary>
    public async Task<StoredService?> FindAsync(string id, CancellationToken cancellation) =>
        ServiceOf(await ReadAsync(_prefix + id, cancellation).ConfigureAwait(false));

    /// <summary>Finds a service by its ID, as a client on this computer knows it.</summary>
    public async Task<StoredService?> FindAsync(string id, string node, CancellationToken cancellation) =>
        await FindAsync(ConsulService.IdOn(node, id), cancellation).ConfigureAwait(false)
        ?? await FindAsync(id, cancellation).ConfigureAwait(false);

    /// <summary>Finds a service by the ID of a check, as a client on this computer knows it.</summary>
    public async Task<StoredService?> FindCheckAsync(string check, string node, CancellationToken cancellation)
    {
        // The usual ID needs no search.
        if (check.StartsWith(CheckRequests.Prefix, StringComparison.Ordinal)
            && await FindAsync(check[CheckRequests.Prefix.Length..], node, cancellation).ConfigureAwait(false)
                is { } usual && usual.Service.FindCheck(check) is not null)
        {
            return usual;
        }

        var all = await ReadAllAsync(cancellation).ConfigureAwait(false);
        return all.Where(found => found.Service.IsOn(node) && found.Service.FindCheck(check) is not null)
            .MaxBy(found => found.Service.Node is not null);
    }

    private string KeyOf(ConsulService service) =>
        _registry.ServicesOf(service.RegistryName) + service.InstanceName;

    private static StoredService? ServiceOf(EtcdKeyValue? key) =>
        key is not null && ServiceRecords.Read(key) is { } service ? new StoredService(key, service) : null;

    private static bool IsOf(EtcdKeyValue instance, string id) =>
        string.Equals(ServiceRecords.ReadInstance(instance)?.Id, id, StringComparison.Ordinal);

    private async Task<EtcdKeyValue?> ReadAsync(string key, CancellationToken cancellation) =>
        (await connection.ReadAsync(EtcdRange.Key(key), cancellation).ConfigureAwait(false)).Find(key);

    // Earlier releases have registered the services of a computer without it, and by default with a loopback
    // address.
    private async Task ReplaceLoopbackAsync(ConsulService service, CancellationToken cancellation)
    {
        if (service.Node is not null
            && await FindAsync(service.ClientId, cancellation).ConfigureAwait(false) is { Service.Record: var before }
            && before.Uris.Values.All(uri => uri.IsLoopback))
        {
            await DeregisterAsync(service.ClientId, cancellation).ConfigureAwait(false);
        }
    }

    // A service that works reports its state more often than the longest TTL.
    private Task<long> GrantLeaseAsync(ConsulService service, CancellationToken cancellation) =>
        _requests.GrantLeaseAsync(service.Checks.Max(check => check.Ttl), cancellation);

    private async Task<ConsulService> KeepStateAsync(
        ConsulService service, ConsulService? before, CancellationToken cancellation) =>
        before is not null
        && await ReadAsync(KeyOf(before), cancellation).ConfigureAwait(false) is { } running
        && IsOf(running, before.Id)
            ? service with
            {
                Checks =
                [
                    .. service.Checks.Select(check => before.FindCheck(check.Id) is { } old
                        ? check with { Status = old.Status, Output = old.Output }
                        : check),
                ],
            }
            : service;

    private async Task<bool> TryWriteAsync(ConsulService service, long revision, CancellationToken cancellation)
    {
        var key = KeyOf(service);
        var instance = await ReadAsync(key, cancellation).ConfigureAwait(false);
        var change = new EtcdTransaction().Put(_prefix + service.Id, ServiceRecords.Write(service), revision);

        // Before its first report, an instance does not work yet. If callers knew it, they could use it, because they
        // also use failed instances if most have failed.
        var state = service.Record.State;
        if (state == InstanceState.Ready || instance is not null)
        {
            change.Put(
                key, ServiceRecords.WriteInstance(service, state), instance?.ModRevision ?? 0, service.Lease);
        }

        if (instance is not null && ServiceRecords.ReadInstance(instance)?.Id is { } other
            && !string.Equals(other, service.Id, StringComparison.Ordinal)
            && await ReadAsync(_prefix + other, cancellation).ConfigureAwait(false) is { } replaced)
        {
            change.Delete(replaced.Key, replaced.ModRevision);
        }

        return (await connection.WriteAsync(change, cancellation).ConfigureAwait(false)).IsApplied;
    }

    // Ends the leases of a service that no longer uses them.
    private async Task EndAsync(StoredService? before, CancellationToken cancellation)
    {
        foreach (var lease in new[] { before?.Service.Lease ?? 0, before?.Key.Lease ?? 0 }.Where(lease => lease != 0))
        {
            await _requests.RevokeLeaseAsync(lease, cancellation).ConfigureAwait(false);
        }
    }
}
