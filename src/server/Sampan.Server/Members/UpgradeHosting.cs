using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Sampan.Etcd.Machine;
using Sampan.GroupAccess;
using Sampan.Health;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Hosting;
using Sampan.Server.Alarms;
using Sampan.Server.Parts;
using Sampan.Server.Stores;

namespace Sampan.Server.Members;

/// <summary>Connects the table of features with the hold of <c>sampan upgrade</c>, and shows it. Any thread.</summary>
internal sealed class UpgradeHosting : ServerPart
{
    private readonly MemberCore _member;
    private readonly StoreAlarms _keys;

    /// <summary>Creates it for a store that has not started.</summary>
    public UpgradeHosting(MemberCore member, EtcdHosting etcd, StoreAlarms keys)
    {
        _member = member;
        _keys = keys;
        member.Host.Features.ReadHoldAsync = async cancellation =>
        {
            await etcd.CatchUpAsync(cancellation).ConfigureAwait(false);
            return await keys.ReadAsync(FeatureTable.HoldKey, cancellation).ConfigureAwait(false);
        };
    }

    /// <inheritdoc/>
    public override RequestDelegate Before(RequestDelegate next) =>
        http => http.Request is { Method: "GET", Path.Value: "/features" } ? AnswerAsync(http) : next(http);

    /// <inheritdoc/>
    public override Task StartAsync(CancellationToken cancellation)
    {
        if (_member.Options.HasDefaults03)
        {
            _member.Host.Jobs.StartPeriodic("hold back new formats", TimeSpan.FromMilliseconds(500), HoldAsync);
        }

        return Task.CompletedTask;
    }

    // A rolling upgrade begins its own hold, as `sampan upgrade hold` would.
    private async Task HoldAsync(CancellationToken stopping)
    {
        var features = _member.Host.Features;
        try
        {
            var members = new LocalChannel(EtcdGroup.Id, _member.Host).Group.Status.Configuration;
            if (await features.SuggestHoldAsync(members, stopping).ConfigureAwait(false) is { } allowed
                && await features.ReadHoldAsync(stopping).ConfigureAwait(false) is null)
            {
                await _keys.TryWriteAsync(FeatureTable.HoldKey, allowed, stopping).ConfigureAwait(false);
            }
        }
        catch (RaftException)
        {
            // The cluster has no leader, so the next call tries again.
        }
    }

    private async Task AnswerAsync(HttpContext http)
    {
        try
        {
            var features = await Task.WhenAll(Feature.All.Select(one => DescribeAsync(one, http.RequestAborted)))
                .ConfigureAwait(false);
            http.Response.ContentType = "application/json";
            await http.Response.WriteAsync(new JsonArray(features).ToJsonString(), http.RequestAborted)
                .ConfigureAwait(false);
        }
        catch (RaftException)
        {
            http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        }
    }

    private async Task<JsonNode?> DescribeAsync(Feature feature, CancellationToken cancellation)
    {
        var members = new LocalChannel(EtcdGroup.Id, _member.Host).Group.Status.Configuration;
        var placement = _member.Regions.Replicas.State;
        var obstacle = (feature == Feature.KeyExpiry && placement.AreRegionsUpgraded)
            || (feature == Feature.RuleInheritance && placement.HasInheritance)
            || (feature == Feature.Transactions && _member.Regions.Transactions.IsInUse)
            || (feature == Feature.IfPresent && _member.Regions.Presence.IsInUse)
            || (feature == Feature.TopicSettings && _member.Queue.Settings.AreExtended)
            || (feature == Feature.TopicCompaction && CompactionJob.IsInUse(_member.Queue))
            || ((feature == Feature.ConsumerProtocol || feature == Feature.KafkaListeners)
                && _member.Queue.Catalog.View.Format > 1)
            ? null
            : await _member.Host.Features.FindObstacleAsync(feature, members, _member.Text.NameOf, cancellation)
                .ConfigureAwait(false);
        return new JsonObject { ["name"] = feature.Name, ["obstacle"] = obstacle?.Message };
    }
}
