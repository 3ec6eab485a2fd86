using Sampan.Base;
using Sampan.Etcd.Machine.Messages;
using Sampan.Mvcc;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;

namespace Sampan.Etcd.Machine.Watches;

/// <summary>
/// The changes of a revision as etcd's events. Each event is encoded when the first watcher needs it, once with and
/// once without the previous version. All watchers share the bytes.
/// </summary>
internal sealed class RevisionEvents
{
    private readonly ReadOnlyMemory<KeyChange> _changes;
    private byte[][]? _plain;
    private byte[][]? _withPrevious;

    /// <summary>Creates the events of a revision.</summary>
    public RevisionEvents(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        Invariant.Holds(changes.Length > 0);
        Revision = revision;
        _changes = changes;
        foreach (var change in changes.Span)
        {
            SizeBytes += change.Version.Key.Length + change.Version.Value.Length + (change.Previous?.Value.Length ?? 0);
        }
    }

    /// <summary>The revision.</summary>
    public long Revision { get; }

    /// <summary>The number of changes.</summary>
    public int Count => _changes.Length;

    /// <summary>The bytes of keys and values that the changes keep in memory.</summary>
    public long SizeBytes { get; }

    /// <summary>Returns the changed key at a position.</summary>
    public ReadOnlyMemory<byte> KeyAt(int position) => _changes.Span[position].Version.Key;

    /// <summary>Adds a change to the selection of a watcher, unless the watcher excludes it.</summary>
    public void Select(int position, Watcher watcher)
    {
        if (watcher.Excludes(_changes.Span[position].Version.IsTombstone))
        {
            return;
        }

        var events = watcher.WantsPrevious
            ? _withPrevious ??= new byte[Count][]
            : _plain ??= new byte[Count][];
        // An element of a new array is null until the event is encoded.
        if (events[position] is null)
        {
            events[position] = Encode(_changes.Span[position], watcher.WantsPrevious);
        }

        watcher.Selection.Add(events, position);
    }

    /// <summary>Selects all changes that a watcher wants.</summary>
    public void SelectAll(Watcher watcher)
    {
        for (var i = 0; i < Count; i++)
        {
            if (watcher.Range.Contains(KeyAt(i).Span))
            {
                Select(i, watcher);
            }
        }
    }

    /// <summary>
    /// Forgets the encoded events, after the watchers that are up to date have got them. Otherwise a copy of each value
    /// would live so long that garbage collections move it twice. Watchers that are behind share a second encoding.
    /// </summary>
    public void ForgetBytes() => (_plain, _withPrevious) = (null, null);

    // An element of WatchResponse.events, with its tag and length.
    private static byte[] Encode(in KeyChange change, bool withPrevious)
    {
        var version = change.Version;
        // As in etcd, the event of a new key has no previous version. A key can only have one if the same transaction
        // deleted it before.
        var previous = withPrevious && version.CreateRevision != version.ModRevision ? change.Previous : null;
        var type = (ulong)(version.IsTombstone ? Event.Types.EventType.Delete : Event.Types.EventType.Put);
        var pairBytes = EtcdResults.PairBytes(version.Key.Length, version, withValue: true);
        var previousBytes = previous is { } counted
            ? EtcdResults.PairBytes(version.Key.Length, counted, withValue: true)
            : 0;
        var eventBytes = WireWriter.NumberBytes(type) + WireWriter.BlockBytes(pairBytes)
            + (previous is null ? 0 : WireWriter.BlockBytes(previousBytes));
        var bytes = new byte[WireWriter.BlockBytes(eventBytes)];
        var writer = new WireWriter(bytes);
        writer.WriteStart(WatchResponse.EventsFieldNumber, eventBytes);
        writer.WriteNumber(Event.TypeFieldNumber, type);
        writer.WriteStart(Event.KvFieldNumber, pairBytes);
        EtcdResults.WritePair(ref writer, version.Key.Span, version, withValue: true);
        if (previous is { } shown)
        {
            writer.WriteStart(Event.PrevKvFieldNumber, previousBytes);
            EtcdResults.WritePair(ref writer, version.Key.Span, shown, withValue: true);
        }

        Invariant.Holds(writer.IsFull);
        return bytes;
    }
}
