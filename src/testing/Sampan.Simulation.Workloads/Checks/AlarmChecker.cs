using Sampan.Base;
using Sampan.Plan;
using Sampan.Testing.Workers;

namespace Sampan.Simulation.Checks;

/// <summary>
/// Compares the alarms with what each receiver was told (I-84). A message can arrive some time after the state that it
/// describes.
/// </summary>
internal sealed class AlarmChecker(GroupHistory history, SimulatedTimeline timeline)
{
    private static readonly TimeSpan _delayMax = TimeSpan.FromMilliseconds(600);

    private readonly SortedDictionary<string, SortedSet<string>> _items = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, Instant> _since = new(StringComparer.Ordinal);

    // What each receiver knows, and whether the cluster has recorded that. If an alarm ends before the answer to its
    // first message arrives, the receiver is not told.
    private readonly SortedDictionary<string, SortedDictionary<string, bool>> _told = new(StringComparer.Ordinal);

    /// <summary>The number of changes.</summary>
    public long Changes { get; private set; }

    /// <summary>An item was written or deleted.</summary>
    public void Changed(string name, string item, bool isDeleted)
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

    /// <summary>The cluster has recorded what a receiver knows.</summary>
    public void Recorded(string receiver, string value)
    {
        if (_told.TryGetValue(receiver, out var told))
        {
            foreach (var name in told.Keys.ToArray())
            {
                told[name] |= value.Contains($"\"{name}\"", StringComparison.Ordinal);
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
}
