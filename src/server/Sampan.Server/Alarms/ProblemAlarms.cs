using Sampan.Sending;
using Sampan.Server.Health;

namespace Sampan.Server.Alarms;

/// <summary>Raises and ends the alarms for the list of problems, in one term of the leader.</summary>
/// <param name="problems">The list.</param>
/// <param name="isUnreported">Whether the list lacks the own problems of the member with a name.</param>
/// <param name="time">The clock.</param>
internal sealed class ProblemAlarms(ProblemList problems, Func<string, bool> isUnreported, TimeProvider time)
    : IAlarmChecks
{
    // A restart, the removal of a member or a burst of requests must not raise an alarm.
    private static readonly TimeSpan _delay = TimeSpan.FromMinutes(1);

    // A member that has just started needs a few surveys to find a problem again.
    private static readonly TimeSpan _endDelay = TimeSpan.FromSeconds(15);

    private static readonly Rule[] _rules =
    [
        new("cluster.members", ["member_down", "member_failed", "users_unusable", "peer_port_open", AlarmFile.Unusable])
        {
            Delay = _delay,
        },
        new(
            "cluster.regions",
            ["unavailable", "placement", "part_missing", "keys_blocked", "learner_incomplete", "recovery_point_old"])
        {
            Item = "placement",
            Delay = _delay,
        },
        new("cluster.outbox", ["outbox_blocked", "outbox_backlog"]) { Delay = _delay },
        new("cluster.retention", ["messages_overdue"]) { Delay = _delay },
        new("cluster.space", ["quota", "etcd_alarm"]) { Item = "quota" },
        new("cluster.limits", ["limit"]) { Delay = _delay },
        new("cluster.clock", ["clock", "clock_jumped", "expiry_paused"]) { Delay = _delay },
        new("cluster.roots", ["root_unwatched"]) { Delay = _delay },
        new("cluster.jobs", ["job_failing"]) { IsOwn = true, Delay = _delay },
        new("cluster.memory", ["memory"]) { IsOwn = true },
        new("cluster.disk", ["disk_stalled", "disk_full", "disk_low"]) { IsOwn = true },
        new("cluster.damage", ["messages_damaged", "keys_damaged", "keys_differ", "file_damaged", "replica_stopped"])
        {
            IsOwn = true,
            Delay = _delay,
        },
        new("cluster.certificates", ["certificate", "certificate_unusable"]) { IsOwn = true },
    ];

    // For each alarm: when its problem was last listed, and how severe it was.
    private Dictionary<string, (long Timestamp, Severity? Severity)> _seen = new(StringComparer.Ordinal);

    /// <summary>Returns the alarm that reports a problem, or null.</summary>
    public static string? NameOf(Problem problem) => Array.Find(_rules, rule => rule.Covers(problem))?.Alarm;

    /// <inheritdoc/>
    public Task<IReadOnlyList<KeyValuePair<string, string>>> FindChangesAsync(
        IReadOnlySet<string> stored, CancellationToken cancellation)
    {
        var (changes, before) = (new List<KeyValuePair<string, string>>(), _seen);
        _seen = new(StringComparer.Ordinal);
        foreach (var rule in _rules)
        {
            var prefix = StoreAlarms.Keys.ItemsOf(rule.Alarm);
            foreach (var problem in problems.Current.Where(rule.Covers))
            {
                // The numbers in a text change often, so only another severity replaces it.
                var key = prefix + (rule.Item ?? problem.Subject);
                var isDue = stored.Contains(key)
                    ? before.GetValueOrDefault(key).Severity is { } known && known != problem.Severity
                    : rule.Delay is not { } delay || (time.GetUtcNow() - problem.Since).Duration() >= delay;
                if (_seen.TryAdd(key, (time.GetTimestamp(), problem.Severity)) && isDue)
                {
                    changes.Add(KeyValuePair.Create(key, $"{problem.Text} {problem.Advice}"));
                }
            }

            foreach (var key in stored.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)))
            {
                var last = before.GetValueOrDefault(key, (Timestamp: time.GetTimestamp(), Severity: null));
                if (!(rule.IsOwn && isUnreported(key[prefix.Length..])) && _seen.TryAdd(key, last)
                    && time.GetElapsedTime(last.Timestamp) >= _endDelay)
                {
                    changes.Add(KeyValuePair.Create(key, string.Empty));
                }
            }
        }

        return Task.FromResult<IReadOnlyList<KeyValuePair<string, string>>>(changes);
    }

    private sealed class Rule(string alarm, string[] codes)
    {
        public string Alarm => alarm;

        // The last part of the key; null for the subject of the problem.
        public string? Item { get; init; }

        public TimeSpan? Delay { get; init; }

        // Whether only the member itself finds the problem.
        public bool IsOwn { get; init; }

        // A rule can keep some keys from a learner on purpose.
        public bool Covers(Problem problem) => codes.Contains(problem.Code, StringComparer.Ordinal)
            && problem is not { Code: "learner_incomplete", Severity: Severity.Note };
    }
}
