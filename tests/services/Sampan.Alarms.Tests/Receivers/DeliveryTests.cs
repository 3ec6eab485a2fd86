using System.Net;
using System.Text;
using System.Text.Json;
using Sampan.Alarms.Tests.Fixture;
using Sampan.Plan;
using Sampan.Receivers;
using Sampan.Testing;

namespace Sampan.Alarms.Tests.Receivers;

/// <summary>Tests what DingTalk and webhooks get.</summary>
public sealed class DeliveryTests : IDisposable
{
    private static readonly DateTimeOffset _now = DateTimeOffset.FromUnixTimeMilliseconds(1_577_808_000_000);
    private static readonly AlarmOrigin _origin = new("shop", "--endpoints 10.0.0.1:2379", "http://10.0.0.1:2379/ui/");

    private readonly HttpStub _stub = new();
    private readonly HttpClient _http;
    private readonly ManualTime _time = new(_now);

    public DeliveryTests() => _http = new HttpClient(_stub);

    public void Dispose() => _http.Dispose();

    [Theory]
    [InlineData(1_577_808_000_000, "SEC-test-secret", "kuI6wVpKeBv59XhrpS9NpTd35f1vrIYo2s%2FLCFwUugA%3D")]
    [InlineData(
        1_700_000_000_000,
        "SECf4a1c0ffee00000000000000000000000000000000000000000000000000beef",
        "mTaN0qUElBwKPfalSfu9X9DHR6F3bX%2BrotyFnSqFe4s%3D")]
    public void A_signature_is_that_of_DingTalk(long milliseconds, string secret, string expected) =>
        Assert.Equal(expected, DingTalkReceiver.Sign(milliseconds, secret));

    [Fact]
    public async Task DingTalk_gets_signed_markdown_that_mentions_people()
    {
        var settings = new ReceiverSettings
        {
            Url = "http://127.0.0.1/robot/send",
            Token = "a b",
            Secret = "SEC-test-secret",
            Mention = ["13800000000"],
        };
        var receiver = new DingTalkReceiver("ops", settings, _origin, _http, _time);
        await receiver.SendAsync([New("backup", "No *backup*\n@all")], default);
        var (address, body, _) = Assert.Single(_stub.Requests);
        Assert.Equal(
            "http://127.0.0.1/robot/send?access_token=a%20b&timestamp=1577808000000"
            + "&sign=kuI6wVpKeBv59XhrpS9NpTd35f1vrIYo2s%2FLCFwUugA%3D",
            address);
        using var json = JsonDocument.Parse(body);
        Assert.Equal("markdown", json.RootElement.GetProperty("msgtype").GetString());
        var markdown = json.RootElement.GetProperty("markdown");
        Assert.Equal("[shop] Alarm backup: No *backup* @all", markdown.GetProperty("title").GetString());
        Assert.Equal(
            "- Alarm backup: No \\*backup\\* @all\n\n"
            + "Cluster shop. Next: sampan alarms acknowledge backup --endpoints 10.0.0.1:2379 "
            + "[Open the console](http://10.0.0.1:2379/ui/#/alarms/backup)\n\n @13800000000",
            markdown.GetProperty("text").GetString());
        Assert.Equal("13800000000", json.RootElement.GetProperty("at").GetProperty("atMobiles")[0].GetString());
    }

    [Fact]
    public async Task The_address_that_DingTalk_shows_stays_as_it_is()
    {
        var settings = new ReceiverSettings { Url = "http://127.0.0.1/robot/send?access_token=abc" };
        await new DingTalkReceiver("ops", settings, _origin, _http, _time)
            .SendAsync([New("backup", "text")], default);
        Assert.Equal(settings.Url, Assert.Single(_stub.Requests).Address);
    }

    [Theory]
    [InlineData(200, "{\"errcode\":310000,\"errmsg\":\"sign not match\"}", "DingTalk answered 310000: sign not match")]
    [InlineData(200, "<html>", "the response is not from DingTalk")]
    [InlineData(200, "{}", "the response is not from DingTalk")]
    [InlineData(200, "{\"errcode\":300005}", "DingTalk answered 300005: ")]
    [InlineData(200, "{\"errcode\":1,\"errmsg\":\"token secret\\u001b?\"}", "DingTalk answered 1: token *** ?")]
    [InlineData(502, "", "it answered 502")]
    public async Task Only_the_code_0_of_DingTalk_is_a_delivery(int status, string answer, string message)
    {
        _stub.Answer = () => ((HttpStatusCode)status, answer);
        var settings = new ReceiverSettings { Url = "http://127.0.0.1/", Token = "secret" };
        var failure = await Assert.ThrowsAsync<DeliveryException>(
            () => new DingTalkReceiver("ops", settings, _origin, _http, _time)
                .SendAsync([New("a", "b")], default));
        Assert.Equal(message, failure.Message);
    }

