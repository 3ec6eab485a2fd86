using System.Text.Json;
using Sampan.Plan;

namespace Sampan.Receivers;

/// <summary>
/// Sends alarms in the format of Prometheus's Alertmanager, which adapters for chats and on-call services accept.
/// </summary>
internal sealed class WebhookReceiver : IAlarmReceiver
{
    private readonly ReceiverSettings _settings;
    private readonly AlarmOrigin _origin;
    private readonly HttpClient _http;
    private readonly TimeProvider _time;

    /// <summary>Creates a receiver that the caller has checked.</summary>
    public WebhookReceiver(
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
    /// Returns a message for each alarm. On-call services make one incident of each group, and close it with the first
    /// message whose status is <c>resolved</c>.
    /// </summary>
    public IReadOnlyList<IReadOnlyList<AlarmReport>> Divide(IReadOnlyList<AlarmReport> reports) =>
        [.. reports.Chunk(1)];

    /// <inheritdoc/>
    public async Task SendAsync(IReadOnlyList<AlarmReport> reports, CancellationToken cancellation)
    {
        var report = reports.Single();
        var alert = WebhookAlert.Of(report, _origin, _time.GetUtcNow());
        var message = new WebhookMessage
        {
            GroupKey = WebhookAlert.KeyOf(report.Alarm, _origin),
            Status = alert.Status,
            Receiver = Name,
            GroupLabels = alert.Labels,
            CommonLabels = alert.Labels,
            CommonAnnotations = alert.Annotations,
            ExternalUrl = _origin.Page,
            Alerts = [alert],
        };
        var json = JsonSerializer.Serialize(message, AlarmJson.Readable.WebhookMessage);
        var token = _settings.Token.Length > 0 ? _settings.Token : null;
        await HttpDelivery.PostAsync(_http, new Uri(_settings.Url), json, token, cancellation).ConfigureAwait(false);
    }
}
