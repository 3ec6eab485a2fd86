using System.Net.Http.Json;
using System.Text.Json;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Sampan.Alarms.Tests.Fixture;
using Sampan.Plan;
using Sampan.Receivers;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Alarms.Tests.Receivers;

/// <summary>Sends alarms to a real Alertmanager, and compares the messages of a webhook with its own.</summary>
public sealed class AlertmanagerTests : IAsyncLifetime
{
    private const string Program = "prometheus-alertmanager";

    private static readonly string[] _identifiers = ["externalURL", "fingerprint", "generatorURL"];

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-alertmanager-").FullName;
    private readonly Channel<string> _bodies = Channel.CreateUnbounded<string>();
    private readonly WebApplication _web;
    private readonly string _address = $"127.0.0.1:{Ports.Take(1)[0]}";

    public AlertmanagerTests()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        _web = builder.Build();
    }

    public Task InitializeAsync()
    {
        _web.Urls.Add("http://127.0.0.1:0");
        _web.Run(async http =>
        {
            using var reader = new StreamReader(http.Request.Body);
            await _bodies.Writer.WriteAsync(await reader.ReadToEndAsync());
        });
        return _web.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await _web.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [ClientFact(Program)]
    public async Task A_webhook_gets_the_same_members_and_types_as_from_Alertmanager()
    {
        using var process = await StartAsync();
        var since = DateTimeOffset.UtcNow;
        foreach (var kind in (ReportKind[])[ReportKind.New, ReportKind.Over])
        {
            var report = new AlarmReport(kind, new Alarm { Name = "backup", Count = 0, Items = [] }, since);
            var ours = await SendAsync(report);
            await RaiseAsync(ours.GetProperty("alerts")[0], isOver: kind == ReportKind.Over);
            var theirs = Parse(await process.WhileRunningAsync(_bodies.Reader.ReadAsync().AsTask()));
            Assert.Equal(Describe(theirs), Describe(ours));
        }
    }

    [ClientFact(Program)]
    public async Task Alertmanager_passes_an_alarm_on_with_its_link_until_it_is_over()
    {
        using var process = await StartAsync();
        using var http = new HttpClient();
        var settings = ReceiverFile.Parse($$"""{"pager": {"type": "Alertmanager", "url": "http://{{_address}}/"} }""");
        var origin = new AlarmOrigin("shop", "--endpoints 10.0.0.1:2379", "http://10.0.0.1:2379/ui/");
        var receiver = new AlertmanagerReceiver("pager", settings["pager"], origin, http, TimeProvider.System);
        var alarm = new Alarm { Name = "sagas.transfer.deposit", Count = 1, Items = [new("a 1", "The bank is down")] };

        // An earlier leader, whose clock was ahead, has begun the alarm.
        var since = DateTimeOffset.UtcNow.AddHours(1);
        await receiver.SendAsync([new(ReportKind.New, alarm, since)], default);
        var firing = (await ReadAsync()).GetProperty("alerts")[0];
        Assert.Equal("firing", firing.GetProperty("status").GetString());
        Assert.Equal(alarm.Name, firing.GetProperty("labels").GetProperty("alertname").GetString());
        Assert.Equal("http://10.0.0.1:2379/ui/#/sagas/transfer/a%201", firing.GetProperty("generatorURL").GetString());
        var stored = await http.GetFromJsonAsync<JsonElement>($"http://{_address}/api/v2/alerts");
        Assert.True(stored[0].GetProperty("endsAt").GetDateTimeOffset() > since);

        await receiver.SendAsync([new(ReportKind.Over, alarm with { Count = 0, Items = [] }, since)], default);
        Assert.Equal("resolved", (await ReadAsync()).GetProperty("status").GetString());

        async Task<JsonElement> ReadAsync() =>
            Parse(await process.WhileRunningAsync(_bodies.Reader.ReadAsync().AsTask()));
    }

    private async Task<ChildProcess> StartAsync()
    {
        var file = Path.Combine(_folder, "alertmanager.yml");
        await File.WriteAllTextAsync(file, $$"""
            route: { receiver: on-call, group_by: [alertname, cluster], group_wait: 0s, group_interval: 1s }
            receivers: [{ name: on-call, webhook_configs: [{ url: "{{_web.Urls.First()}}" }] }]
            """);
        var process = new ChildProcess(
            Program, $"--config.file={file}", $"--storage.path={_folder}/data", $"--web.listen-address={_address}",
            "--cluster.listen-address=");
        await process.LineAsync("Listening on");
        return process;
    }

    private static async Task<JsonElement> SendAsync(AlarmReport report)
    {
        using var stub = new HttpStub();
        using var http = new HttpClient(stub);
        var settings = new ReceiverSettings { Url = "http://127.0.0.1/" };
        var origin = new AlarmOrigin("shop", "--endpoints 10.0.0.1:2379");
        await new WebhookReceiver("on-call", settings, origin, http, TimeProvider.System).SendAsync([report], default);
        return Parse(Assert.Single(stub.Requests).Body);
    }

    private async Task RaiseAsync(JsonElement alert, bool isOver)
    {
        using var http = new HttpClient();
        using var answer = await http.PostAsJsonAsync($"http://{_address}/api/v2/alerts", new[]
        {
            new
            {
                labels = alert.GetProperty("labels"),
                annotations = alert.GetProperty("annotations"),
                startsAt = alert.GetProperty("startsAt"),
                endsAt = isOver ? alert.GetProperty("endsAt").GetString() : null,
            },
        });
        answer.EnsureSuccessStatusCode();
    }

    private static JsonElement Parse(string json) => JsonSerializer.Deserialize<JsonElement>(json);

    // The members in alphabetical order, with their types. Texts that only identify something can differ.
    private static string Describe(JsonElement value, string name = "") => value.ValueKind switch
    {
        JsonValueKind.Object => $"{{{string.Join(", ", value.EnumerateObject()
            .OrderBy(member => member.Name, StringComparer.Ordinal)
            .Select(member => $"{member.Name}: {Describe(member.Value, member.Name)}"))}}}",
        JsonValueKind.Array => $"[{string.Join(", ", value.EnumerateArray().Select(one => Describe(one)))}]",
        JsonValueKind.String when _identifiers.Contains(name) => "text",
        JsonValueKind.String when value.TryGetDateTime(out var time) => $"{time.Kind}, {time.Year > 1}",
        _ => value.GetRawText(),
    };
}
