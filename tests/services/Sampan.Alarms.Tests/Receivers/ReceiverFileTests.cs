using Sampan.Receivers;

namespace Sampan.Alarms.Tests.Receivers;

/// <summary>Tests the file that names the receivers.</summary>
public sealed class ReceiverFileTests
{
    [Fact]
    public void A_file_can_have_comments_capitals_and_the_address_that_DingTalk_shows()
    {
        var receivers = ReceiverFile.Parse("""
            {
              // the group of the operators
              "ops": { "Type": "DingTalk", "url": "https://oapi.dingtalk.com/robot/send?access_token=abc", },
              "chat": { "type": "dingtalk", "token": " abc ", "secret": "SEC1", "mention": ["13800000000"] },
              "on-call": { "type": "webhook", "url": "http://127.0.0.1:9/hook", "token": "t" },
            }
            """);
        Assert.Equal(["chat", "on-call", "ops"], receivers.Keys);
        Assert.Equal("https://oapi.dingtalk.com/robot/send", receivers["chat"].Url);
        Assert.Equal("abc", receivers["chat"].Token);
    }

    [Theory]
    [InlineData("[]", "the file must be {\"NAME\": {...}}")]
    [InlineData("{\n  a", "it is not valid JSON at line 2, column 3")]
    [InlineData("{\"a\":{\"type\":\"\\ud800\"}}", "it is not valid JSON: ")]
    [InlineData("{\"a b\":{}}", "receiver 1 has an invalid name; a name has only letters")]
    [InlineData("{\"log\":{}}", "the receiver 'log' exists already")]
    [InlineData("{\"a\":1}", "receiver 1 must be an object")]
    [InlineData("{\"a\":{}}", "a.type must be dingtalk, wecom, feishu, slack, alertmanager or webhook")]
    [InlineData("{\"a\":{\"type\":\"mail\"}}",
        "a.type must be dingtalk, wecom, feishu, slack, alertmanager or webhook")]
    [InlineData("{\"a\":{\"type\":1}}", "a.type must be a string")]
    [InlineData("{\"a\":{\"typ\":\"x\"}}", "setting 1 of a is unknown; the settings are type, url, token, secret,")]
    [InlineData("{\"a\":{\"type\":\"webhook\"}}", "a.url must be a valid address that begins with http:// or")]
    [InlineData("{\"a\":{\"type\":\"webhook\",\"url\":\"ftp://b\"}}", "a.url must be a valid address")]
    [InlineData("{\"a\":{\"type\":\"dingtalk\"}}", "a.token is missing; it is the access_token")]
    [InlineData("{\"a\":{\"type\":\"dingtalk\",\"token\":\"b\",\"mention\":\"1\"}}", "a.mention must be a list")]
    [InlineData("{\"a\":{\"type\":\"dingtalk\",\"token\":\"b\",\"mentionAll\":1}}", "a.mentionAll must be true")]
    [InlineData(
        "{\"a\":{\"type\":\"webhook\",\"url\":\"http://b\",\"secret\":\"c\"}}", "a has a secret or keyword; only")]
    [InlineData("""{"a":{"type":"wecom","url":"http://b","keyword":"c"}}""", "a has a secret or keyword; only")]
    [InlineData("""{"a":{"type":"slack","url":"http://b","token":"c"}}""", "a.token is only for the types")]
    [InlineData("""{"a":{"type":"slack","url":"http://b","mention":["@ann"]}}""", "a.mention must have user IDs")]
    [InlineData("""{"a":{"type":"webhook","url":"http://b","mentionAll":true}}""", "a is a webhook; only chat")]
    public void A_wrong_value_is_named(string text, string message) => Assert.StartsWith(
        message, Assert.Throws<FormatException>(() => ReceiverFile.Parse(text)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("""{"a":{"mentionAll":ture,"token":"HIDDEN"}}""")]
    [InlineData("""{"a":{"type":"webhook","url":"b?token=HIDDEN"}}""")]
    [InlineData("""{"a":{"type":"webhook","url":"htp://ann:HIDDEN@b/HIDDEN"}}""")]
    [InlineData("""{"a":{"type":"https://b/HIDDEN"}}""")]
    [InlineData("""{"a":{"token HIDDEN":""}}""")]
    [InlineData("""{"https://b/HIDDEN":{}}""")]
    [InlineData("""{"HIDDEN":"dingtalk"}""")]
    public void An_error_does_not_quote_the_file(string text) => Assert.DoesNotContain(
        "HIDDEN",
        Assert.Throws<FormatException>(() => ReceiverFile.Parse(text)).ToString(),
        StringComparison.OrdinalIgnoreCase);

    [Fact]
    public void No_typing_error_shows_a_secret()
    {
        const string File = """
            {"a":{"type":"dingtalk","mentionAll":true,"url":"http://u:HIDDEN@b/HIDDEN?access_token=HIDDEN",
            "secret":"HIDDEN"},"b":{"token":"HIDDEN","type":"webhook","url":"http://b/HIDDEN"}}
            """;
        var typed = from at in Enumerable.Range(0, File.Length)
                    from other in (string[])["", "x", "\"", "\\", ",", ":", "{", "}", " "]
                    select $"{File[..at]}{other}{File[(at + 1)..]}";
        Assert.All(typed, text => Assert.DoesNotContain(
            "IDDE", $"{Record.Exception(() => ReceiverFile.Parse(text))}", StringComparison.OrdinalIgnoreCase));
    }
}