    [Fact]
    public async Task A_webhook_gets_the_format_of_Alertmanager()
    {
        var settings = new ReceiverSettings { Url = "http://127.0.0.1/hook", Token = "t" };
        var over = new AlarmReport(ReportKind.Over, new Alarm { Name = "disk", Count = 0, Items = [] }, _now);
        var receiver = new WebhookReceiver("on-call", settings, _origin, _http, _time);
        foreach (var message in receiver.Divide([New("backup", "text"), over]))
        {
            await receiver.SendAsync(message, default);
        }

        // The end of one alarm must not close the incident of another.
        Assert.Equal(
            [
                "firing {}:{alertname=\"backup\", cluster=\"shop\"}",
                "resolved {}:{alertname=\"disk\", cluster=\"shop\"}",
            ],
            _stub.Requests.Select(request => JsonSerializer.Deserialize<JsonElement>(request.Body))
                .Select(one => $"{one.GetProperty("status")} {one.GetProperty("groupKey")}"));
        var (_, body, authorization) = _stub.Requests[0];
        Assert.Equal("Bearer t", authorization);
        using var json = JsonDocument.Parse(body);
        string[] members =
        [
            "version", "groupKey", "truncatedAlerts", "status", "receiver", "groupLabels", "commonLabels",
            "commonAnnotations", "externalURL", "alerts",
        ];
        Assert.Equal(members, json.RootElement.EnumerateObject().Select(member => member.Name));
        Assert.Equal("firing", json.RootElement.GetProperty("status").GetString());
        var alerts = json.RootElement.GetProperty("alerts");
        string[] inAlert =
            ["status", "labels", "annotations", "startsAt", "endsAt", "generatorURL", "fingerprint"];
        Assert.Equal(inAlert, alerts[0].EnumerateObject().Select(member => member.Name));
        Assert.Equal("backup", alerts[0].GetProperty("labels").GetProperty("alertname").GetString());
        Assert.Equal("0001-01-01T00:00:00Z", alerts[0].GetProperty("endsAt").GetString());
        Assert.Equal(1, alerts.GetArrayLength());
        Assert.Equal(_origin.Page, json.RootElement.GetProperty("externalURL").GetString());
        Assert.Equal(
            "Cluster shop. Next: sampan alarms acknowledge backup --endpoints 10.0.0.1:2379",
            alerts[0].GetProperty("annotations").GetProperty("description").GetString());
    }

    [Theory]
    [InlineData("磁", 4)]
    [InlineData("😀", 1)]
    [InlineData("\\", 3)]
    [InlineData("\uE000", 1)]
    public async Task DingTalk_gets_as_many_alarms_as_fit_into_20_000_bytes(string character, int expected)
    {
        var text = string.Concat(Enumerable.Repeat(character, 100_000));
        var acknowledgement = JsonSerializer.Serialize(new { by = text, note = text });
        var pairs = Enumerable.Range(0, 30).Select(i => KeyValuePair.Create($"/s/alarms/a{i / 3}/{i}", text))
            .Append(KeyValuePair.Create("/s/acknowledged/a0", acknowledgement));
        var alarms = AlarmList.Of(new AlarmKeys("/s"), pairs, (_, problem) => Assert.Fail(problem));
        var settings = new ReceiverSettings { Url = "http://127.0.0.1/" };
        var receiver = new DingTalkReceiver("ops", settings, _origin, _http, _time);
        var message = Assert.Single(
            receiver.Divide([.. alarms.Values.Select(alarm => new AlarmReport(ReportKind.New, alarm, _now))]));
        await receiver.SendAsync(message, default);
        Assert.Equal(expected, message.Count);
        Assert.InRange(Encoding.UTF8.GetByteCount(_stub.Requests[0].Body), 10_000, 20_000);
    }

    [Theory]
    [InlineData(200, "{\"errcode\":460101}", true)]
    [InlineData(200, "{\"errcode\":430101}", true)]
    [InlineData(200, "{\"errcode\":310000}", false)]
    [InlineData(413, "", true)]
    [InlineData(401, "", false)]
    public async Task A_refused_text_is_distinguished_from_other_failures(int status, string answer, bool expected)
    {
        _stub.Answer = () => ((HttpStatusCode)status, answer);
        var receiver = new DingTalkReceiver(
            "ops", new ReceiverSettings { Url = "http://127.0.0.1/" }, _origin, _http, _time);
        var failure = await Assert.ThrowsAsync<DeliveryException>(() => receiver.SendAsync([New("a", "b")], default));
        Assert.Equal(expected, failure.IsAboutText);
    }

    [Fact]
    public async Task A_token_that_HTTP_does_not_allow_is_not_shown()
    {
        var settings = new ReceiverSettings { Url = "http://127.0.0.1/", Token = "first\nsecond" };
        var receiver = new WebhookReceiver("on-call", settings, _origin, _http, _time);
        var failure = await Assert.ThrowsAsync<DeliveryException>(() => receiver.SendAsync([New("a", "b")], default));
        Assert.Contains("its token has a character", failure.Message, StringComparison.Ordinal);
    }

    private static AlarmReport New(string name, string text) => new(
        ReportKind.New, new Alarm { Name = name, Count = 1, Items = [new AlarmItem("default", text)] }, _now);
}
