using Microsoft.Extensions.Logging;
using Sampan.Queue.Hosting;
using Sampan.Sending;

namespace Sampan.Server.Alarms;

/// <summary>
/// Raises an alarm when messages expire unread. Only a person ends it, because the loss would otherwise look like a
/// repair. For one caller at a time.
/// </summary>
internal sealed class ExpiryAlarms(IAlarmStore store, ILogger logger)
{
    // The retention must free disk space even while the etcd keys refuse writes. There is one entry for each topic.
    private readonly Dictionary<string, string> _pending = new(StringComparer.Ordinal);

    /// <summary>Reports these losses, and the earlier ones whose alarms could not be stored.</summary>
    public async Task ReportAsync(IReadOnlyList<UnreadMessages> losses, CancellationToken cancellation)
    {
        foreach (var (topic, group, count) in losses)
        {
            var alarm = group is null ? DeadLetterChecks.AlarmOf(topic) : AlarmKeys.NameOf($"expired.{topic}");
            var text = $"The retention of {topic} deleted at least {count} of the "
                + (group is null
                    ? "dead letters that were waiting for a decision"
                    : $"messages that the consumer group {PlainText.Name(group)} had not committed")
                + $". After you have dealt with the loss: `sampan alarms end {alarm}`";
            Sampan.Queue.Log.UnreadExpired(logger, text);
            _pending[$"{StoreAlarms.Keys.ItemsOf(alarm)}expired"] = text;
        }

        foreach (var (key, text) in _pending.ToList())
        {
            if (!await store.TryWriteAsync(key, text, cancellation).ConfigureAwait(false))
            {
                return;
            }

            _pending.Remove(key);
        }
    }
}
