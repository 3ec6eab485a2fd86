using System.Text;
using System.Text.Json;
using Sampan.Base;
using Sampan.Mvcc;
using Sampan.Sending;

namespace Sampan.Server.Alarms;

/// <summary>
/// Raises an alarm while a scheduler has a due trigger but no instance, for example because its service was renamed.
/// For one term of the leader.
/// </summary>
/// <param name="keys">The keys of the alarms.</param>
/// <param name="readKeys">Returns a view of the keys, which the checks dispose.</param>
/// <param name="time">The clock.</param>
internal sealed class JobChecks(AlarmKeys keys, Func<CancellationToken, Task<MvccView>> readKeys, TimeProvider time)
    : IAlarmChecks
{
    // The items of jobs always have a dot.
    private const string Item = "instances", AlarmPrefix = "jobs.";
    private const int NamesMax = 10_000;

    // A check can read all triggers of the schedulers that have no instance.
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan _absence = TimeSpan.FromMinutes(1);

    private readonly byte[] _jobs = Encoding.UTF8.GetBytes($"{keys.Root}/jobs/");
    private long? _checkedAt;

    // The alarms of schedulers that wait for an instance, with the time at which this leader noticed it.
    private Dictionary<string, long> _waitingSince = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<KeyValuePair<string, string>>> FindChangesAsync(
        IReadOnlySet<string> stored, CancellationToken cancellation)
    {
        if (_checkedAt is { } last && time.GetElapsedTime(last) < _interval)
        {
            return [];
        }

        var now = time.GetTimestamp();
        _checkedAt = now;
        using var view = await readKeys(cancellation).ConfigureAwait(false);
        var waiting = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var name in FindWaiting(view))
        {
            waiting[keys.ItemsOf(AlarmKeys.NameOf(AlarmPrefix + name)) + Item] =
                $"Triggers of the scheduler {PlainText.Name(name)} are due, but none of its instances runs. Start one. "
                + "If the application has another name now, set its InstanceName to this one. "
                + $"`sampan jobs{keys.RootOption}` lists the triggers. You can also pause them, or delete them with "
                + "`sampan jobs delete`.";
        }

        _waitingSince = waiting.Keys.ToDictionary(
            key => key, key => _waitingSince.GetValueOrDefault(key, now), StringComparer.Ordinal);
        var begun = waiting.Where(
            pair => !stored.Contains(pair.Key) && time.GetElapsedTime(_waitingSince[pair.Key]) >= _absence);
        var ended = stored.Where(key => IsOwn(key) && !waiting.ContainsKey(key))
            .Select(key => KeyValuePair.Create(key, string.Empty));
        return [.. begun, .. ended];
    }

    private static bool IsDue(KeyVersion trigger, DateTimeOffset now)
    {
        try
        {
            using var document = JsonDocument.Parse(trigger.Value);
            var root = document.RootElement;
            var next = root.GetProperty("trigger").GetProperty("NextFireTimeUtc");
            return root.GetProperty("status").ValueEquals("waiting") && next.ValueKind is JsonValueKind.String
                && next.GetDateTimeOffset() <= now;
        }
        catch (Exception wrong)
            when (wrong is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            // No instance would fire it either.
            return false;
        }
    }

    private static List<KeyVersion> Read(MvccView view, KeyRange range, long limit)
    {
        var found = new List<KeyVersion>();
        view.Range(range, view.Revision, limit, found, out _);
        return found;
    }

    private bool IsOwn(string key) =>
        keys.Split(key) is (var name, Item) && name.StartsWith(AlarmPrefix, StringComparison.Ordinal);

    private IEnumerable<string> FindWaiting(MvccView view)
    {
        var now = time.GetUtcNow();
        var end = KeyRange.Prefix(_jobs).End;
        var rest = KeyRange.Between(_jobs, end);
        for (var names = 0; names < NamesMax && Read(view, rest, limit: 1) is [var first]; names++)
        {
            var length = first.Key.Span[_jobs.Length..].IndexOf((byte)'/');
            if (length <= 0)
            {
                rest = KeyRange.Between(KeyRange.Of(first.Key.Span).End, end);
                continue;
            }

            var scheduler = first.Key[..(_jobs.Length + length + 1)];
            rest = KeyRange.Between(KeyRange.Prefix(scheduler).End, end);
            var nodes = KeyRange.Prefix((byte[])[.. scheduler.Span, .. "nodes/"u8]);
            var triggers = KeyRange.Prefix((byte[])[.. scheduler.Span, .. "triggers/"u8]);
            if (Read(view, nodes, limit: 1).Count == 0 && Read(view, triggers, limit: 0).Exists(one => IsDue(one, now)))
            {
                yield return Uri.UnescapeDataString(Encoding.UTF8.GetString(scheduler.Span[_jobs.Length..^1]));
            }
        }
    }
}
