using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Sampan.Plan;

namespace Sampan.Receivers;

/// <summary>Sends alarms to a DingTalk group, through a custom robot.</summary>
internal sealed class DingTalkReceiver : IAlarmReceiver
{
    // Characters that could make links, images and headings. Texts come from any client.
    private const string Special = "\\`*_[]#!<>";

    // DingTalk refuses larger requests.
    private const int BodyBytesMax = 20_000;
    private const int TitleLengthMax = 100;

    private readonly AlarmOrigin _origin;
    private readonly HttpClient _http;
    private readonly ReceiverSettings _settings;
    private readonly TimeProvider _time;

    /// <summary>Creates a receiver that the caller has checked.</summary>
    public DingTalkReceiver(
        string name, ReceiverSettings settings, AlarmOrigin origin, HttpClient http, TimeProvider time)
    {
        Name = name;
        _origin = origin;
        _settings = settings;
        _http = http;
        _time = time;
    }

    /// <inheritdoc/>
    public string Name { get; }

    /// <summary>
    /// Returns the signature of a request at this time, in milliseconds since 1970, as a part of a URL.
    /// </summary>
    public static string Sign(long milliseconds, string secret)
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"{milliseconds}\n{secret}");
        var hash = HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), Encoding.UTF8.GetBytes(text));
        return Uri.EscapeDataString(Convert.ToBase64String(hash));
    }

    /// <summary>Returns one message with the first reports that fit. The limits of texts let each fit alone.</summary>
    public IReadOnlyList<IReadOnlyList<AlarmReport>> Divide(IReadOnlyList<AlarmReport> reports)
    {
        AlarmReport[] fitting = [.. reports];
        while (fitting.Length > 1 && Encoding.UTF8.GetByteCount(BodyOf(fitting)) > BodyBytesMax)
        {
            fitting = fitting[..^1];
        }

        return [fitting];
    }

    /// <inheritdoc/>
    public async Task SendAsync(IReadOnlyList<AlarmReport> reports, CancellationToken cancellation)
    {
        var address = AddressNow();
        var answer = Read(
            await HttpDelivery.PostAsync(_http, address, BodyOf(reports), token: null, cancellation)
                .ConfigureAwait(false));
        if (answer.Errcode != 0)
        {
            var reason = PlainText.Name(WithoutSecrets(answer.Errmsg, address).Trim());
            throw new DeliveryException(
                string.Create(CultureInfo.InvariantCulture, $"DingTalk answered {answer.Errcode}: {reason}"))
            {
                // The message is too long, or has a link, text or image that DingTalk does not allow.
                IsAboutText = answer.Errcode is 460101 or (>= 430101 and <= 430104),
            };
        }
    }

    private static DingTalkAnswer Read(string body)
    {
        try
        {
            return JsonSerializer.Deserialize(body, AlarmJson.Readable.DingTalkAnswer)
                ?? throw new DeliveryException("the response is not from DingTalk");
        }
        catch (JsonException exception)
        {
            throw new DeliveryException("the response is not from DingTalk", exception);
        }
    }

    private static string Escape(string text)
    {
        var escaped = new StringBuilder();
        foreach (var character in text)
        {
            if (Special.Contains(character, StringComparison.Ordinal))
            {
                escaped.Append('\\');
            }

            escaped.Append(character);
        }

        return escaped.ToString();
    }

    // An answer can repeat the request. A value of a few characters protects nothing, and is part of many words.
    private string WithoutSecrets(string text, Uri address) => address.Query.TrimStart('?').Split('&')
        .Select(parameter => parameter[(parameter.IndexOf('=', StringComparison.Ordinal) + 1)..])
        .SelectMany(value => (string[])[value, Uri.UnescapeDataString(value)])
        .Append(_settings.Secret)
        .Where(secret => secret.Length > 3)
        .Aggregate(text, (rest, secret) => rest.Replace(secret, "***", StringComparison.Ordinal));

    private Uri AddressNow()
    {
        // The address that DingTalk shows contains the token.
        var parameters = new List<string>();
        if (_settings.Token.Length > 0)
        {
            parameters.Add($"access_token={Uri.EscapeDataString(_settings.Token)}");
        }

        if (_settings.Secret.Length > 0)
        {
            var now = _time.GetUtcNow().ToUnixTimeMilliseconds();
            parameters.Add(string.Create(CultureInfo.InvariantCulture, $"timestamp={now}"));
            parameters.Add($"sign={Sign(now, _settings.Secret)}");
        }

        var separator = _settings.Url.Contains('?', StringComparison.Ordinal) ? '&' : '?';
        return new Uri(parameters.Count == 0
            ? _settings.Url
            : $"{_settings.Url}{separator}{string.Join('&', parameters)}");
    }

    private string BodyOf(IReadOnlyList<AlarmReport> reports)
    {
        var mentions = string.Concat(_settings.Mention.Select(number => $" @{number}"));
        var lines = string.Join('\n', reports.Select(report => $"- {Escape(AlarmText.Line(report))}"));
        var title = reports.Count == 1
            ? AlarmText.Line(reports[0])
            : string.Create(CultureInfo.InvariantCulture, $"{reports.Count} alarms");
        var next = Escape(_origin.LineAfter(reports))
            + (_origin.LinkTo(reports) is { Length: > 0 } link ? $" [Open the console]({link})" : string.Empty);
        var message = new DingTalkMessage
        {
            Markdown = new DingTalkText(
                $"[{_origin.Cluster}] {PlainText.Line(title, TitleLengthMax)}",
                $"{lines}\n\n{next}\n\n{_settings.Keyword}{mentions}".TrimEnd()),
            At = new DingTalkMentions { AtMobiles = [.. _settings.Mention], IsAtAll = _settings.MentionAll },
        };
        return JsonSerializer.Serialize(message, AlarmJson.Readable.DingTalkMessage);
    }
}
