using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Sampan.Plan;

namespace Sampan.Receivers;

/// <summary>Sends alarms as plain text to the webhook of a chat service.</summary>
internal abstract class ChatReceiver(string name, ReceiverSettings settings, AlarmOrigin origin, HttpClient http)
    : IAlarmReceiver
{
    private const int LastLineBytesMax = 600;

    /// <inheritdoc/>
    public string Name => name;

    /// <summary>The entry in the alarm file.</summary>
    protected ReceiverSettings Settings => settings;

    /// <summary>The name of the chat service, for errors.</summary>
    protected abstract string Service { get; }

    /// <summary>The size of a text that the service accepts.</summary>
    protected abstract int TextBytesMax { get; }

    /// <summary>Returns one message with the first reports that fit. A single report is cut if necessary.</summary>
    public IReadOnlyList<IReadOnlyList<AlarmReport>> Divide(IReadOnlyList<AlarmReport> reports)
    {
        AlarmReport[] fitting = [.. reports];
        while (fitting.Length > 1 && Encoding.UTF8.GetByteCount(LinesOf(fitting) + EndOf(fitting)) > TextBytesMax)
        {
            fitting = fitting[..^1];
        }

        return [fitting];
    }

    /// <inheritdoc/>
    public async Task SendAsync(IReadOnlyList<AlarmReport> reports, CancellationToken cancellation)
    {
        var end = EndOf(reports);
        var text = PlainText.Lines(LinesOf(reports), TextBytesMax, TextBytesMax - Encoding.UTF8.GetByteCount(end));
        var body = BodyOf(text + end).ToJsonString();
        var address = new Uri(settings.Url);
        var answer = await HttpDelivery.PostAsync(http, address, body, token: null, FindRefusal, cancellation)
            .ConfigureAwait(false);
        if (!IsAccepted(answer))
        {
            throw FindRefusal(answer) ?? new DeliveryException($"the response is not from {Service}");
        }
    }

    /// <summary>Reads the code and the text of a JSON answer. Returns null if the answer has no code.</summary>
    protected static (long Code, string Text)? Read(string answer, string code, string text)
    {
        try
        {
            var json = JsonElement.Parse(answer);
            return json.TryGetProperty(code, out var member) && member.TryGetInt64(out var number)
                ? (number, json.TryGetProperty(text, out var reason) ? reason.ToString() : string.Empty)
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
        catch (InvalidOperationException)
        {
            // The answer is not an object, or its code is not a number.
            return null;
        }
    }

    /// <summary>Keeps a text from creating mentions and links, because any client can write it.</summary>
    protected virtual string Escape(string text) => text.Replace('<', '‹');

    /// <summary>Returns the request for a text.</summary>
    protected abstract JsonObject BodyOf(string text);

    /// <summary>Returns whether an answer confirms the delivery.</summary>
    protected abstract bool IsAccepted(string answer);

    /// <summary>Returns the error in an answer; null if the answer is not an error of this service.</summary>
    protected abstract DeliveryException? FindRefusal(string answer);

    /// <summary>Creates an error. An answer can repeat the address, whose path or query is the token.</summary>
    protected DeliveryException Refusal(string reason, bool isAboutText)
    {
        var address = new Uri(settings.Url);
        var clean = address.Query.Split('&').Select(parameter => parameter.Split('=', 2)[^1])
            .Append(address.Segments[^1].Trim('/'))
            .SelectMany(part => (string[])[part, Uri.UnescapeDataString(part)])
            .Append(settings.Secret)
            .Where(secret => secret.Length > 4)
            .Aggregate(reason, (rest, secret) => rest.Replace(secret, "***", StringComparison.Ordinal));
        return new DeliveryException($"{Service} answered {PlainText.Name(clean)}") { IsAboutText = isAboutText };
    }

    private string LinesOf(IReadOnlyList<AlarmReport> reports) =>
        Escape(string.Join('\n', reports.Select(AlarmText.Line)));

    private string EndOf(IReadOnlyList<AlarmReport> reports) =>
        $"\n{PlainText.Line(Escape(origin.LineAfter(reports)), bytesMax: LastLineBytesMax)}"
        + (origin.LinkTo(reports) is { Length: > 0 } link ? $"\n{Escape(link)}" : string.Empty);
}
