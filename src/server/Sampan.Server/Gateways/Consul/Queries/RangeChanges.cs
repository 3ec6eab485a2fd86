using Sampan.Connections;

namespace Sampan.Server.Gateways.Consul.Queries;

/// <summary>
/// Follows the keys with a prefix, and lets queries wait for a change. So waiting queries cost the cluster nothing. Any
/// thread.
/// </summary>
internal sealed class RangeChanges : IAsyncDisposable
{
    // A client that knows an older revision gets an answer at once.
    private const int RememberedMax = 10_000;

    private readonly string _prefix;
    private readonly KeyRangeCache _keys;
    private readonly BackgroundLoops _loops;
    private readonly TaskCompletionSource _hasRead = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Guards the fields below.
    private readonly Lock _gate = new();

    // The newest one is last. Its revision can be higher than that of the change, but never lower.
    private readonly List<(long Revision, string Key)> _changes = [];
    private readonly List<Waiting> _waiting = [];

    // Changes up to this revision are unknown.
    private long _unknownUntil;
    private Task? _following;

    /// <summary>Creates it. It follows the keys from the first query on.</summary>
    public RangeChanges(EtcdConnection connection, string prefix) =>
        (_prefix, _keys, _loops) = (
            prefix,
            new KeyRangeCache(connection, EtcdRange.Prefix(prefix)),
            new BackgroundLoops(connection.Time, connection.Logger));

    /// <summary>Whether the keys of a range have the prefix.</summary>
    public bool Covers(EtcdRange range) => range.Text.StartsWith(_prefix, StringComparison.Ordinal);

    /// <summary>
    /// Waits until a key of the range has changed after a revision. Also returns if that is unknown: after the start,
    /// or if many changes have happened since.
    /// </summary>
    public async Task WaitAsync(EtcdRange range, long revision, CancellationToken cancellation)
    {
        Start();
        await _hasRead.Task.WaitAsync(cancellation).ConfigureAwait(false);
        var waiting = new Waiting(range, revision);
        lock (_gate)
        {
            if (revision < _unknownUntil || _changes.Exists(waiting.IsFor))
            {
                return;
            }

            _waiting.Add(waiting);
        }

        try
        {
            await waiting.Changed.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _waiting.Remove(waiting);
            }
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _loops.DisposeAsync().ConfigureAwait(false);
        await _keys.DisposeAsync().ConfigureAwait(false);
    }

    private void Start()
    {
        lock (_gate)
        {
            _following ??= _loops.Start($"changes of {_prefix}", FollowAsync);
        }
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        // After a failure, the next start reads the keys again.
        await using var end = _keys.ConfigureAwait(false);
        var first = await _keys.ReadNextAsync(stop).ConfigureAwait(false);
        List<Waiting> outdated;
        lock (_gate)
        {
            _unknownUntil = first.Keys.Revision;
            outdated = _waiting.FindAll(waiting => waiting.Revision < _unknownUntil);
        }

        outdated.ForEach(waiting => waiting.Changed.TrySetResult());
        _hasRead.TrySetResult();
        while (true)
        {
            var update = await _keys.ReadNextAsync(stop).ConfigureAwait(false);
            Add(update.Keys.Revision, update.Changes);
        }
    }

    private void Add(long revision, IReadOnlyList<EtcdChange> changes)
    {
        List<Waiting> changed;
        lock (_gate)
        {
            _changes.AddRange(changes.Select(change => (revision, change.Key)));
            if (_changes.Count > RememberedMax)
            {
                var removed = _changes.Count - (RememberedMax / 2);
                _unknownUntil = _changes[removed - 1].Revision;
                _changes.RemoveRange(0, removed);
            }

            changed = _waiting.FindAll(waiting => changes.Any(change => waiting.IsFor((revision, change.Key))));
        }

        changed.ForEach(waiting => waiting.Changed.TrySetResult());
    }

    /// <summary>A query that waits.</summary>
    private sealed class Waiting(EtcdRange range, long revision)
    {
        public long Revision => revision;

        public TaskCompletionSource Changed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsFor((long Revision, string Key) change) => change.Revision > revision
            && (range.IsPrefix
                ? change.Key.StartsWith(range.Text, StringComparison.Ordinal)
                : string.Equals(change.Key, range.Text, StringComparison.Ordinal));
    }
}
