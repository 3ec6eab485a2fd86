using System.Text.Json.Nodes;
using Sampan.Server.Gateways.Consul.Queries;

namespace Sampan.Server.Gateways.Consul.KeyValues;

/// <summary>Answers the requests for keys.</summary>
internal sealed class KeyValueRoutes(ConsulKeyStore store, EtcdRange sessions, BlockingQueries queries)
{
    private const string Path = "kv/";

    // As in Consul.
    private const int ValueBytesMax = 512 * 1024;

    private static readonly string[] _conditions = ["cas", "acquire", "release"];

    /// <summary>The routes.</summary>
    public IReadOnlyList<ConsulRoute> All =>
    [
        new("GET", Path, (request, cancellation) =>
            queries.RunAsync(request, stop => ReadAsync(request, stop), cancellation)),
        new("PUT", Path, PutAsync),
        new("DELETE", Path, DeleteAsync),
    ];

    private async Task<QueryResult> ReadAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var isList = request.Has("keys");
        var isOne = !isList && !request.Has("recurse");
        var key = isOne ? KeyOf(request) : request.Argument;
        var range = isOne ? EtcdRange.Key(store.Prefix + key) : EtcdRange.Prefix(store.Prefix + key);
        var view = await store.ReadAsync(range, cancellation).ConfigureAwait(false);
        var found = view.Keys.All.Values.OrderBy(one => one.Key, StringComparer.Ordinal).ToList();

        // Only the list of all keys can be empty. For other lists, Consul's clients expect this status.
        var response = found.Count == 0 && !(isList && key.Length == 0) ? ConsulResponse.Missing
            : isList ? ConsulResponse.Of(List(found, key, request.Text("separator")))
            : isOne && request.Has("raw") ? ConsulResponse.Of(ConsulValue.Read(found[0]).ToBytes())
            : ConsulResponse.Of(new JsonArray([.. found.Select(Write)]));
        return new QueryResult(
            response,
            view.Keys.Revision,
            found.Select(one => one.ModRevision).DefaultIfEmpty().Max(),
            view.HasLocks ? [range, sessions] : [range])
        {
            IsComplete = isOne && found.Count > 0,
        };
    }

    // A script whose variable is not set must not write without its condition.
    private static ulong? RevisionOf(ConsulRequest request) => request.Text("cas") is ""
        ? throw ConsulRequest.Wrong("cas is ''; it must be a number.")
        : request.Number("cas");

    private async Task<ConsulResponse> PutAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var change = new KeyValueChange
        {
            Key = KeyOf(request),
            Value = await request.ReadBodyAsync(ValueBytesMax, cancellation).ConfigureAwait(false),
            Flags = request.Number("flags") ?? 0,
            Revision = RevisionOf(request),
            Acquire = request.Text("acquire"),
            Release = request.Text("release"),
        };
        var given = _conditions.Where(name => request.Text(name) is not null).ToList();
        return given.Count < 2
            ? Answer(await store.PutAsync(change, cancellation).ConfigureAwait(false))
            : throw ConsulRequest.Wrong($"The request has {string.Join(" and ", given)}; it must have one of them.");
    }

    private async Task<ConsulResponse> DeleteAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var revision = RevisionOf(request);
        if (request.Has("recurse"))
        {
            if (revision is not null)
            {
                throw ConsulRequest.Wrong("The request has cas and recurse; it must have one of them.");
            }

            await store.DeleteAsync(EtcdRange.Prefix(store.Prefix + request.Argument), cancellation)
                .ConfigureAwait(false);
            return Answer(isDone: true);
        }

        var key = KeyOf(request);
        if (revision is { } expected)
        {
            return Answer(await store.DeleteAsync(
                key, (long)Math.Min(expected, long.MaxValue), cancellation).ConfigureAwait(false));
        }

        await store.DeleteAsync(EtcdRange.Key(store.Prefix + key), cancellation).ConfigureAwait(false);
        return Answer(isDone: true);
    }

    private static string KeyOf(ConsulRequest request) => request.Argument.Length > 0
        ? request.Argument
        : throw ConsulRequest.Wrong("Missing key name. It follows /v1/kv/ in the path.");

    private static ConsulResponse Answer(bool isDone) => ConsulResponse.Of(JsonValue.Create(isDone));

    private JsonObject Write(EtcdKeyValue key)
    {
        var value = ConsulValue.Read(key);
        var bytes = value.ToBytes();
        var json = new JsonObject
        {
            ["LockIndex"] = value.LockIndex,
            ["Key"] = NameOf(key),
            ["Flags"] = value.Flags,
            ["Value"] = bytes.Length == 0 ? null : Convert.ToBase64String(bytes),
        };
        if (value.Session is { } session)
        {
            json["Session"] = session;
        }

        json["CreateIndex"] = key.CreateRevision;
        json["ModifyIndex"] = key.ModRevision;
        return json;
    }

    // With a separator, all keys that are equal up to it count as one.
    private JsonArray List(List<EtcdKeyValue> found, string prefix, string? separator)
    {
        var names = found.Select(NameOf);
        if (separator is { Length: > 0 })
        {
            names = names.Select(name =>
                name.IndexOf(separator, prefix.Length, StringComparison.Ordinal) is >= 0 and var index
                    ? name[..(index + separator.Length)]
                    : name).Distinct(StringComparer.Ordinal);
        }

        return new JsonArray([.. names.Select(name => (JsonNode)name)]);
    }

    private string NameOf(EtcdKeyValue key) => key.Key[store.Prefix.Length..];
}
