using System.Text;
using System.Threading.Channels;
using Google.Protobuf;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Watches;
using Sampan.Etcd.Runtime.Maintenance;
using Sampan.MultiRaft.Abstractions;
using Sampan.Mvcc;
using Sampan.Protocol.Etcd;
using Sampan.Sending;
using Sampan.Server.Discovery;
using CompareTarget = Sampan.Protocol.Etcd.Compare.Types.CompareTarget;

namespace Sampan.Server.Alarms;

/// <summary>
/// The keys of alarms in this store. The state machine reports when one has changed, so alarms cost nothing at rest.
/// </summary>
internal sealed class StoreAlarms : IRevisionObserver, IAlarmStore
{
    /// <summary>The keys of alarms under the default root, which has those of the cluster itself.</summary>
    public static readonly AlarmKeys Keys = new(StoreRegistry.Root);

    private readonly KeyRange[] _ranges;
    private readonly StoreHost _host;
    private readonly TimeSpan _requestTimeout;
    private readonly TimeProvider _time;
    private readonly Channel<bool> _changed = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private IReadOnlyList<KeyValuePair<string, string>> _last = [];

    /// <summary>Creates it for the groups of a store, which can be built later.</summary>
    public StoreAlarms(AlarmKeys keys, StoreHost host, TimeSpan requestTimeout, TimeProvider time)
    {
        _ranges = Array.ConvertAll(
            [keys.Items, keys.Acknowledgements, keys.Tests], prefix => KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)));
        (_host, _requestTimeout, _time) = (host, requestTimeout, time);
        _changed.Writer.TryWrite(true);
    }

    /// <inheritdoc/>
    public void OnReset(long revision) => _changed.Writer.TryWrite(true);

    /// <inheritdoc/>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        foreach (var change in changes.Span)
        {
            var key = change.Version.Key.Span;
            if (_ranges[0].Contains(key) || _ranges[1].Contains(key) || _ranges[2].Contains(key))
            {
                _changed.Writer.TryWrite(true);
                return;
            }
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<KeyValuePair<string, string>>> ReadAlarmsAsync(CancellationToken cancellation)
    {
        if (!_changed.Reader.TryRead(out _))
        {
            return _last;
        }

        var isRead = false;
        try
        {
            using var view = await ReadViewAsync(cancellation).ConfigureAwait(false);
            var versions = new List<KeyVersion>();
            foreach (var range in _ranges)
            {
                view.Range(range, view.Revision, limit: 0, versions, out _);
            }

            _last = [.. versions.Select(one => KeyValuePair.Create(TextOf(one.Key), TextOf(one.Value)))];
            isRead = true;
        }
        finally
        {
            if (!isRead)
            {
                _changed.Writer.TryWrite(true);
            }
        }

        return _last;
    }

    /// <inheritdoc/>
    public async Task<string?> ReadAsync(string key, CancellationToken cancellation)
    {
        using var view = await ReadViewAsync(cancellation).ConfigureAwait(false);
        return Find(view, key);
    }

    /// <inheritdoc/>
    public Task<bool> TryWriteAsync(string key, string value, CancellationToken cancellation)
    {
        var (name, text) = (ByteString.CopyFromUtf8(key), ByteString.CopyFromUtf8(value));
        var command = value.Length == 0
            ? EtcdCodec.Encode(EtcdCommandKind.DeleteRange, new DeleteRangeRequest { Key = name }.ToByteArray())
            : EtcdCodec.Encode(EtcdCommandKind.Put, new PutRequest { Key = name, Value = text }.ToByteArray());
        return TryProposeAsync(command, cancellation);
    }

    /// <summary>Returns this store's copy of a key, and the revision of its last change; or null and 0.</summary>
    public async Task<(string? Value, long Revision)> ReadVersionAsync(string key, CancellationToken cancellation)
    {
        using var view = await ReadViewAsync(cancellation).ConfigureAwait(false);
        return FindVersion(view, key);
    }

    /// <summary>Tries to write a key, if it still has the revision from <see cref="ReadVersionAsync"/>.</summary>
    public Task WriteIfUnchangedAsync(string key, string value, long revision, CancellationToken cancellation)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) };
        var txn = new TxnRequest
        {
            Compare = { new Compare { Key = put.Key, Target = CompareTarget.Mod, ModRevision = revision } },
            Success = { new RequestOp { RequestPut = put } },
        };
        return TryProposeAsync(EtcdCodec.Encode(EtcdCommandKind.Txn, txn.ToByteArray()), cancellation);
    }

    /// <summary>
    /// Returns the keys of this store. The leader has applied everything that was committed before its term.
    /// </summary>
    public async Task<MvccView> ReadViewAsync(CancellationToken cancellation)
    {
        var query = EtcdCodec.Encode(EtcdQueryKind.History, []);
        return ViewOf(await Find().ReadAsync(query, ReadConsistency.Local, cancellation).ConfigureAwait(false));
    }

    /// <summary>Returns the keys in the result of the query <see cref="EtcdQueryKind.History"/>.</summary>
    public static MvccView ViewOf(ReadResult read) => read.View as MvccView ?? throw Missing();

    /// <summary>Returns the value of a key as text; null if the key does not exist.</summary>
    public static string? Find(MvccView view, string key) => FindVersion(view, key).Value;

    private static (string? Value, long Revision) FindVersion(MvccView view, string key)
    {
        var versions = new List<KeyVersion>();
        view.Range(KeyRange.Of(Encoding.UTF8.GetBytes(key)), view.Revision, limit: 1, versions, out _);
        return versions.Count == 0 ? (null, 0) : (TextOf(versions[0].Value), versions[0].ModRevision);
    }

    private static string TextOf(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    private async Task<bool> TryProposeAsync(byte[] command, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(_requestTimeout, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            var error = await OwnCommands.ProposeAsync(Find(), command, linked.Token).ConfigureAwait(false);
            return error == EtcdError.None;
        }
        catch (RaftException)
        {
            return false;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    private IRaftGroup Find() => _host.ReplicaOf(EtcdGroup.Id) ?? throw Missing();

    private static RaftException Missing() =>
        new(RaftErrorCode.Unavailable, RequestOutcome.NotApplied, "this store has no state of etcd's group");
}
