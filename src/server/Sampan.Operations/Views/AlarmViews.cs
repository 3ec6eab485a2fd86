using System.Text.Json.Nodes;
using Sampan.Protocol.Etcd;

namespace Sampan.Operations.Views;

/// <summary>Shows, acknowledges and ends alarms. An alarm can have a cause for each of 100,000 sagas.</summary>
internal static class AlarmViews
{
    private const int ShownCausesMax = 3;

    /// <summary>The views.</summary>
    public static View[] All =>
    [
        new("alarms/list", ListAsync),
        new("alarms/show", ShowAsync),
        View.Change("alarms/acknowledge", AcknowledgeAsync, "name"),
        View.Change("alarms/end", EndAsync, "name"),
    ];

    private static async Task<JsonObject> ListAsync(ViewRequest request)
    {
        var keys = new AlarmKeys(request.Connection.Root);
        var names = await request.Connection.ListNamesAsync(keys.Items, AlarmKeys.IsName, request.Cancellation);
        var (page, total) = request.SelectPage(names, name => name);
        var acknowledgements = page.Count == 0 ? [] : await ReadAcknowledgementsAsync(request, keys);
        var rows = new List<JsonNode>();
        foreach (var name in page)
        {
            var first = new RangeRequest { Limit = ShownCausesMax };
            var (causes, count, _) = await request.Connection.SelectAsync(
                keys.ItemsOf(name), first, request.Cancellation);
            if (AlarmList.Of(request.Connection, [.. causes, .. acknowledgements]).TryGetValue(name, out var alarm))
            {
                rows.Add(Describe(alarm with { Count = (int)count }));
            }
        }

        return request.PageOf(rows, total - page.Count + rows.Count);
    }

    private static async Task<JsonObject> ShowAsync(ViewRequest request)
    {
        var name = NameOf(request);
        var keys = new AlarmKeys(request.Connection.Root);
        var prefix = keys.ItemsOf(name);
        var (causes, _, _) = await request.Connection.SelectAsync(
            prefix, new RangeRequest { KeysOnly = true }, request.Cancellation);
        var (page, total) = request.SelectPage(causes, cause => cause.Key[prefix.Length..]);
        var rows = new List<JsonNode>();
        foreach (var key in page.Select(cause => cause.Key))
        {
            var read = await request.Connection.ReadAsync(EtcdRange.Key(key), request.Cancellation);
            rows.Add(Describe(name, new AlarmItem(key[prefix.Length..], read.Find(key)?.Text ?? string.Empty)));
        }

        var known = await ReadAcknowledgementsAsync(request, keys);
        var shown = request.PageOf(rows, total);
        shown["acknowledgement"] = Describe(
            AlarmList.Of(request.Connection, [.. causes.Take(1), .. known]).GetValueOrDefault(name)?.Acknowledgement);
        return shown;
    }

    private static async Task<string> AcknowledgeAsync(ViewRequest request)
    {
        var name = NameOf(request);
        var note = PlainText.Line(request.FindTyped("note"));
        var exists = await new ClusterAlarms(request.Connection)
            .AcknowledgeAsync(name, request.Cluster.Author, note, request.Cancellation);
        return exists ? $"{name} is acknowledged: no reminders for 24 hours." : $"{name} is already over.";
    }

    private static async Task<string> EndAsync(ViewRequest request)
    {
        var name = NameOf(request);
        var count = await new ClusterAlarms(request.Connection).EndAllAsync(name, request.Cancellation);
        return count > 0 ? $"{name} has ended. Receivers are notified after a minute." : $"{name} is already over.";
    }

    private static string NameOf(ViewRequest request) => request.Require("name") is var name && AlarmKeys.IsName(name)
        ? name
        : throw new ViewException($"The alarm is '{PlainText.Name(name)}'; {AlarmKeys.NameRule}.");

    // A user who may read only the alarms still sees them.
    private static async Task<EtcdKeyValue[]> ReadAcknowledgementsAsync(ViewRequest request, AlarmKeys keys)
    {
        try
        {
            var all = EtcdRange.Prefix(keys.Acknowledgements);
            return [.. (await request.Connection.ReadAsync(all, request.Cancellation)).All.Values];
        }
        catch (EtcdException failure) when (failure.IsAccessDenied)
        {
            return [];
        }
    }

    private static JsonObject Describe(Alarm alarm) => new()
    {
        ["name"] = alarm.Name,
        ["count"] = alarm.Count,
        ["link"] = AlarmLinks.Of(alarm),
        ["causes"] = ViewFields.ListOf(alarm.Items.Select(item => Describe(alarm.Name, item))),
        ["acknowledgement"] = Describe(alarm.Acknowledgement),
    };

    private static JsonObject Describe(string alarm, AlarmItem cause) => new()
    {
        ["name"] = PlainText.Name(cause.Name),
        ["text"] = PlainText.Line(cause.Text),
        ["link"] = AlarmLinks.Of(alarm, cause.Name),
    };

    private static JsonObject? Describe(AlarmAcknowledgement? one) =>
        one is null ? null : new() { ["by"] = PlainText.Name(one.By), ["note"] = PlainText.Line(one.Note) };
}
