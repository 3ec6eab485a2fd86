using Sampan.Base;
using Sampan.Records;

namespace Sampan.Plan;

/// <summary>Decides when a call is made again, and when its errors raise an alarm.</summary>
internal static class RetryRules
{
    // With the third error, a person is told.
    private const int AlarmCount = 3;

    private static readonly TimeSpan _firstDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _longestDelay = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan _longestBusyDelay = TimeSpan.FromSeconds(4);

    // An earlier call can run this long before it counts as an error.
    private static readonly TimeSpan _busyLimit = TimeSpan.FromMinutes(1);

    /// <summary>Returns the record after an error. It has no claim until the next attempt.</summary>
    /// <param name="record">The record.</param>
    /// <param name="outcome">How the call has ended.</param>
    /// <param name="delays">The delays of the step; null for the default.</param>
    /// <param name="deadline">When the saga gives the call up instead of raising an alarm; null if never.</param>
    /// <param name="now">The time of the cluster.</param>
    public static SagaRecord After(
        SagaRecord record,
        CallOutcome outcome,
        IReadOnlyList<TimeSpan>? delays,
        DateTimeOffset? deadline,
        DateTimeOffset now)
    {
        DateTimeOffset? busySince = outcome.Result == CallResult.Busy ? record.BusySince ?? now : null;
        var busy = now - busySince;
        var failures = Math.Max(0, record.Failures) + (busy < _busyLimit ? 0 : 1);
        var delay = delays?[Math.Clamp(failures, 1, delays.Count) - 1] ?? DefaultDelay(failures, busy);
        var reason = PlainText.Line(outcome.Reason);
        var hasAlarm = record.Error is not null || (deadline is null && failures >= AlarmCount);

        // The last call is at the end of the time limit.
        var due = now + delay > deadline ? deadline : now + delay;
        return record.Release(due) with
        {
            Failures = failures,
            BusySince = busySince,
            LastError = reason,
            Error = hasAlarm ? reason : null,
        };
    }

    private static TimeSpan DefaultDelay(int failures, TimeSpan? busy)
    {
        if (busy + _firstDelay is { } delay)
        {
            return delay < _longestBusyDelay ? delay : _longestBusyDelay;
        }

        return Backoff.Delay(_firstDelay, _longestDelay, failures - 1);
    }
}
