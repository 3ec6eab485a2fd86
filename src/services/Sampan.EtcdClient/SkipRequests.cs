namespace Sampan;

/// <summary>
/// An administrator's request that a handler turns one message into a dead letter. The value of its key names the
/// message, and the handler empties the value when it has stored the dead letter. The key ends with the requester's
/// lease, so it cannot affect a later retry.
/// </summary>
internal static class SkipRequests
{
    /// <summary>The beginning of the keys for a consumer group. Like topics, they do not depend on the root.</summary>
    public static string PrefixOf(string? group) => $"/sampan/skips/{group}/";

    /// <summary>Returns true when a handler has followed the request, and false if the request has expired.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public static async Task<bool> RequestAsync(
        EtcdConnection connection, string group, string topic, string message, CancellationToken cancellation)
    {
        var session = await connection.OpenSessionAsync(cancellation).ConfigureAwait(false);
        await using var withdrawal = session.ConfigureAwait(false);
        var key = $"{PrefixOf(group)}{topic}/{session.LeaseId:x}";
        var put = new EtcdTransaction().Put(key, message, revision: 0, session.LeaseId);
        await connection.CommitAsync(put, cancellation).ConfigureAwait(false);
        var cache = new KeyRangeCache(connection, EtcdRange.Key(key));
        await using var end = cache.ConfigureAwait(false);
        while ((await cache.ReadNextAsync(cancellation).ConfigureAwait(false)).Keys.Find(key) is { } request)
        {
            if (request.Value.IsEmpty)
            {
                return true;
            }
        }

        return false;
    }
}
