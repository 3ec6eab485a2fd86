using System.Collections.Concurrent;
using System.Text;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Watches;
using Sampan.Mvcc;
using Sampan.Server.Discovery;
using Sampan.Server.Options;

namespace Sampan.Server.Alarms;

/// <summary>
/// Watches every root under which an instance of a service has registered. A key records each such root, because its
/// alarms matter most when its last instance is gone. Any thread.
/// </summary>
internal sealed class ServiceRoots(WatchedRoots watched, StoreHost host) : IRevisionObserver
{
    private const string Prefix = $"{StoreRegistry.Root}/roots";

    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(1), _idleDelay = TimeSpan.FromHours(1);
    private static readonly KeyRange _records = KeyRange.Prefix(Encoding.UTF8.GetBytes($"{Prefix}/"));

    private readonly ChangeSignal _changed = new();

    // The roots that have services, and may have no record yet. The values mean nothing.
    private readonly ConcurrentDictionary<string, bool> _found = new(StringComparer.Ordinal);

    // An instance can have registered before the entries that this process applies, so each snapshot is searched. Only
    // the thread that applies commands changes the first number, and only the job changes the second.
    private volatile int _resets;
    private int _searchedResets = -1;

    private int Room => AlarmRoots.RootsMax + 1 - watched.All.Count;

    /// <summary>Returns the root of a key that registers an instance; null for any other key.</summary>
    public static string? RootOf(KeyVersion version)
    {
        if (!version.Value.Span.StartsWith("{\"uris\":"u8))
        {
            return null;
        }

        var parts = Encoding.UTF8.GetString(version.Key.Span).Split('/');
        return parts is [_, _, .., "services", _, _] ? string.Join('/', parts[..^3]) : null;
    }

    /// <summary>Notes a root that has a service. Returns false if it cannot be watched.</summary>
    public bool TryAdd(string root)
    {
        if (watched.Contains(root) || _found.ContainsKey(root))
        {
            return true;
        }

        if (!AlarmRoots.IsRoot(root) || _found.Count >= Room)
        {
            return false;
        }

        _found[root] = true;
        _changed.Raise();
        return true;
    }

    /// <inheritdoc/>
    public void OnReset(long revision)
    {
        _resets++;
        _changed.Raise();
    }

    /// <inheritdoc/>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        foreach (var change in changes.Span)
        {
            if (_records.Contains(change.Version.Key.Span))
            {
                _changed.Raise();
            }
        }
    }

    /// <summary>Declares the job that records the roots, and watches the recorded ones.</summary>
    public StoreJob DeclareJob() => new("find the roots of services", UpdateAsync)
    {
        Needs = EtcdGroup.Id,
        NextChange = () => _changed.Next,
        Interval = () => _found.IsEmpty ? _idleDelay : _retryDelay,
    };

    private async Task UpdateAsync(CancellationToken stopping)
    {
        var store = watched.All[0].Store;
        var resets = _resets;
        using (var view = await store.ReadViewAsync(stopping).ConfigureAwait(false))
        {
            WatchRecorded(view);
            if (_searchedResets != resets)
            {
                Search(view);
                _searchedResets = resets;
            }
        }

        foreach (var root in _found.Keys.Order(StringComparer.Ordinal))
        {
            if (watched.Contains(root) || Room == 0)
            {
                _found.TryRemove(root, out _);
            }
            else
            {
                await store.WriteIfUnchangedAsync(Prefix + root, "{}", revision: 0, stopping).ConfigureAwait(false);
            }
        }
    }

    private void WatchRecorded(MvccView view)
    {
        var records = new List<KeyVersion>();
        view.Range(_records, view.Revision, limit: 0, records, out _);
        foreach (var root in records.Select(record => Encoding.UTF8.GetString(record.Key.Span)[Prefix.Length..]))
        {
            if (Room > 0 && AlarmRoots.IsRoot(root) && !watched.Contains(root))
            {
                _ = host.Jobs.Start(watched.Add(root).DeclareJob(host, () => []));
            }
        }
    }

    private void Search(MvccView view)
    {
        var versions = new List<KeyVersion>();
        foreach (var key in view.Pairs().TakeWhile(pair => !pair.IsHistory).Select(pair => pair.Key))
        {
            if (key.Span.IndexOf("/services/"u8) > 0 && !key.Span.StartsWith("/registry/"u8))
            {
                view.Range(KeyRange.Of(key.Span), view.Revision, limit: 1, versions, out _);
            }
        }

        foreach (var root in versions.Select(RootOf).OfType<string>())
        {
            TryAdd(root);
        }
    }
}
