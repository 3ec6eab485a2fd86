using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.GroupAccess;
using Sampan.Health;
using Sampan.MultiRaft.Abstractions;
using Sampan.Server.Alarms;
using Sampan.Server.Health;
using Sampan.Server.Parts;

namespace Sampan.Server.Members;

/// <summary>
/// Begins the hold of a rolling upgrade, and shows the features for <c>sampan upgrade</c>. Any thread.
/// </summary>
internal sealed class UpgradePart(MemberCore member, StoreAlarms keys) : ServerPart
{
    // One job writes it. A report that sees it late shows the hold a moment later.
    private bool _isHeld;

    /// <inheritdoc/>
    public override RequestDelegate Before(RequestDelegate next) =>
        http => http.Request is { Method: "GET", Path.Value: "/features" } ? AnswerAsync(http) : next(http);

    /// <inheritdoc/>
    public override IEnumerable<StoreJob> DeclareJobs()
    {
        yield return StoreJob.Every(TimeSpan.FromSeconds(2), "find a hold", NoteHoldAsync) with { IsOptional = true };
        if (member.Host.Features.Added.Count > 0)
        {
            yield return StoreJob.Every(TimeSpan.FromMilliseconds(500), "hold back new formats", HoldAsync);
        }
    }

    /// <inheritdoc/>
    public override IEnumerable<Problem> FindProblems() => !_isHeld ? [] :
    [
        new(
            "formats_held", Severity.Note, "cluster", "New formats are held back, so that a rollback stays possible.",
            "When all members are upgraded and you need no rollback, run `sampan upgrade finish`."),
    ];

    private async Task NoteHoldAsync(CancellationToken stopping)
    {
        try
        {
            var (hold, revision) = await keys.ReadVersionAsync(FeatureTable.HoldKey, stopping).ConfigureAwait(false);
            _isHeld = hold is not null && member.Host.StatusOf(EtcdGroup.Id)?.IsLeader == true;

            // Members of the previous version would hold back formats that this member uses. Each member checks this,
            // because the leader may be one of them. The hold may have ended since this member's copy was written.
            if (hold is not null && FeatureTable.IsOutdated(hold))
            {
                await keys.WriteIfUnchangedAsync(FeatureTable.HoldKey, FeatureTable.SettledHold, revision, stopping)
                    .ConfigureAwait(false);
            }
        }
        catch (RaftException)
        {
            // This member cannot read yet, or the cluster has no leader, so the next call tries again.
            _isHeld = false;
        }
    }

    // A rolling upgrade begins its own hold, as `sampan upgrade hold` would.
    private async Task HoldAsync(CancellationToken stopping)
    {
        var features = member.Host.Features;
        try
        {
            var members = new LocalChannel(EtcdGroup.Id, member.Host).Group.Status.Configuration;

            // The hold is read first, so that answers from before its end cannot begin another one.
            var hold = await keys.ReadAsync(FeatureTable.HoldKey, stopping).ConfigureAwait(false);
            if (await features.SuggestHoldAsync(members, stopping).ConfigureAwait(false) is { } allowed && hold is null)
            {
                await keys.WriteIfUnchangedAsync(FeatureTable.HoldKey, allowed, revision: 0, stopping)
                    .ConfigureAwait(false);
            }
        }
        catch (RaftException)
        {
            // This member cannot read yet, or the cluster has no leader, so the next call tries again.
        }
    }

    private async Task AnswerAsync(HttpContext http)
    {
        try
        {
            var added = await Task.WhenAll(
                member.Host.Features.Added.Select(one => DescribeAsync(one, http.RequestAborted)))
                .ConfigureAwait(false);
            JsonNode?[] features = [.. Feature.SettledNames.Select(name => Describe(name, obstacle: null)), .. added];
            http.Response.ContentType = "application/json";
            await http.Response.WriteAsync(new JsonArray(features).ToJsonString(), http.RequestAborted)
                .ConfigureAwait(false);
        }
        catch (RaftException)
        {
            http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        }
    }

    private async Task<JsonObject> DescribeAsync(Feature feature, CancellationToken cancellation)
    {
        var members = new LocalChannel(EtcdGroup.Id, member.Host).Group.Status.Configuration;
        var obstacle = await member.Host.Features.FindObstacleAsync(feature, members, member.Text.NameOf, cancellation)
            .ConfigureAwait(false);
        return Describe(feature.Name, obstacle?.Message);
    }

    private static JsonObject Describe(string name, string? obstacle) =>
        new() { ["name"] = name, ["obstacle"] = obstacle };
}
