using System.Globalization;
using Sampan.Etcd.Machine.Backup;
using Sampan.Sending;

namespace Sampan.Server.Alarms;

/// <summary>Raises an alarm when the next backup is overdue. For one term of the leader.</summary>
internal sealed class BackupChecks(Func<string, CancellationToken, Task<string?>> read, TimeProvider time)
    : IAlarmChecks
{
    /// <summary>The time in which a daily backup is expected.</summary>
    public static readonly TimeSpan DailyLimit = TimeSpan.FromHours(26);

    private const string DueKey = BackupContents.DueKey;
    private const string Restored = "restored";

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(10);
    private static readonly string _item = $"{StoreAlarms.Keys.ItemsOf(BackupContents.Alarm)}missing";

    private long? _checkedAt;

    /// <summary>The time for the first backup, whose job may never start; zero if none is expected.</summary>
    public TimeSpan FirstWithin { get; init; }

    /// <summary>
    /// Returns how long this member has run, if the cluster expects backups without a setting; otherwise null. This
    /// needs no key, so a new cluster has none, as etcd's clients expect.
    /// </summary>
    public Func<TimeSpan?> ExpectedFor { get; init; } = () => null;

    /// <summary>A backup has the alarm and the due time from before its own success, so a restore drops both.</summary>
    public static void Reset(RestoredState state)
    {
        state.Delete(StoreAlarms.Keys.ItemsOf(BackupContents.Alarm));
        if (state.Contains(DueKey))
        {
            state.Put(DueKey, Restored);
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<KeyValuePair<string, string>>> FindChangesAsync(
        IReadOnlySet<string> stored, CancellationToken cancellation)
    {
        if (_checkedAt is { } last && time.GetElapsedTime(last) < _interval)
        {
            return [];
        }

        _checkedAt = time.GetTimestamp();
        var value = await read(DueKey, cancellation).ConfigureAwait(false);
        if (value is Restored || (value is null && FirstWithin > TimeSpan.Zero))
        {
            var first = time.GetUtcNow() + (value is null ? FirstWithin : DailyLimit);
            return [new(DueKey, first.ToString("u", CultureInfo.InvariantCulture))];
        }

        var text = value is null ? DescribeMissing(stored.Contains(_item)) : DescribeOverdue(value);
        return text.Length > 0 == stored.Contains(_item) ? [] : [KeyValuePair.Create(_item, text)];
    }

    // The restart of a leader does not end the alarm.
    private string DescribeMissing(bool isRaised) => ExpectedFor() is { } running && (isRaised || running >= DailyLimit)
        ? "The cluster knows of no scheduled backup. Run `sampan backup save --alarm-after 26h` every day. If you "
            + "back it up in another way, set first-backup-within to 0."
        : string.Empty;

    private string DescribeOverdue(string value)
    {
        if (!DateTimeOffset.TryParseExact(value, "u", CultureInfo.InvariantCulture, DateTimeStyles.None, out var due))
        {
            return $"The key {DueKey} has no valid time. Run `sampan backup save --alarm-after`.";
        }

        return due < time.GetUtcNow()
            ? $"A backup is overdue since {due:u}. Check the job that runs `sampan backup`."
            : string.Empty;
    }
}
