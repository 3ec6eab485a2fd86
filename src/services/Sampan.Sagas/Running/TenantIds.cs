using System.Security.Cryptography;
using System.Text;
using Sampan.Persistence;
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
internal static class TenantIds
{
    /// <summary>Returns the tenant whose IDs differ from those of others; null for none, and for a user.</summary>
    public static Tenant? OwnerOf(string? tenant) => Tenant.Parse(tenant) is { IsUser: false } own ? own : null;

    /// <summary>Returns the key of a new saga if no saga has its ID, and the key that must be absent too.</summary>
    public static (FoundSaga Own, FoundSaga? Other) Expect(Tenant? tenant, string id) =>
        (FoundSaga.Absent(id), tenant is null ? null : FoundSaga.Absent(SecondKeyOf(id, tenant)));

    /// <summary>Reads the key that a start of a tenant uses, and the key that must stay as it is.</summary>
    /// <exception cref="SagaConflictException">Other sagas have both keys.</exception>
    public static async Task<(FoundSaga Own, FoundSaga? Other)> ReadAsync(
        ISagaRecords records, Tenant? tenant, string id, CancellationToken stop)
    {
        if (tenant is null)
        {
            return (await records.ReadAsync(id, stop).ConfigureAwait(false), null);
        }

        var (first, second) = await ReadBothAsync(records, tenant, id, stop).ConfigureAwait(false);
        if (IsOf(second, tenant, id))
        {
            return (second, null);
        }

        if (first.Record is null || IsOf(first, tenant, id))
        {
            return (first, second);
        }

        return second.Record is null ? (second, first) : throw new SagaConflictException(
            $"Other tenants have sagas with the IDs \"{id}\" and \"{second.Id}\". Use another ID.");
    }

    /// <summary>Returns the saga of a tenant, or that of any tenant for a caller without one; null if none.</summary>
    /// <exception cref="InvalidOperationException">The caller has no tenant, and several use the ID.</exception>
    public static async Task<SagaEntry?> FindAsync(
        ISagaRecords records, Tenant? tenant, string id, CancellationToken stop)
    {
        if (tenant is not null)
        {
            var (first, second) = await ReadBothAsync(records, tenant, id, stop).ConfigureAwait(false);
            return ((FoundSaga[])[second, first]).FirstOrDefault(found => IsOf(found, tenant, id)).Entry;
        }

        return await FindAllAsync(records, id, stop).ConfigureAwait(false) switch
        {
            [] => null,
            [var only] => only,
            _ => throw new InvalidOperationException(
                $"Several tenants have a saga with the ID \"{id}\". Choose one with CurrentTenant.Enter."),
        };
    }

    /// <summary>Returns the sagas of all tenants with an ID.</summary>
    public static async Task<List<SagaEntry>> FindAllAsync(ISagaRecords records, string id, CancellationToken stop)
    {
        var reading = records.ReadOfTenantsAsync(PrefixOf(id), stop);
        var plain = records.ReadAsync(id, stop);
        await Task.WhenAll(reading, plain).ConfigureAwait(false);
        var others = (await reading.ConfigureAwait(false))
            .Where(found => string.Equals(found.Record?.Id, id, StringComparison.Ordinal));
        return [.. others.Prepend(await plain.ConfigureAwait(false)).Select(found => found.Entry).OfType<SagaEntry>()];
    }

    /// <summary>Returns the beginning of the second keys of an ID.</summary>
    public static string PrefixOf(string id) => $"{(id.Length <= 128 ? id : HashOf(id))}@";

    /// <summary>Returns <c>ID@TENANT</c> for the saga with the first key, which tells it apart in commands.</summary>
    public static string FullIdOf(string id, Tenant? tenant) => $"{id}@{(tenant is null ? null : NameOf(tenant))}";

    /// <summary>Returns the ID of a saga for operators, with its tenant if other tenants can use the ID too.</summary>
    public static string ShownIdOf(string key, SagaRecord record) =>
        record.Id is null && !string.Equals(key, record.Uuid, StringComparison.Ordinal)
        && OwnerOf(record.Tenant) is { } tenant
            ? FullIdOf(key, tenant)
            : key;

    // Sagas without a tenant, and generated IDs, belong to all.
    private static bool IsOf(FoundSaga found, Tenant caller, string id) => found.Record is { } record
        && (OwnerOf(record.Tenant) is not { } owner
            || string.Equals(record.Uuid, id, StringComparison.Ordinal)
            || (owner.Is(caller) && string.Equals(record.Id ?? found.Id, id, StringComparison.Ordinal)));

    private static async Task<(FoundSaga First, FoundSaga Second)> ReadBothAsync(
        ISagaRecords records, Tenant tenant, string id, CancellationToken stop)
    {
        var both = await Task.WhenAll(records.ReadAsync(id, stop), records.ReadAsync(SecondKeyOf(id, tenant), stop))
            .ConfigureAwait(false);
        return (both[0], both[1]);
    }

    // The key must be a valid ID, so long IDs and unusual names are replaced by their hashes.
    private static string SecondKeyOf(string id, Tenant tenant) => PrefixOf(id) + NameOf(tenant);

    private static string NameOf(Tenant tenant) =>
        tenant.Name.Length < 64 && SagaKeys.IsId(tenant.Name) ? tenant.Name : HashOf(tenant.Name);

    private static string HashOf(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16));
}
