using System.Globalization;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Sampan.Server.Gateways.Consul.Queries;
using Sampan.Server.Gateways.Consul.Services;

namespace Sampan.Server.Gateways.Consul.Sessions;

/// <summary>Answers the requests for sessions.</summary>
internal sealed class SessionRoutes(SessionStore store, ClientAddresses clients, BlockingQueries queries)
{
    private const int BodyBytesMax = 64 * 1024;

    // The check of the computer in Consul. Here the lease of the session has its purpose.
    private const string NodeCheck = "serfHealth";

    private static readonly TimeSpan _ttlMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _ttlMax = TimeSpan.FromDays(1);
    private static readonly TimeSpan _lockDelayDefault = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan _lockDelayMax = TimeSpan.FromMinutes(1);

    /// <summary>The routes.</summary>
    public IReadOnlyList<ConsulRoute> All =>
    [
        new("PUT", "session/create", CreateAsync),
        new("PUT", "session/destroy/", DestroyAsync),
        new("PUT", "session/renew/", RenewAsync),
        Query("session/info/", (request, id, _) => string.Equals(request.Argument, id, StringComparison.Ordinal)),
        Query("session/list", (_, _, _) => true),
        Query("session/node/", (request, _, session) =>
            string.Equals(request.Argument, session.Node, StringComparison.OrdinalIgnoreCase)),
    ];

    private ConsulRoute Query(string path, Func<ConsulRequest, string, ConsulSession, bool> isWanted) => new(
        "GET",
        path,
        (request, cancellation) => queries.RunAsync(
            request,
            async stop =>
            {
                var (revision, all) = await store.ReadAsync(stop).ConfigureAwait(false);
                var wanted = all.Where(found => isWanted(request, found.Key, found.Value.Session))
                    .OrderBy(found => found.Key, StringComparer.Ordinal).ToList();
                return new QueryResult(
                    ConsulResponse.Of(new JsonArray(
                        [.. wanted.Select(found => Write(found.Key, found.Value))])),
                    revision,
                    wanted.Select(found => found.Value.Key.ModRevision).DefaultIfEmpty().Max(),
                    [store.Range]);
            },
            cancellation));

    private async Task<ConsulResponse> CreateAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var fields = ConsulFields.Parse(await request.ReadBodyAsync(BodyBytesMax, cancellation).ConfigureAwait(false));
        var (behavior, ttl) = (fields.Text("Behavior") ?? ConsulSession.Release, fields.Duration("TTL"));
        var lockDelay = fields.DurationOrSeconds("LockDelay") ?? _lockDelayDefault;
        var checks = fields.Texts("Checks").Concat(fields.Texts("NodeChecks")).ToList();
        var session = new ConsulSession
        {
            Name = fields.Text("Name") ?? string.Empty,
            Node = fields.Text("Node")
                ?? await clients.FindNodeAsync(request.Client, cancellation).ConfigureAwait(false),
            Behavior = behavior,
            Ttl = ttl,
            LockDelay = lockDelay < _lockDelayMax ? lockDelay : _lockDelayMax,
        };
        fields.End("Leave it out.");
        if (behavior is not (ConsulSession.Release or ConsulSession.Delete))
        {
            throw fields.Wrong("Behavior", behavior, $"{ConsulSession.Release} or {ConsulSession.Delete}");
        }

        if (ttl < _ttlMin || ttl > _ttlMax)
        {
            // Patroni looks for these words.
            throw new ConsulException(
                StatusCodes.Status500InternalServerError,
                $"Invalid Session TTL: TTL is '{ttl.Value.TotalSeconds}s'; it must be from 1s to 24h.");
        }

        if (checks.Find(check => check is not NodeCheck) is { } unknown)
        {
            throw fields.Wrong("Checks", unknown, $"{NodeCheck}, or missing");
        }

        var id = await store.CreateAsync(session, cancellation).ConfigureAwait(false);
        return ConsulResponse.Of(new JsonObject { ["ID"] = id });
    }

    private async Task<ConsulResponse> DestroyAsync(ConsulRequest request, CancellationToken cancellation)
    {
        await store.DestroyAsync(request.Argument, cancellation).ConfigureAwait(false);
        return ConsulResponse.Of(JsonValue.Create(true));
    }

    private async Task<ConsulResponse> RenewAsync(ConsulRequest request, CancellationToken cancellation) =>
        await store.RenewAsync(request.Argument, cancellation).ConfigureAwait(false) is { } renewed
            ? ConsulResponse.Of(new JsonArray(Write(request.Argument, renewed)))
            : throw new ConsulException(
                StatusCodes.Status404NotFound, $"Session id '{request.Argument}' not found. It has ended.");

    private static JsonObject Write(string id, SessionWithKey stored) => new()
    {
        ["ID"] = id,
        ["Name"] = stored.Session.Name,
        ["Node"] = stored.Session.Node,
        ["LockDelay"] = stored.Session.LockDelay.Ticks * TimeSpan.NanosecondsPerTick,
        ["Behavior"] = stored.Session.Behavior,
        ["TTL"] = stored.Session.Ttl is { } ttl
            ? string.Create(CultureInfo.InvariantCulture, $"{ttl.TotalSeconds:0.###}s")
            : string.Empty,
        ["NodeChecks"] = new JsonArray(NodeCheck),
        ["ServiceChecks"] = null,
        ["CreateIndex"] = stored.Key.CreateRevision,
        ["ModifyIndex"] = stored.Key.ModRevision,
    };
}
