using System.Globalization;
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
        var answer = await HttpDelivery.PostAsync(http, address.Uri, json, token, cancellation).ConfigureAwait(false);

        // The login page of a proxy has the status 200 too.
        if (answer.TrimStart().StartsWith('<'))
        {
            throw new DeliveryException("the response is a web page, and not from Alertmanager");
        }
    }

    // Alertmanager compares the times with its own clock, and takes an end in its future for a firing alert. So an end
    // has the time of the alarm's real end, which is the same in each repetition.
    private WebhookAlert AlertOf(AlarmReport report)
    {
        var now = time.GetUtcNow();
        var isOver = report.Kind == ReportKind.Over;
        var end = isOver ? (report.EndsAt ?? now) - AlarmPlan.EndDelayMin : report.EndsAt ?? (now + _validity);

        // Alertmanager refuses an end before the start, which can be from the clock of an earlier leader.
        DateTimeOffset[] latest = [report.Since, now, end];
        var alert = WebhookAlert.Of(report with { Since = latest.Min() }, origin, now);
        var labels = new Dictionary<string, string>(alert.Labels, StringComparer.Ordinal);
        if (!isOver && report.EndsAt is not null)
        {
            // Alertmanager tells no one about an alert whose labels are already firing.
            labels["test"] = report.Since.UtcDateTime.ToString("u", CultureInfo.InvariantCulture);
        }

        return alert with { Labels = labels, EndsAt = end.UtcDateTime };
    }
}
