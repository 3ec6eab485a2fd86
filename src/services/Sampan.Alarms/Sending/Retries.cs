using Sampan.Base;
using Sampan.Plan;

namespace Sampan.Sending;

/// <summary>
/// Chooses the alarms that a receiver gets next, so that a message which it never accepts delays no other alarm for
/// long. An answer does not tell reliably whether the receiver or the message is at fault, so the rules fit both.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>Alarms whose message has failed are not mixed with others, and only they wait longer and longer.</item>
/// <item>Each failure halves the size of the next retry, until the alarm that causes it is alone.</item>
/// <item>The alarm whose failure is the oldest is retried first.</item>
/// </list>
/// </remarks>
internal sealed class Retries(TimeProvider time)
{
    /// <summary>The longest time between two retries.</summary>
    public static readonly TimeSpan DelayMax = TimeSpan.FromMinutes(10);

    // When the last message with each alarm failed.
    private Dictionary<string, long> _failedAt = new(StringComparer.Ordinal);
    private long? _lastFailedAt;
    private long _retriedAt;
    private TimeSpan _delay;
    private int _countMax = AlarmPlan.ReportsMax;
    private bool _isRetry;

    /// <summary>Whether no alarm waits for a retry.</summary>
    public bool IsEmpty => _failedAt.Count == 0;

    /// <summary>Returns the reports to send now, of all that are due.</summary>
    public AlarmReport[] Choose(IReadOnlyList<AlarmReport> due)
    {
        var failed = due.Where(report => _failedAt.ContainsKey(report.Alarm.Name))
            .OrderBy(report => _failedAt[report.Alarm.Name]).ToArray();
        _failedAt = failed.ToDictionary(
            report => report.Alarm.Name, report => _failedAt[report.Alarm.Name], StringComparer.Ordinal);
        if (_lastFailedAt is { } last && time.GetElapsedTime(last) < AlarmPlan.Pause)
        {
            return [];
        }

        // If both kinds are due, they alternate.
        var others = due.Where(report => !_failedAt.ContainsKey(report.Alarm.Name)).ToArray();
        _isRetry = failed.Length > 0 && time.GetElapsedTime(_retriedAt) >= _delay && (others.Length == 0 || !_isRetry);
        return _isRetry ? [.. failed.Take(_countMax)] : [.. others.Take(AlarmPlan.ReportsMax)];
    }

    /// <summary>Notes that a message with chosen reports has failed.</summary>
    public void Failed(IReadOnlyList<AlarmReport> message)
    {
        var now = time.GetTimestamp();
        _lastFailedAt = now;
        if (_isRetry || IsEmpty)
        {
            _retriedAt = now;
            _delay = IsEmpty ? AlarmPlan.Pause : Backoff.Next(_delay, AlarmPlan.Pause, DelayMax);
        }

        _countMax = Math.Max(1, message.Count / 2);
        foreach (var report in message)
        {
            _failedAt[report.Alarm.Name] = now;
        }
    }

    /// <summary>Notes that the receiver has accepted a message, so the next retry does not wait.</summary>
    public void Delivered(IReadOnlyList<AlarmReport> message)
    {
        _delay = TimeSpan.Zero;
        _countMax = Math.Min(2 * _countMax, AlarmPlan.ReportsMax);
        foreach (var report in message)
        {
            _failedAt.Remove(report.Alarm.Name);
        }
    }
}
