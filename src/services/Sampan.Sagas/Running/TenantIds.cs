using System.Security.Cryptography;
using System.Text;
using Sampan.Records;
using Sampan.Tenants;

namespace Sampan.Running;

/// <summary>Finds the saga that a tenant means with an ID. Any thread.</summary>
/// <remarks>
/// The first saga with an ID has that ID as its key, where operators look for it. If another
/// tenant uses the ID at the same time, its saga has the key <c>ID@TENANT</c>. A tenant never has both:
/// <list type="number">
/// <item>A start with the first key requires that the tenant's second key is free.</item>
/// <item>A start with the second key requires that the other tenant's saga still has the first key.</item>
/// </list>
/// </remarks>
internal sealed class TenantIds(SagaContext context)
{
    // An attempt fails only if the saga of the other tenant has changed meanwhile.
    private const int AttemptsMax = 400;

    /// <summary>Starts a saga unless the tenant has one with this ID. Returns its key.</summary>
    /// <exception cref="SagaConflictException">Other sagas have both keys.</exception>
    public async Task<(string Key, SagaStart Start)> StartAsync(
        SagaSession session, Tenant tenant, string id, SagaRecord record, CancellationToken stop)
    {
        var second = SecondKeyOf(id, tenant);
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            var own = await ReadAsync(second, stop).ConfigureAwait(false);
            var hasOwn = own is not null && own.IsOf(tenant, id);
            var first = hasOwn ? null : await ReadAsync(id, stop).ConfigureAwait(false);
            var isFirst = !hasOwn && (first is null || first.IsOf(tenant, id));
            if (!isFirst && !hasOwn && own is not null)
            {
                throw new SagaConflictException(
                    $"Other tenants have sagas with the IDs \"{id}\" and \"{second}\". Use another ID.");
            }

            var (key, other, seen) = isFirst ? (id, second, own) : (second, id, first);
            UsedKey[] required = seen is not null
                ? [seen.Stored]
                : [new($"{context.Keys.Open}{other}", 0), new($"{context.Keys.Ended}{other}", 0)];
            var start = hasOwn
                ? new SagaStart(session.Find(second), own?.Open, own?.Ended)
                : await session.StartAsync(key, isFirst ? record : record with { Id = id }, required, stop)
                    .ConfigureAwait(false);
            if (start != default && new Found(key, default, start.Open, start.Ended).IsOf(tenant, id))
            {
                return (key, start);
            }
        }

        throw new EtcdException($"The ID \"{id}\" keeps changing its saga. Retry.", Grpc.Core.StatusCode.Aborted);
    }

    /// <summary>Returns the saga of a tenant, or that of any tenant for a caller without one; null if none.</summary>
    /// <exception cref="InvalidOperationException">The caller has no tenant, and several use the ID.</exception>
    public async Task<Found?> FindAsync(Tenant? tenant, string id, CancellationToken stop)
    {
        if (tenant is not null)
        {
            var own = await ReadAsync(SecondKeyOf(id, tenant), stop).ConfigureAwait(false);
            return own is not null && own.IsOf(tenant, id) ? own
                : await ReadAsync(id, stop).ConfigureAwait(false) is { } first && first.IsOf(tenant, id) ? first : null;
        }

        List<Found> all = await ReadAsync(id, stop).ConfigureAwait(false) is { } plain ? [plain] : [];
        foreach (var prefix in (string[])[context.Keys.Open, context.Keys.Ended])
        {
            var keys = await context.Cluster.ReadAsync(EtcdRange.Prefix($"{prefix}{PrefixOf(id)}"), stop)
                .ConfigureAwait(false);
            all.AddRange(keys.All.Values.Select(key => Parse(key, prefix)).OfType<Found>()
                .Where(one => string.Equals(one.Id, id, StringComparison.Ordinal)));
        }

        return all.DistinctBy(one => one.Uuid, StringComparer.Ordinal).Count() <= 1
            ? all.LastOrDefault()
            : throw new InvalidOperationException(
                $"Several tenants have a saga with the ID \"{id}\". Choose one with CurrentTenant.Enter.");
    }

    /// <summary>Returns the beginning of the second keys of an ID.</summary>
    public static string PrefixOf(string id) => $"{(id.Length <= 128 ? id : HashOf(id))}@";

    /// <summary>Returns <c>ID@TENANT</c> for the saga with the first key, which tells it apart in commands.</summary>
    public static string FullIdOf(string id, Tenant? tenant) => $"{id}@{(tenant is null ? null : NameOf(tenant))}";

    /// <summary>Returns the ID of a saga for operators, with its tenant if other tenants can use the ID too.</summary>
    public static string ShownIdOf(OpenSaga saga) =>
        saga.Record.Id is null && !string.Equals(saga.Id, saga.Record.Uuid, StringComparison.Ordinal)
        && Tenant.Parse(saga.Record.Tenant) is { IsUser: false } tenant
            ? FullIdOf(saga.Id, tenant)
            : saga.Id;

    // The key must be a valid ID, so long IDs and unusual names are replaced by their hashes.
    private static string SecondKeyOf(string id, Tenant tenant) => PrefixOf(id) + NameOf(tenant);

    private static string NameOf(Tenant tenant) =>
        tenant.Name.Length < 64 && SagaKeys.IsId(tenant.Name) ? tenant.Name : HashOf(tenant.Name);

    private static string HashOf(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16));

    // A saga can end between the two reads, but an ended one never opens again.
    private async Task<Found?> ReadAsync(string key, CancellationToken stop)
    {
        foreach (var prefix in (string[])[context.Keys.Open, context.Keys.Ended])
        {
            var keys = await context.Cluster.ReadAsync(EtcdRange.Key($"{prefix}{key}"), stop).ConfigureAwait(false);
            if (keys.Find($"{prefix}{key}") is { } stored && Parse(stored, prefix) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    private Found? Parse(EtcdKeyValue key, string prefix)
    {
        var isOpen = string.Equals(prefix, context.Keys.Open, StringComparison.Ordinal);
        var (open, ended) = isOpen ? (SagaJson.ParseOpen(key), (EndedSaga?)null) : (null, SagaJson.ParseEnded(key));
        return open is null && ended is null
            ? null
            : new Found(key.Key[prefix.Length..], new(key.Key, key.ModRevision), open, ended);
    }

    /// <summary>An open or an ended saga.</summary>
    /// <param name="Key">The ID in its key.</param>
    /// <param name="Stored">Its whole key, with the revision.</param>
    /// <param name="Open">The record, if it is open.</param>
    /// <param name="Ended">The result, if it has ended.</param>
    internal sealed record Found(string Key, UsedKey Stored, SagaRecord? Open, EndedSaga? Ended)
    {
        public string? Uuid => Open?.Uuid ?? Ended?.Uuid;

        public string? Id => Open?.Id ?? Ended?.Id;

        /// <summary>
        /// Whether a tenant means this saga with an ID. Sagas without a tenant, and generated IDs, belong to all.
        /// </summary>
        public bool IsOf(Tenant caller, string id) =>
            Tenant.Parse(Open?.Tenant ?? Ended?.Tenant) is not { IsUser: false } owner
            || string.Equals(Uuid, id, StringComparison.Ordinal)
            || (owner.Is(caller) && string.Equals(Id ?? Key, id, StringComparison.Ordinal));
    }
}
