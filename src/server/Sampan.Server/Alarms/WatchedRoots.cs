using Sampan.Etcd.Machine.Watches;
using Sampan.Mvcc;
using Sampan.Receivers;

namespace Sampan.Server.Alarms;

/// <summary>The roots whose alarms this member sends when it leads. Roots are only added. Any thread.</summary>
/// <param name="create">Creates the alarms of a root.</param>
internal sealed class WatchedRoots(Func<string, RootAlarms> create) : IRevisionObserver, IAsyncDisposable
{
    // Guards changes of the fields below. The array is replaced, so readers need no lock.
    private readonly Lock _gate = new();
    private volatile RootAlarms[] _all = [];
    private IReadOnlyDictionary<string, ReceiverSettings>? _receivers;

    /// <summary>The roots, in the order in which they were added.</summary>
    public IReadOnlyList<RootAlarms> All => _all;

    /// <summary>Whether it has a root.</summary>
    public bool Contains(string root) => Array.Exists(_all, one => root.Equals(one.Root, StringComparison.Ordinal));

    /// <summary>Adds a new root. The caller starts its job.</summary>
    public RootAlarms Add(string root)
    {
        var added = create(root);
        lock (_gate)
        {
            if (_receivers is not null)
            {
                added.Receivers.Use(_receivers);
            }

            _all = [.. _all, added];
        }

        return added;
    }

    /// <summary>Replaces the receivers of all present and later roots.</summary>
    public void Use(IReadOnlyDictionary<string, ReceiverSettings> receivers)
    {
        lock (_gate)
        {
            Array.ForEach(_all, root => root.Receivers.Use(receivers));
            _receivers = receivers;
        }
    }

    /// <inheritdoc/>
    public void OnReset(long revision) => Array.ForEach(_all, root => root.Changes.OnReset(revision));

    /// <inheritdoc/>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        foreach (var root in _all)
        {
            root.Changes.OnRevision(revision, changes);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var root in _all)
        {
            await root.DisposeAsync().ConfigureAwait(false);
        }
    }
}
