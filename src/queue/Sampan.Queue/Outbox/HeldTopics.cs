using Sampan.Regions.Machine.Outbox;

namespace Sampan.Queue.Outbox;

/// <summary>
/// The topics whose rows the relay skips, because an earlier row could not be delivered. Any thread.
/// </summary>
internal sealed class HeldTopics(TimeProvider time)
{
    /// <summary>Stands for the keys that are no rows. No topic has this name.</summary>
    public const string WrongKeys = "?";

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, (string Reason, long Since)> _held = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, long> _skippedBytes = new(StringComparer.Ordinal);
    private bool _hasReleased;

    /// <summary>Holds a topic, or renews the reason.</summary>
    public void Hold(string topic, string reason)
    {
        lock (_gate)
        {
            _held[topic] = (reason, _held.TryGetValue(topic, out var known) ? known.Since : time.GetTimestamp());
        }
    }

    /// <summary>Ends the hold of topics whose rows were delivered.</summary>
    public void Release(IEnumerable<string> topics)
    {
        lock (_gate)
        {
            foreach (var topic in topics)
            {
                _hasReleased |= _held.Remove(topic);
                _skippedBytes.Remove(topic);
            }
        }
    }

    /// <summary>
    /// Returns the topics to skip. After a release, the relay must begin at the first row again, because it may have
    /// skipped rows of that topic since they were read.
    /// </summary>
    public (HashSet<string> Topics, bool MustRewind) TakeSkipped()
    {
        lock (_gate)
        {
            var mustRewind = _hasReleased;
            _hasReleased = false;
            return (new(_held.Keys, StringComparer.Ordinal), mustRewind);
        }
    }

    /// <summary>Counts those rows of a page that stay.</summary>
    public void Count(List<OutboxRow> rows)
    {
        lock (_gate)
        {
            foreach (var row in rows.Where(row => _held.ContainsKey(row.Message.Topic)))
            {
                var bytes = _skippedBytes.GetValueOrDefault(row.Message.Topic);
                _skippedBytes[row.Message.Topic] = bytes + BacklogLimits.Weigh(rows: 1, row.SizeBytes);
            }
        }
    }

    /// <summary>Forgets the counts, because the relay reads all rows again.</summary>
    public void ResetCounts()
    {
        lock (_gate)
        {
            _skippedBytes.Clear();
        }
    }

    /// <summary>Lists what <see cref="Count"/> has counted.</summary>
    public (string Name, long Bytes)[] ListCounts()
    {
        lock (_gate)
        {
            return [.. _skippedBytes.Select(topic => (topic.Key, topic.Value))];
        }
    }

    /// <summary>Lists the topics that have been held for at least a time.</summary>
    public List<(string Topic, string Reason)> List(TimeSpan age)
    {
        lock (_gate)
        {
            return
            [
                .. _held.Where(one => time.GetElapsedTime(one.Value.Since) >= age)
                    .Select(one => (one.Key, one.Value.Reason)),
            ];
        }
    }
}
