using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Plan;
using Sampan.Receivers;
using Sampan.Sagas.Tests.Fixture;
using Sampan.Testing;

namespace Sampan.Alarms.Tests.Receivers;

/// <summary>Tests chat services from the alarm file to a stub with their formats.</summary>
[Trait("Level", "Slow")]
public sealed class ChatTests
{
    private static readonly DateTimeOffset _now = DateTimeOffset.FromUnixTimeSeconds(1_577_808_000);

    [Theory]
    [InlineData(
        """ "wecom", "mention": ["138"], "mentionAll": true """,
        """{"errcode":0,"errmsg":"ok"}""",
        """{"msgtype":"text","text":{"content":"Alarm a0: ‹@U2> &\nNEXT","mentioned_mobile_list":["138","@all"]}}""")]
    [InlineData(
        """ "feishu", "secret": "demo", "keyword": "告警", "mention": ["ou_1"], "mentionAll": true """,
        """{"code":0,"data":{},"msg":"success"}""",
        """
        {"msg_type":"text","timestamp":"1577808000","sign":"XZmDP3SJb1/TJi67fpxqdoA1Qb/DJHem4ibq0ixaOK8=",
        "content":{"text":"Alarm a0: ‹@U2> &\nNEXT\n告警 <at user_id=\"ou_1\"></at> <at user_id=\"all\"></at>"}}
        """)]
    [InlineData(
        """ "slack", "mention": ["U1"], "mentionAll": true """,
        "ok",
        """{"text":"Alarm a0: &lt;@U2&gt; &amp;\nNEXT\n<@U1> <!channel>","unfurl_links":false,"unfurl_media":false}""")]
    [InlineData(
        """ "dingtalk", "token": "t", "keyword": "[ops]" """,
        """{"errcode":0}""",
        """
        {"msgtype":"markdown","at":{"atMobiles":[],"isAtAll":false},
        "markdown":{"title":"[shop] Alarm a0: <@U2> &","text":"- Alarm a0: \\<@U2\\> &\n\nNEXT\n\n[ops]"}}
        """)]
    public async Task Each_service_gets_its_format(string settings, string answer, string expected)
    {
        var body = await SendAsync(settings, 200, answer, "<@U2> &");
        expected = expected.Replace("NEXT", "Cluster shop. Next: sampan alarms acknowledge a0 -e");
        Assert.True(JsonElement.DeepEquals(JsonElement.Parse(expected), body), body.GetRawText());
    }

    [Theory]
    [InlineData("wecom", 200, """{"errcode":93000,"errmsg":"bad HIDDEN2"}""", "WeCom answered 93000: bad ***", false)]
    [InlineData("wecom", 200, """{"errcode":40058,"errmsg":"long"}""", "WeCom answered 40058: long", true)]
    [InlineData("wecom", 200, """{"errcode":"0"}""", "the response is not from WeCom", false)]
    [InlineData("feishu", 200, """{"code":19021,"msg":"HIDDEN1\u001b!"}""", "Feishu answered 19021: *** !", false)]
    [InlineData("feishu", 400, """{"code":9499,"msg":"Bad Request"}""", "Feishu answered 9499: Bad Request", true)]
    [InlineData("feishu", 200, """{"code":9499,"msg":"too many"}""", "Feishu answered 9499: too many", false)]
    [InlineData("feishu", 200, """{"code":19036,"msg":"long"}""", "Feishu answered 19036: long", true)]
    [InlineData("feishu", 200, "[]", "the response is not from Feishu", false)]
    [InlineData("slack", 410, "channel_is_archived", "Slack answered channel_is_archived", false)]
    [InlineData("slack", 400, "invalid_payload", "Slack answered invalid_payload", true)]
    [InlineData("slack", 200, "<html>", "the response is not from Slack", false)]
    [InlineData("slack", 502, "<html>HIDDEN1", "it answered 502", false)]
    public async Task Errors_are_explained_without_secrets(
        string type, int status, string answer, string message, bool isAboutText)
    {
        var error = await Assert.ThrowsAsync<DeliveryException>(() => SendAsync($"\"{type}\"", status, answer, "a"));
        Assert.Equal((message, isAboutText), (error.Message, error.IsAboutText));
    }

    [Theory]
    [InlineData(200, 3)]
    [InlineData(300_000, 1)]
    public async Task A_message_has_the_alarms_that_fit_and_keeps_its_last_line(int length, int alarms)
    {
        var body = await SendAsync("\"wecom\"", 200, """{"errcode":0}""", new string('磁', length), count: 10);
        var text = body.GetProperty("text").GetProperty("content").ToString();
        Assert.InRange(Encoding.UTF8.GetByteCount(text), 1_800, 2_048);
        Assert.StartsWith("Cluster shop.", text.Split('\n')[alarms], StringComparison.Ordinal);
    }

    private static async Task<JsonElement> SendAsync(
        string settings, int status, string answer, string text, int count = 1)
    {
        JsonElement sent = default;
        await using var stub = await WebProgram.StartAsync(_ => { }, app => app.MapPost("/{key}", (JsonElement body) =>
        {
            sent = body;
            return Results.Text(answer, statusCode: status);
        }));
        using var list = new ReceiverList(new AlarmOrigin("shop", "-e"), NullLogger.Instance, new ManualTime(_now));
        list.Use(
            ReceiverFile.Parse($$"""{"a":{"url":"{{stub.Address}}/HIDDEN1?key=HIDDEN2","type":{{settings}} } }"""));
        var reports = Enumerable.Range(0, count).Select(i => new AlarmReport(
            ReportKind.New, new Alarm { Name = $"a{i}", Count = 1, Items = [new AlarmItem("default", text)] }, _now));
        await list.All[1].SendAsync(Assert.Single(list.All[1].Divide([.. reports])), default);
        return sent;
    }
}
