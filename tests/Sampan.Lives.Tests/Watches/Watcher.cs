using Sampan.MultiRaft.Abstractions;

namespace Sampan.Lives.Tests.Watches;

/// <summary>Keeps a copy of some keys through a watch, and checks each value against the writer's history.</summary>
internal sealed class Watcher(KeyValueStore store, KeyHistory history, string[] keys, Func<Task> pause)
{
    // The earliest place in the history of each key that fits what this watcher has seen.
    private readonly Dictionary<string, int> _seen = new(StringComparer.Ordinal);

    /// <summary>The keys whose copy is not their last value.</summary>
    public string[] Outdated =>
    [
        .. keys.Where(key => !_seen.TryGetValue(key, out var at)
            || !string.Equals(history.Of(key)[at], history.Of(key)[^1], StringComparison.Ordinal)),
    ];

    public async Task WatchKeyAsync()
    {
        await foreach (var found in store.WatchAsync(keys.Single()))
        {
            See(keys[0], found);
            await pause();
        }
    }

    public async Task WatchPrefixAsync(string prefix)
    {
        await foreach (var changes in store.WatchPrefixAsync(prefix))
        {
            if (changes.NeedsScan)
            {
                await ScanAsync(changes.From.ToString(), changes.To.ToString());
            }
            else
            {
                changes.Written.ToList().ForEach(found => See(found.Key.ToString(), found));
                changes.Deleted.ToList().ForEach(key => See(key.ToString(), found: null));
            }

            await pause();
        }
    }

    private async Task ScanAsync(string from, string to)
    {
        var found = await store.ScanAsync(from, to, ReadConsistency.PageByPage).ToListAsync();
        foreach (var key in keys.Where(
            key => string.CompareOrdinal(key, from) >= 0 && string.CompareOrdinal(key, to) < 0))
        {
            See(key, found.Find(one => one.Key == key));
        }
    }

    private void See(string key, KeyValue? found)
    {
        Assert.Contains(key, keys);
        var at = history.Of(key).IndexOf(found?.Value.ToString(), _seen.GetValueOrDefault(key));
        Assert.True(at >= 0, $"The value '{found?.Value}' of {key} was never committed, or is older than the last.");
        _seen[key] = at;
    }
}
