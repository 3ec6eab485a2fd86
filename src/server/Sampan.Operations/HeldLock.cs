using System.Text.Json;

namespace Sampan.Operations;

/// <summary>A lock of a service that is held now.</summary>
/// <param name="Name">The name of the lock.</param>
/// <param name="Holder">The host and the process that hold it.</param>
/// <param name="Token">The holder's fencing token.</param>
/// <param name="Waiting">The processes that wait for it, in their order.</param>
internal sealed record HeldLock(string Name, string Holder, long Token, IReadOnlyList<string> Waiting)
{
    /// <summary>Returns the locks by name, without those that rate limits use internally.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public static async Task<List<HeldLock>> ReadAsync(EtcdConnection connection, CancellationToken cancellation)
    {
        // As in etcd's lock protocol, the oldest key below a name holds the lock.
        var prefix = $"{connection.Root}/locks/";
        var keys = await connection.ReadAsync(EtcdRange.Prefix(prefix), cancellation);
        return
        [
            .. keys.All.Values.Where(key => key.Key.IndexOf('/', prefix.Length) > prefix.Length)
                .OrderBy(key => key.CreateRevision)
                .GroupBy(key => key.Key[prefix.Length..].Split('/')[0], StringComparer.Ordinal)
                .Where(queue => !Uri.UnescapeDataString(queue.Key).StartsWith("quota:", StringComparison.Ordinal))
                .OrderBy(queue => queue.Key, StringComparer.Ordinal)
                .Select(queue => new HeldLock(
                    Uri.UnescapeDataString(queue.Key),
                    OwnerOf(queue.First()),
                    queue.First().CreateRevision,
                    [
                        .. queue.Skip(1).CountBy(OwnerOf, StringComparer.Ordinal)
                            .Select(owner => owner.Value > 1 ? $"{owner.Key} ({owner.Value} times)" : owner.Key),
                    ])),
        ];
    }

    // Other clients, such as etcdctl, write no value.
    private static string OwnerOf(EtcdKeyValue key) =>
        (key.Value.IsEmpty ? null : RecordReader.ReadDocument(key, () =>
        {
            var owner = JsonElement.Parse(key.Value.Span);
            return $"{owner.GetProperty("host").GetString()} process {owner.GetProperty("process").GetInt32()}";
        })) ?? $"lease {key.Lease:x}";
}
