using Sampan.Base;

namespace Sampan.Plan;

/// <summary>Decides when a receiver gets a message, and about which alarms.</summary>
internal static class AlarmPlan
{
    /// <summary>The number of alarms that a receiver gets at a time.</summary>
    public const int ReportsMax = 10;

    /// <summary>The time between messages. DingTalk blocks a robot that sends more than 20 a minute.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    /// <summary>An alarm has had no items for at least this time when a receiver gets its end.</summary>
    public static readonly TimeSpan EndDelayMin = TimeSpan.FromMinutes(1);

    private const int GrowthFactor = 10;
    private const int DoublingsMax = 5;

    private static readonly TimeSpan _reminder = TimeSpan.FromHours(4);
    private static readonly TimeSpan _endRepeated = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan _return = TimeSpan.FromHours(1);

    /// <summary>Whether the last message is so recent that the next one must wait.</summary>
    public static bool MustWait(Announcements known, DateTimeOffset now) =>
        // If the clock was set back, the last message counts as old.
        known.SentAt is { } last && now >= last && now - last < Pause;

    /// <summary>Returns all reports that are due, the most urgent first.</summary>
    /// <param name="active">The alarms that exist.</param>
    /// <param name="known">What the receiver knows.</param>
    /// <param name="missingSince">Since when alarms that the receiver knows have had no items.</param>
    /// <param name="now">The time.</param>
    public static AlarmReport[] FindDue(
        IReadOnlyDictionary<string, Alarm> active,
        Announcements known,
        IReadOnlyDictionary<string, DateTimeOffset> missingSince,
        DateTimeOffset now) =>
    [
        .. active.Values
            .Select(alarm => ReportOn(alarm, known.Alarms.GetValueOrDefault(alarm.Name), now))
            .Concat(known.Alarms.Select(pair => EndOf(pair.Key, pair.Value, missingSince, now)))
            .OfType<AlarmReport>()
            .OrderBy(report => report.Kind),
    ];

    /// <summary>Returns what a receiver that holds states must know: the active alarms, and the recent ends.</summary>
    public static IEnumerable<AlarmReport> ListStates(
        IReadOnlyDictionary<string, Alarm> active, Announcements known, DateTimeOffset now)
    {
        foreach (var (name, told) in known.Alarms)
        {
            var alarm = active.GetValueOrDefault(name);
            if (alarm is not null && told is { EndedAt: null, MayBeOver: false })
            {
                yield return new AlarmReport(ReportKind.Reminder, alarm, told.Since);
            }
            else if (alarm is null && now - told.EndedAt <= _endRepeated)
            {
                yield return EndOf(name, told) with { EndsAt = told.EndedAt };
            }
        }
    }

    /// <summary>Returns the message with some of the reports that are due.</summary>
    public static DueMessage MessageOf(Announcements known, IReadOnlyList<AlarmReport> reports, DateTimeOffset now) =>
        new(reports, After(known, reports, now));

    /// <summary>
    /// Returns what the receiver knows while a message has no answer: each alarm that begins or ends in the message may
    /// be active or over. The sender stores this first, so that the next leader sends the alarm again, or its end.
    /// </summary>
    public static Announcements Sending(Announcements known, DueMessage message)
    {
        var alarms = new SortedDictionary<string, Announcement>(known.Alarms, StringComparer.Ordinal);
        var isChanged = false;
        foreach (var (kind, alarm, _) in message.Reports)
        {
            var before = known.Alarms.GetValueOrDefault(alarm.Name);
            if (kind == ReportKind.New && before is null or { Count: 0 })
            {
                alarms[alarm.Name] = message.After.Alarms[alarm.Name] with { Count = 0, MayBeOver = true };
                isChanged = true;
            }
            else if (kind == ReportKind.Over && before is { MayBeOver: false })
            {
                alarms[alarm.Name] = before with { MayBeOver = true };
                isChanged = true;
            }
        }

        return isChanged ? known with { Alarms = alarms } : known;
    }

    private static AlarmReport? ReportOn(Alarm alarm, Announcement? before, DateTimeOffset now)
    {
        if (before is null or { EndedAt: not null } or { MayBeOver: true })
        {
            return new AlarmReport(ReportKind.New, alarm, now);
        }

        if (alarm.Count >= (long)before.Count * GrowthFactor)
        {
            return new AlarmReport(ReportKind.Grown, alarm, before.Since);
        }

        return alarm.Acknowledgement is null && (now - before.SentAt).Duration() >= _reminder
            ? new AlarmReport(ReportKind.Reminder, alarm, before.Since)
            : null;
    }

    // An alarm that comes and goes would cause two messages each time, so its end is told later and later.
    private static AlarmReport? EndOf(
        string name,
        Announcement before,
        IReadOnlyDictionary<string, DateTimeOffset> missingSince,
        DateTimeOffset now)
    {
        var delay = Backoff.Delay(EndDelayMin, TimeSpan.MaxValue, Math.Min(before.Returns, DoublingsMax));
        return before.EndedAt is null && !IsForgotten(before, now)
            && missingSince.TryGetValue(name, out var since) && now - since >= delay
            ? EndOf(name, before)
            : null;
    }

    private static AlarmReport EndOf(string name, Announcement before) =>
        new(ReportKind.Over, new Alarm { Name = name, Count = 0, Items = [] }, before.Since);

    private static Announcements After(Announcements known, IEnumerable<AlarmReport> reports, DateTimeOffset now)
    {
        var alarms = new SortedDictionary<string, Announcement>(StringComparer.Ordinal);
        foreach (var (name, before) in known.Alarms)
        {
            if (!IsForgotten(before, now))
            {
                alarms[name] = before;
            }
        }

        foreach (var (kind, alarm, since) in reports)
        {
            var before = alarms.GetValueOrDefault(alarm.Name);
            alarms[alarm.Name] = new Announcement
            {
                Since = since,
                SentAt = now,
                Count = alarm.Count,
                Returns = Math.Clamp(before?.Returns ?? 0, 0, DoublingsMax) + (before?.EndedAt is null ? 0 : 1),
                EndedAt = kind == ReportKind.Over ? now : null,
            };
        }

        return known with { SentAt = now, Alarms = alarms };
    }

    // An alarm that the receiver never accepted is forgotten too, because the receiver may always refuse its name.
    private static bool IsForgotten(Announcement before, DateTimeOffset now) =>
        (before.EndedAt ?? (before.Count == 0 ? before.SentAt : now)) <= now - _return;
}
