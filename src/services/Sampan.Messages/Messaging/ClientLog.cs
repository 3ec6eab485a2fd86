using Confluent.Kafka;
using Microsoft.Extensions.Logging;

namespace Sampan.Messaging;

/// <summary>
/// Logs the lines of Kafka's clients. During an outage, they report each attempt to connect, many times a second, which
/// would hide all other warnings. Any thread.
/// </summary>
internal sealed class ClientLog(ILogger logger, TimeProvider time)
{
    private const int RefusalsPerMinuteMax = 10;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private long _since = time.GetTimestamp();
    private int _refusals;

    public void Write(LogMessage line)
    {
        var isWarning = line.Level <= SyslogLevel.Warning && (!IsOfOutage(line.Message) || MaybeCount());
        var (level, text) = (isWarning ? LogLevel.Warning : LogLevel.Debug, PlainText.Line(line.Message));
        Log.Client(logger, level, text);
    }

    private static bool IsOfOutage(string text) => text.Contains("Connect to ", StringComparison.Ordinal)
        || text.Contains("brokers are down", StringComparison.Ordinal);

    private bool MaybeCount()
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_since) >= TimeSpan.FromMinutes(1))
            {
                (_since, _refusals) = (time.GetTimestamp(), 0);
            }

            return ++_refusals <= RefusalsPerMinuteMax;
        }
    }
}
