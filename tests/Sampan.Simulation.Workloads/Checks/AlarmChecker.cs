using System.Text;
using Sampan.Base;
using Sampan.Etcd.Machine.Watches;
using Sampan.Model;
using Sampan.Mvcc;
using Sampan.Plan;
using Sampan.Testing.Workers;

namespace Sampan.Simulation.Checks;

/// <summary>
/// Compares the alarms with what each receiver was told (I-84). A message can arrive some time after the state that it
/// describes.
/// </summary>
internal sealed class AlarmChecker(GroupHistory history, SimulatedTimeline timeline) : IRevisionObserver
{
    private static readonly TimeSpan _delayMax = TimeSpan.FromMilliseconds(600);

    private readonly SortedDictionary<string, SortedSet<string>> _items = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, Instant> _since = new(StringComparer.Ordinal);

    // What each receiver knows, and whether the cluster has recorded that. If an alarm ends before the answer to its
    // first message arrives, the receiver is not told.
    private readonly SortedDictionary<string, SortedDictionary<string, bool>> _told = new(StringComparer.Ordinal);
    private long _revision;

    /// <summary>The group that stores the alarms.</summary>
    public static GroupId Group { get; } = new(1);

    /// <summary>The keys of the alarms.</summary>
    public static AlarmKeys Keys { get; } = new("/sampan");

    /// <summary>The number of changes.</summary>
    public long Changes { get; private set; }

    /// <inheritdoc/>
    public void OnReset(long revision)
    {
        // Another replica has reported these revisions.
    }

    /// <inheritdoc/>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        // The first replica that applies a revision reports it.
        if (revision <= _revision)
        {
            return;
        }

        _revision = revision;
        var announced = Keys.AnnouncedTo(string.Empty);
        foreach (var change in changes.Span)
        {
            var key = Encoding.UTF8.GetString(change.Version.Key.Span);
            if (key.StartsWith(announced, StringComparison.Ordinal))
            {
                Recorded(key[announced.Length..], Encoding.UTF8.GetString(change.Version.Value.Span));
            }
            else if (Keys.Split(key) is var (name, item))
            {
                Changed(name, item, change.Version.IsTombstone);
            }
        }
    }

    /// <summary>A receiver gets a message.</summary>
    public void Told(string receiver, IReadOnlyList<AlarmReport> reports)
    {
        if (!_told.TryGetValue(receiver, out var known))
        {
            _told[receiver] = known = new SortedDictionary<string, bool>(StringComparer.Ordinal);
        }

        // The leader reports receivers without messages to the others. These alarms have no keys.
        foreach (var (kind, alarm, _) in reports.Where(report => _items.ContainsKey(report.Alarm.Name)))
        {
            if (kind != ReportKind.Over)
            {
                known.TryAdd(alarm.Name, value: false);
                continue;
            }

            known.Remove(alarm.Name);
            if (_items[alarm.Name].Count > 0 && timeline.Now.Since(_since[alarm.Name]) > _delayMax)
            {
                history.Fail("I-84", $"{receiver} was told that the alarm {alarm.Name} is over, but it lasts");
            }
        }
    }

    /// <summary>Says what a receiver does not know; null if it knows all.</summary>
    public string? FindMissing(string receiver)
    {
        var active = _items.Where(pair => pair.Value.Count > 0).Select(pair => pair.Key).ToArray();
        var known = _told.GetValueOrDefault(receiver) ?? [with(StringComparer.Ordinal)];
        return active.All(known.ContainsKey) && known.All(pair => !pair.Value || active.Contains(pair.Key))
            ? null
            : $"{receiver} knows the alarms [{string.Join(", ", known.Keys)}], but the cluster has "
                + $"[{string.Join(", ", active)}]";
    }

    // An item was written or deleted.
    private void Changed(string name, string item, bool isDeleted)
    {
        Changes++;
        if (!_items.TryGetValue(name, out var items))
        {
            _items[name] = items = new SortedSet<string>(StringComparer.Ordinal);
        }

        if (isDeleted)
        {
            items.Remove(item);
        }
        else if (items.Add(item) && items.Count == 1)
        {
            _since[name] = timeline.Now;
        }
    }

    // The cluster has recorded what a receiver knows.
    private void Recorded(string receiver, string value)
    {
        if (_told.TryGetValue(receiver, out var told))
        {
            foreach (var name in told.Keys.ToArray())
            {
                told[name] |= value.Contains($"\"{name}\"", StringComparison.Ordinal);
            }
        }
    }
}
