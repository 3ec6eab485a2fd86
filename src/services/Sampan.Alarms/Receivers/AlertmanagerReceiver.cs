using System.Text.Json;
using Sampan.Plan;

namespace Sampan.Receivers;

/// <summary>Sends alarms to the API of Prometheus's Alertmanager, which routes them to people.</summary>
internal sealed class AlertmanagerReceiver(
    string name, ReceiverSettings settings, AlarmOrigin origin, HttpClient http, TimeProvider time) : IAlarmReceiver
{
    private const string ApiPath = "/api/v2/alerts";

    // Alertmanager resolves an alert that is not renewed. A cluster without a leader renews none, and must not look
    // healthy for that reason.
    private static readonly TimeSpan _validity = TimeSpan.FromDays(1);

    /// <inheritdoc/>
    public string Name => name;

    /// <summary>Alertmanager forgets its alerts when it restarts.</summary>
    public TimeSpan? RenewalInterval => TimeSpan.FromMinutes(1);

    /// <inheritdoc/>
    public async Task SendAsync(IReadOnlyList<AlarmReport> reports, CancellationToken cancellation)
    {
        var address = new UriBuilder(settings.Url);
        var path = address.Path.TrimEnd('/');
        address.Path = path.EndsWith(ApiPath, StringComparison.Ordinal) ? path : path + ApiPath;
        var json = JsonSerializer.Serialize([.. reports.Select(AlertOf)], AlarmJson.Readable.WebhookAlertArray);
        var token = settings.Token.Length > 0 ? settings.Token : null;
        var answer = await Delivery.PostAsync(http, address.Uri, json, token, cancellation).ConfigureAwait(false);

        // The login page of a proxy has the status 200 too.
        if (answer.TrimStart().StartsWith('<'))
        {
            throw new DeliveryException("the response is a web page, and not from Alertmanager");
        }
    }

    // Alertmanager refuses an end before the start, which can be from the clock of an earlier leader.
    private WebhookAlert AlertOf(AlarmReport report)
    {
        var now = time.GetUtcNow();
        var alert = WebhookAlert.Of(report with { Since = report.Since < now ? report.Since : now }, origin, now);
        return report.Kind == ReportKind.Over ? alert : alert with { EndsAt = (now + _validity).UtcDateTime };
    }
}
