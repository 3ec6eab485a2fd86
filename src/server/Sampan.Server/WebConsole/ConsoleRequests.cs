using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Sampan.Grpc;
using Sampan.MultiRaft.Abstractions;
using Sampan.Server.Endpoints;
using Sampan.Server.Parts;
using Sampan.Server.Stores;

namespace Sampan.Server.WebConsole;

/// <summary>Replaces the token of a console with an ordinary one, and answers <c>/ui/state</c>. Any thread.</summary>
internal sealed class ConsoleRequests(
    MemberCore member, EtcdPart etcd, ConsoleSessions sessions, ClusterReadings readings, NameRights rights)
{
    /// <summary>The path of the cluster's state.</summary>
    public const string StatePath = "/ui/state";

    /// <summary>Whether a request needs this class.</summary>
    public static bool Concerns(HttpRequest request) => request.Path.Value is StatePath || HasSession(request);

    /// <summary>Answers a request, or passes it on.</summary>
    public async Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        // The state is needed most when the cluster confirms nothing, and a user adds only names of topics to it.
        var isState = http.Request.Path.Value is StatePath;
        var isChecked = !HasSession(http.Request)
            || await TryOpenAsync(http, isState ? ReadConsistency.Local : ReadConsistency.Linearizable)
                .ConfigureAwait(false);
        if (isState)
        {
            var hidden = await rights.FindHiddenAsync(http).ConfigureAwait(false);
            var reading = await readings.ReadAsync().ConfigureAwait(false);
            await WriteAsync(http, new StateView(member, etcd, reading).Describe(hidden)).ConfigureAwait(false);
        }
        else if (isChecked)
        {
            await next(http).ConfigureAwait(false);
        }
        else
        {
            http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            var error = new JsonObject
            {
                ["code"] = (int)GrpcStatusCode.Unavailable,
                ["message"] = ConsoleService.Unavailable,
            };
            await WriteAsync(http, error).ConfigureAwait(false);
        }
    }

    private static bool HasSession(HttpRequest request) => request.Headers.Authorization is [{ } token]
        && token.StartsWith(ConsoleSessions.Scheme, StringComparison.Ordinal);

    private static Task WriteAsync(HttpContext http, JsonObject answer)
    {
        http.Response.ContentType = "application/json";
        http.Response.Headers.CacheControl = "no-store";
        return http.Response.WriteAsync(answer.ToJsonString(), CancellationToken.None);
    }

    // Returns false if the session cannot be checked. An ended session keeps its token, which every service refuses.
    private async Task<bool> TryOpenAsync(HttpContext http, ReadConsistency consistency)
    {
        try
        {
            var token = $"{http.Request.Headers.Authorization}";
            http.Request.Headers.Authorization =
                await sessions.FindAsync(token, consistency, http.RequestAborted).ConfigureAwait(false) ?? token;
            return true;
        }
        catch (RaftException)
        {
            return false;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
