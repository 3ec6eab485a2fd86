using Microsoft.Extensions.Logging;

namespace Sampan.Receivers;

/// <summary>The receivers in use: always the log, and those of the settings.</summary>
internal sealed class ReceiverList : IDisposable
{
    private const int AnswerBytesMax = 1024 * 1024;

    // A robot that answers later than this will probably not answer.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);

    // Most redirects turn a POST into a GET without the message, whose answer would count as a delivery.
    // Connections are not reused: simple receivers close them, possibly while the next message is on its way.
    private readonly HttpClient _http = new(
        new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.Zero, AllowAutoRedirect = false })
    {
        Timeout = _timeout,
        MaxResponseContentBufferSize = AnswerBytesMax,
    };

    private readonly AlarmOrigin _origin;
    private readonly TimeProvider _time;
    private readonly LogReceiver _log;

    // Guards _all, because the job that sends reads it while the file is read again.
    private readonly Lock _gate = new();
    private IReadOnlyList<IAlarmReceiver> _all;

    /// <summary>Only the log.</summary>
    public ReceiverList(AlarmOrigin origin, ILogger logger, TimeProvider time)
    {
        _origin = origin;
        _time = time;
        _log = new LogReceiver(logger);
        _all = [_log];
    }

    /// <summary>All receivers.</summary>
    public IReadOnlyList<IAlarmReceiver> All
    {
        get
        {
            lock (_gate)
            {
                return _all;
            }
        }
    }

    /// <summary>Replaces those of the settings.</summary>
    public void Use(IReadOnlyDictionary<string, ReceiverSettings> receivers)
    {
        IAlarmReceiver[] all = [_log, .. receivers.Select(pair => Create(pair.Key, pair.Value))];
        lock (_gate)
        {
            _all = all;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private IAlarmReceiver Create(string name, ReceiverSettings settings) => settings.Type switch
    {
        "dingtalk" => new DingTalkReceiver(name, settings, _origin, _http, _time),
        "wecom" => new WeComReceiver(name, settings, _origin, _http),
        "feishu" => new FeishuReceiver(name, settings, _origin, _http, _time),
        "slack" => new SlackReceiver(name, settings, _origin, _http),
        "alertmanager" => new AlertmanagerReceiver(name, settings, _origin, _http, _time),
        _ => new WebhookReceiver(name, settings, _origin, _http, _time),
    };
}
