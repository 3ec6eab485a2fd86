using System.Text.Json.Nodes;
using Sampan.Connections;
using Sampan.Protocol.Etcd;
using static Sampan.Protocol.Etcd.Compare.Types;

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
        var revision = await ReadRevisionAsync(request, keys.Items);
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
                rows.Add(AddActions(Describe(alarm with { Count = (int)count }), request, name, revision));
            }
        }

        return request.PageOf(rows, total - page.Count + rows.Count);
    }

    private static async Task<JsonObject> ShowAsync(ViewRequest request)
    {
        var name = NameOf(request);
        var keys = new AlarmKeys(request.Connection.Root);
        var prefix = keys.ItemsOf(name);
        var (causes, _, revision) = await request.Connection.SelectAsync(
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
        shown["count"] = causes.Count;
        return AddActions(shown, request, name, revision);
    }

    private static async Task<string> AcknowledgeAsync(ViewRequest request)
    {
        var name = NameOf(request);
        var keys = new AlarmKeys(request.Connection.Root);
        var counting = new RangeRequest { CountOnly = true };
        if ((await request.Connection.SelectAsync(keys.ItemsOf(name), counting, request.Cancellation)).Count == 0)
        {
            return $"{name} is already over.";
        }

        var (text, lease) = await new ClusterAlarms(request.Connection).PrepareAcknowledgementAsync(
            request.Cluster.Author, PlainText.Line(request.FindTyped("note")), request.Cancellation);
        var key = keys.AcknowledgementOf(name);
        var change = new EtcdTransaction().Overwrite(key, text, lease);
        var unchanged = new Compare { Target = CompareTarget.Mod, ModRevision = NextAfterSeen(request) };
        return (await CommitAsync(request, change, EtcdRange.Key(key), unchanged)).Succeeded
            ? $"{name} is acknowledged: no reminders for 24 hours."
            : throw ViewException.Conflict($"Nothing was changed: {name} was acknowledged in the meantime.");
    }

    private static async Task<string> EndAsync(ViewRequest request)
    {
        var name = NameOf(request);
        var causes = EtcdRange.Prefix(new AlarmKeys(request.Connection.Root).ItemsOf(name));
        var known = new Compare { Target = CompareTarget.Create, CreateRevision = NextAfterSeen(request) };
        var result = await CommitAsync(request, new EtcdTransaction().Delete(causes), causes, known);
        if (!result.Succeeded)
        {
            throw ViewException.Conflict($"Nothing was changed: {name} has a new cause that you have not seen.");
        }

        return result.Responses[0].ResponseDeleteRange.Deleted > 0
            ? $"{name} has ended. Receivers are notified after a minute."
            : $"{name} is already over.";
    }

    private static long NextAfterSeen(ViewRequest request) =>
        request.RequireNumber("revision", max: long.MaxValue - 1) + 1;

    // Commits a change if each of these keys has a lower revision than the comparison has.
    private static Task<TxnResponse> CommitAsync(
        ViewRequest request, EtcdTransaction change, EtcdRange keys, Compare comparison)
    {
        change.Request.Compare.Add(
            new Compare(comparison) { Key = keys.Begin, RangeEnd = keys.End, Result = CompareResult.Less });
        return request.Connection.CallAsync(
            EtcdMethods.Txn, change.Request, request.Connection.Limits, request.Cancellation);
    }

    // Everything that is read afterward has at least this revision.
    private static async Task<long> ReadRevisionAsync(ViewRequest request, string prefix) =>
        (await request.Connection.SelectAsync(prefix, new() { CountOnly = true }, request.Cancellation)).Revision;

    private static JsonObject AddActions(JsonObject alarm, ViewRequest request, string name, long revision)
    {
        var keys = new AlarmKeys(request.Connection.Root);
        alarm["revision"] = $"{revision}";
        alarm["mayAcknowledge"] = request.MayWrite(keys.AcknowledgementOf(name));
        alarm["mayEnd"] = request.MayWrite(keys.ItemsOf(name));
        return alarm;
    }

    // The text of an application's own alarm stays as it is.
    private static string TextOf(string alarm, AlarmItem cause) => PlainText.Line(
        alarm.Split('.') is ["cluster" or "config" or "expired" or "jobs" or "messages" or "sagas" or "services", _, ..]
            ? ControlNames.Replace(cause.Text)
            : cause.Text);

    private static string? FindRemedy(string link) => link.Split('/', '?')[1] switch
    {
        "sagas" => "Show the saga",
        "jobs" => "Show the job and its runs",
        "configuration" => "Show the reason and the releases",
        "messages" => "Show the dead letters",
        _ => null,
    };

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
        ["text"] = TextOf(alarm, cause),
        ["link"] = AlarmLinks.Of(alarm, cause.Name),
        ["remedy"] = FindRemedy(AlarmLinks.Of(alarm, cause.Name)),
    };

    private static JsonObject? Describe(AlarmAcknowledgement? one) =>
        one is null ? null : new() { ["by"] = PlainText.Name(one.By), ["note"] = PlainText.Line(one.Note) };
}
