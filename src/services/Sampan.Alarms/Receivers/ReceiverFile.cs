using System.Text.Json;

namespace Sampan.Receivers;

/// <summary>
/// Reads the JSON file that names the receivers of alarms. A typing error can put a secret anywhere, so errors quote
/// nothing of the file but the valid name of a receiver. They have no inner exception either.
/// </summary>
internal static class ReceiverFile
{
    private const string DingTalk = "dingtalk", Webhook = "webhook", Alertmanager = "alertmanager";
    private const string WeCom = "wecom", Feishu = "feishu", Slack = "slack";
    private const int KeywordLengthMax = 100;
    private const string DingTalkAddress = "https://oapi.dingtalk.com/robot/send";
    private const string Members = "type, url, token, secret, keyword, mention and mentionAll";

    private static readonly JsonDocumentOptions _asTyped = new()
    {
        CommentHandling = JsonCommentHandling.Skip,
        AllowTrailingCommas = true,
    };

    /// <summary>Returns the receivers by name. Throws <see cref="FormatException"/> for a wrong value.</summary>
    public static SortedDictionary<string, ReceiverSettings> Parse(string text)
    {
        var receivers = new SortedDictionary<string, ReceiverSettings>(StringComparer.Ordinal);
        string problem;
        try
        {
            using var document = JsonDocument.Parse(text, _asTyped);
            Require(document.RootElement.ValueKind == JsonValueKind.Object, "the file must be {\"NAME\": {...}}");
            foreach (var member in document.RootElement.EnumerateObject())
            {
                var number = receivers.Count + 1;
                Require(AlarmKeys.IsName(member.Name), $"receiver {number} has an invalid name; {AlarmKeys.NameRule}");
                Require(
                    member.Value.ValueKind == JsonValueKind.Object,
                    $"receiver {number} must be an object, such as "
                    + "{\"type\": \"webhook\", \"url\": \"https://...\"}");
                Require(member.Name is not "log", "the receiver 'log' exists already, and needs no entry");
                Require(receivers.TryAdd(member.Name, Read(member)), $"the receiver '{member.Name}' is defined twice");
            }

            return receivers;
        }
        catch (JsonException exception)
        {
            problem = $"it is not valid JSON at line {exception.LineNumber + 1}, "
                + $"column {exception.BytePositionInLine + 1}";
        }
        catch (InvalidOperationException)
        {
            problem = "it is not valid JSON: a text has half of a surrogate pair";
        }

        throw new FormatException(problem);
    }

    private static ReceiverSettings Read(JsonProperty receiver)
    {
        var name = receiver.Name;
        var settings = new ReceiverSettings();
        foreach (var (index, member) in receiver.Value.EnumerateObject().Index())
        {
            settings = member.Name.ToUpperInvariant() switch
            {
                "TYPE" => settings with { Type = TextOf(name, member).ToLowerInvariant() },
                "URL" => settings with { Url = TextOf(name, member) },
                "TOKEN" => settings with { Token = TextOf(name, member) },
                "SECRET" => settings with { Secret = TextOf(name, member) },
                "KEYWORD" => settings with { Keyword = TextOf(name, member) },
                "MENTION" => settings with { Mention = ListOf(name, member) },
                "MENTIONALL" => settings with { MentionAll = SwitchOf(name, member) },
                _ => throw new FormatException($"setting {index + 1} of {name} is unknown; the settings are {Members}"),
            };
        }

        return Check(name, settings);
    }

    private static ReceiverSettings Check(string name, ReceiverSettings settings)
    {
        var isDingTalk = settings.Type is DingTalk;
        Require(
            settings.Type is DingTalk or WeCom or Feishu or Slack or Alertmanager or Webhook,
            $"{name}.type must be {DingTalk}, {WeCom}, {Feishu}, {Slack}, {Alertmanager} or {Webhook}");
        if (isDingTalk && settings.Url.Length == 0)
        {
            settings = settings with { Url = DingTalkAddress };
        }

        Require(
            Uri.TryCreate(settings.Url, UriKind.Absolute, out var url) && url.Scheme is "http" or "https",
            $"{name}.url must be a valid address that begins with http:// or https://");
        Require(
            !isDingTalk || settings.Token.Length > 0
                || settings.Url.Contains("access_token=", StringComparison.OrdinalIgnoreCase),
            $"{name}.token is missing; it is the access_token in the address that DingTalk shows for the robot");
        Require(
            settings is { Type: DingTalk or Feishu } or { Secret: "", Keyword: "" },
            $"{name} has a secret or keyword; only the types {DingTalk} and {Feishu} have them");
        Require(
            settings is { Type: DingTalk or Alertmanager or Webhook } or { Token: "" },
            $"{name}.token is only for the types {DingTalk}, {Alertmanager} and {Webhook}; put the whole address "
                + "into url");
        Require(
            settings is { Type: not (Webhook or Alertmanager) } or { Mention: [], MentionAll: false },
            $"{name} is {(settings.Type is Webhook ? "a webhook" : "an Alertmanager")}; only chat services have "
                + "mention and mentionAll");
        Require(
            settings.Keyword.Length <= KeywordLengthMax,
            $"{name}.keyword has {settings.Keyword.Length} characters; it can have {KeywordLengthMax}");
        Require(
            settings.Type is not (Feishu or Slack) || settings.Mention.All(
                user => user.Length > 0 && user.All(one => char.IsAsciiLetterOrDigit(one) || one is '_' or '-')),
            $"{name}.mention must have user IDs, such as U024BE7LH for Slack or ou_18eac8 for Feishu");
        return settings;
    }

    private static string TextOf(string receiver, JsonProperty member) =>
        member.Value.ValueKind == JsonValueKind.String
            ? (member.Value.GetString() ?? string.Empty).Trim()
            : throw new FormatException($"{receiver}.{member.Name} must be a string");

    private static bool SwitchOf(string receiver, JsonProperty member) =>
        member.Value.ValueKind is JsonValueKind.True or JsonValueKind.False
            ? member.Value.GetBoolean()
            : throw new FormatException($"{receiver}.{member.Name} must be true or false");

    private static string[] ListOf(string receiver, JsonProperty member)
    {
        Require(
            member.Value.ValueKind == JsonValueKind.Array
                && member.Value.EnumerateArray().All(one => one.ValueKind == JsonValueKind.String),
            $"{receiver}.{member.Name} must be a list of phone numbers or user IDs, such as [\"13800000000\"]");
        return [.. member.Value.EnumerateArray().Select(one => (one.GetString() ?? string.Empty).Trim())];
    }

    private static void Require(bool holds, string rule)
    {
        if (!holds)
        {
            throw new FormatException(rule);
        }
    }
}
