using System.Text.Json.Nodes;
using Sampan.Quotas;

namespace Sampan.Operations.Views;

/// <summary>Shows quotas and locks.</summary>
internal static class LimitViews
{
    /// <summary>The views.</summary>
    public static View[] All =>
        [new("quotas/list", ListQuotasAsync), new("quotas/show", ShowQuotaAsync), new("locks/list", ListLocksAsync)];

    private static async Task<JsonObject> ListQuotasAsync(ViewRequest request) => request.PageOf(
        await QuotaUse.ReadAsync(request.Cluster, name: null, request.Cancellation), quota => quota.Name, Describe);

    private static async Task<JsonObject> ShowQuotaAsync(ViewRequest request)
    {
        var name = request.Require("name");
        if (await QuotaUse.ReadAsync(request.Cluster, name, request.Cancellation) is not [var quota])
        {
            throw new ViewException($"There is no quota {PlainText.Name(name)}.");
        }

        var shown = Describe(quota);
        shown["busiest"] = request.PageOf(
            quota.Partitions,
            one => one.Name,
            one => new JsonObject { ["name"] = PlainText.Name(one.Name), ["used"] = one.Used });
        return shown;
    }

    private static async Task<JsonObject> ListLocksAsync(ViewRequest request) => request.PageOf(
        await HeldLock.ReadAsync(request.Connection, request.Cancellation),
        held => $"{held.Name} {held.Holder}",
        held => new JsonObject
        {
            ["name"] = PlainText.Name(held.Name),
            ["holder"] = PlainText.Name(held.Holder),
            ["token"] = $"{held.Token}",
            ["waiting"] = PlainText.Line(string.Join(", ", held.Waiting)),
        });

    private static JsonObject Describe(QuotaUse quota) => new()
    {
        ["name"] = quota.Name,
        ["rules"] = PlainText.Line(string.Join("; ", quota.Rules)),
        ["use"] = quota.Use,
        ["partitions"] = quota.Partitions.Count,
        ["hasMore"] = quota.Overflow is not null,
    };
}
