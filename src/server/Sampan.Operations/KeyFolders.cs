using Sampan.Connections;
using Sampan.Protocol.Etcd;

namespace Sampan.Operations;

/// <summary>Reads ranges that can have very many keys, without reading all of them.</summary>
internal static class KeyFolders
{
    /// <summary>Returns the names between a prefix and the next slash. It reads one key of each name.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public static async Task<List<string>> ListNamesAsync(
        this EtcdConnection connection, string prefix, Func<string, bool> isName, CancellationToken cancellation)
    {
        var all = EtcdRange.Prefix(prefix);
        var request = new RangeRequest { Key = all.Begin, RangeEnd = all.End, Limit = 1, KeysOnly = true };
        var names = new List<string>();
        while (await connection.SendAsync(request, cancellation) is { Kvs: [var first] })
        {
            // A key without a slash can be the beginning of other names, so only that key is skipped.
            var key = new EtcdKeyValue(first).Key;
            var parts = key[prefix.Length..].Split('/');
            if (parts is [var name, _, ..] && isName(name))
            {
                names.Add(name);
            }

            request.Key = parts.Length == 1
                ? EtcdRange.Key($"{key}\0").Begin
                : EtcdRange.Prefix($"{prefix}{parts[0]}/").End;
        }

        return names;
    }

    /// <summary>Returns the keys with a prefix that a request selects, and the number of all such keys.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public static async Task<(List<EtcdKeyValue> Keys, long Count, long Revision)> SelectAsync(
        this EtcdConnection connection, string prefix, RangeRequest selection, CancellationToken cancellation)
    {
        var range = EtcdRange.Prefix(prefix);
        var request = new RangeRequest(selection) { Key = range.Begin, RangeEnd = range.End };
        var response = await connection.SendAsync(request, cancellation);
        var keys = response.Kvs.Select(key => new EtcdKeyValue(key, connection.Warnings)).ToList();
        return (keys, response.Count, response.Header.Revision);
    }

    /// <summary>Sends one request.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public static Task<RangeResponse> SendAsync(
        this EtcdConnection connection, RangeRequest request, CancellationToken cancellation) =>
        connection.CallAsync(EtcdMethods.Range, request, connection.Limits, cancellation);
}
