using System.Text;
using System.Text.Unicode;
using System.Threading.Channels;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Watches;
using Sampan.MultiRaft.Abstractions;
using Sampan.Mvcc;
using Sampan.Server.Gateways.Registry;

namespace Sampan.Server.Discovery;

/// <summary>
/// The registry of services in the keys of this store. The state machine reports that a key has changed, and the
/// history of the store contains the changes. So no connection, user or certificate is needed.
/// </summary>
internal sealed class StoreRegistry : IRevisionObserver, IRegistrySource
{
    /// <summary>The beginning of the keys of Sampan's packages, by default.</summary>
    public const string Root = "/sampan";

    /// <summary>The keys of the instances under the default root.</summary>
    public static readonly KeyRange Services = KeyRange.Prefix(Encoding.UTF8.GetBytes($"{Root}/services/"));

    // The store has no leader, or no usable state yet. An election takes about a second.
    private static readonly TimeSpan _retryDelay = TimeSpan.FromMilliseconds(100);

    private readonly KeyRange _services;
    private readonly KeyRange _disabled;
    private readonly StoreHost _host;
    private readonly TimeProvider _time;
    private readonly Channel<bool> _changed = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    // The keys that the reader knows, and the revision after those that it has read; 0 before the first one.
    private readonly HashSet<string> _known = new(StringComparer.Ordinal);
    private long _next;

    /// <summary>Creates it for the groups of a store, which can be built later.</summary>
    public StoreRegistry(StoreHost host, TimeProvider time, string root = Root)
    {
        (_host, _time) = (host, time);
        _services = KeyRange.Prefix(Encoding.UTF8.GetBytes($"{root}/services/"));
        _disabled = KeyRange.Prefix(Encoding.UTF8.GetBytes($"{root}/disabled/"));
    }

    /// <inheritdoc/>
    public void OnReset(long revision) => _changed.Writer.TryWrite(true);

    /// <inheritdoc/>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        foreach (var change in changes.Span)
        {
            if (_services.Contains(change.Version.Key.Span) || _disabled.Contains(change.Version.Key.Span))
            {
                _changed.Writer.TryWrite(true);
                return;
            }
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<RegistryChange>> ReadNextAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var isFirst = _next == 0;
            if (!isFirst)
            {
                await _changed.Reader.ReadAsync(cancellation).ConfigureAwait(false);
            }

            // After the first read, the store knows all keys and users that existed before it. Without a quorum, later
            // changes are impossible, and the last list remains.
            using var view = await ReadViewAsync(
                isFirst ? ReadConsistency.Linearizable : ReadConsistency.Local, cancellation).ConfigureAwait(false);
            var changes = isFirst ? ReadAll(view) : ReadChanges(view) ?? ReadAll(view);
            _next = view.Revision + 1;
            if (isFirst || changes.Count > 0)
            {
                return changes;
            }
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _known.Clear();
        _next = 0;
        return ValueTask.CompletedTask;
    }

    private async Task<MvccView> ReadViewAsync(ReadConsistency consistency, CancellationToken cancellation)
    {
        while (true)
        {
            if (_host.ReplicaOf(EtcdGroup.Id) is { } group)
            {
                try
                {
                    var read = await group.ReadAsync(
                        EtcdCodec.Encode(EtcdQueryKind.History, []), consistency, cancellation).ConfigureAwait(false);
                    if (read.View is MvccView view)
                    {
                        return view;
                    }
                }
                catch (RaftException)
                {
                    // There is no leader, or the store starts.
                }
            }

            await Task.Delay(_retryDelay, _time, cancellation).ConfigureAwait(false);
        }
    }

    // Returns null if a part of the changes was compacted.
    private List<RegistryChange>? ReadChanges(MvccView view)
    {
        var changes = new List<RegistryChange>();
        foreach (var range in new[] { _services, _disabled })
        {
            var versions = new List<KeyVersion>();
            var limits = new ChangeLimits(int.MaxValue, long.MaxValue / 4);
            if (_next <= view.Revision && view.Changes(range, _next, limits, versions, out _) != MvccStatus.Ok)
            {
                return null;
            }

            changes.AddRange(versions.Where(HasTextKey).Select(ChangeOf));
        }

        return changes;
    }

    private List<RegistryChange> ReadAll(MvccView view)
    {
        var versions = new List<KeyVersion>();
        view.Range(_services, view.Revision, limit: 0, versions, out _);
        view.Range(_disabled, view.Revision, limit: 0, versions, out _);
        versions.RemoveAll(version => !HasTextKey(version));
        var missing = _known.Except(versions.Select(KeyOf), StringComparer.Ordinal).ToList();
        _known.ExceptWith(missing);
        return [.. missing.Select(key => new RegistryChange(key, Value: null)), .. versions.Select(ChangeOf)];
    }

    private RegistryChange ChangeOf(KeyVersion version)
    {
        var key = KeyOf(version);
        if (version.IsTombstone)
        {
            _known.Remove(key);
            return new RegistryChange(key, Value: null);
        }

        _known.Add(key);
        return new RegistryChange(key, version.Value);
    }

    // Two other keys could get the same name, and one would then delete the instance of the other.
    private static bool HasTextKey(KeyVersion version) => Utf8.IsValid(version.Key.Span);

    private static string KeyOf(KeyVersion version) => Encoding.UTF8.GetString(version.Key.Span);
}
