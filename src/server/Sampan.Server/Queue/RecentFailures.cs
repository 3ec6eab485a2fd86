using Sampan.Server.Health;

namespace Sampan.Server.Queue;

/// <summary>Finds out whether many requests of Kafka clients have failed in the last period. Any thread.</summary>
internal sealed class RecentFailures(TimeProvider time)
{
    private const int PeriodSeconds = 30, FailuresMin = 10, FailedPercent = 5, OutageSeconds = 10;

    // Guards the counts.
    private readonly Lock _gate = new();
    private readonly long _begun = time.GetTimestamp();
    private (long Period, long Requests, long Failures, string? Error) _current, _previous;

    // The writes that have failed since the last one that has not.
    private (long First, long Last, string Error)? _outage;

    /// <summary>Counts a request. The errors that count are those of the alert SampanQueueRequestsFail.</summary>
    public void Count(string? error, bool isWrite)
    {
        lock (_gate)
        {
            Advance();
            _current.Requests++;
            if (isWrite)
            {
                var now = time.GetTimestamp();
                _outage = error is "KafkaStorageError" or "NotEnoughReplicas" or "RequestTimedOut"
                    ? (FindOutage()?.First ?? now, now, error)
                    : null;
            }

            if (error is "RequestTimedOut" or "NotEnoughReplicas" or "KafkaStorageError" or "LeaderNotAvailable"
                or "NotLeaderOrFollower" or "CoordinatorNotAvailable" or "ConnectionClosed")
            {
                (_current.Failures, _current.Error) = (_current.Failures + 1, error);
            }
        }
    }

    /// <summary>Returns the problem of the member with this name, if it has one.</summary>
    public Problem[] Find(string member)
    {
        lock (_gate)
        {
            Advance();
            if (FindOutage() is var (first, last, cause)
                && time.GetElapsedTime(first, last).TotalSeconds is >= OutageSeconds and var seconds)
            {
                return
                [
                    new(
                        "requests_fail", Severity.Critical, member,
                        $"Member {member} has stored no message for {(long)seconds} seconds. Producers get {cause}.",
                        "Solve the other problems first, and read the member's log."),
                ];
            }

            var (_, requests, failures, error) = _previous;
            return failures < FailuresMin || 100 * failures <= FailedPercent * requests ? [] :
            [
                new(
                    "requests_fail", Severity.Warning, member,
                    $"On member {member}, {failures} of {requests} requests of Kafka clients failed within "
                    + $"{PeriodSeconds} seconds, the last one with {error}.",
                    "See the member's log, and the metric sampan_queue_request_failures_total."),
            ];
        }
    }

    private (long First, long Last, string Error)? FindOutage() =>
        _outage is { } outage && time.GetElapsedTime(outage.Last).TotalSeconds < PeriodSeconds ? outage : null;

    private void Advance()
    {
        var period = (long)time.GetElapsedTime(_begun).TotalSeconds / PeriodSeconds;
        if (period != _current.Period)
        {
            _previous = period == _current.Period + 1 ? _current : default;
            _current = (period, 0, 0, null);
        }
    }
}
