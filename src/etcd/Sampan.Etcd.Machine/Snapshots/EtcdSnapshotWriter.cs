using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using Sampan.Etcd.Machine.Leases;
using Sampan.Etcd.Machine.Users;
using Sampan.MultiRaft.Abstractions;
using Sampan.Mvcc;

namespace Sampan.Etcd.Machine.Snapshots;

/// <summary>Writes a frozen state in several steps.</summary>
internal sealed class EtcdSnapshotWriter : ISnapshotWriter
{
    private const int PartBytes = 256 * 1024;

    private readonly MvccView _view;
    private readonly IReadOnlyList<byte[]> _members;
    private readonly IEnumerator<StoredPair> _pairs;
    private readonly LeaseRecord[] _leases;
    private readonly ArrayBufferWriter<byte> _part = new(PartBytes);

    // Small files, which follow the others.
    private readonly Queue<(string Name, byte[] Content)> _files;
    private bool _hasBegun;
    private bool _hasPairs = true;
    private long _count;
    private int _writtenLeases;

    /// <summary>Freezes a state.</summary>
    public EtcdSnapshotWriter(EtcdState state)
    {
        _view = state.Keys.Freeze();
        _members = [.. state.Members.Values.Select(member => member.ToByteArray())];
        _leases = state.Leases.Copy();
        (string Name, byte[] Content)[] files =
        [
            (EtcdSnapshotFormat.UsersName, AuthSnapshot.Encode(state.Auth)),
            (EtcdSnapshotFormat.AlarmsName, state.Alarms.Write()),
            (EtcdSnapshotFormat.RestoredName, state.IsRestored ? [1] : []),
        ];
        _files = new Queue<(string Name, byte[] Content)>(files.Where(file => file.Content.Length > 0));
        _pairs = _view.Pairs().GetEnumerator();
    }

    /// <inheritdoc/>
    public bool WriteNext(ISnapshotSink sink)
    {
        if (_hasPairs)
        {
            _hasPairs = WritePairs(sink);
        }
        else if (_writtenLeases < _leases.Length)
        {
            WriteLeases(sink);
        }
        else
        {
            var (name, content) = _files.Dequeue();
            sink.BeginFile(name);
            sink.Write(content);
        }

        return _hasPairs || _writtenLeases < _leases.Length || _files.Count > 0;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _pairs.Dispose();
        _view.Dispose();
    }

    private bool WritePairs(ISnapshotSink sink)
    {
        if (!_hasBegun)
        {
            _hasBegun = true;
            sink.BeginFile(EtcdSnapshotFormat.FileName);
            AddHeader();
        }

        var more = true;
        while (more && _part.WrittenCount < PartBytes)
        {
            more = _pairs.MoveNext();
            if (more)
            {
                Add(_pairs.Current);
            }
        }

        if (!more)
        {
            var end = _part.GetSpan(9);
            end[0] = EtcdSnapshotFormat.End;
            BinaryPrimitives.WriteInt64LittleEndian(end[1..], _count);
            _part.Advance(9);
        }

        sink.Write(_part.WrittenSpan);
        _part.ResetWrittenCount();
        return more;
    }

    private void WriteLeases(ISnapshotSink sink)
    {
        if (_writtenLeases == 0)
        {
            // Replicas can have the leases in different orders.
            Array.Sort(_leases, static (x, y) => x.Id.CompareTo(y.Id));
            sink.BeginFile(EtcdSnapshotFormat.LeasesName);
            var header = _part.GetSpan(EtcdSnapshotFormat.LeasesHeaderBytes);
            BinaryPrimitives.WriteUInt64LittleEndian(header, EtcdSnapshotFormat.LeasesMagic);
            BinaryPrimitives.WriteInt64LittleEndian(header[8..], _leases.Length);
            _part.Advance(EtcdSnapshotFormat.LeasesHeaderBytes);
        }

        while (_writtenLeases < _leases.Length && _part.WrittenCount < PartBytes)
        {
            var lease = _leases[_writtenLeases++];
            var bytes = _part.GetSpan(EtcdSnapshotFormat.LeaseBytes);
            BinaryPrimitives.WriteInt64LittleEndian(bytes, lease.Id);
            BinaryPrimitives.WriteInt64LittleEndian(bytes[8..], lease.Ttl);
            BinaryPrimitives.WriteUInt64LittleEndian(bytes[16..], lease.RenewedAt);
            _part.Advance(EtcdSnapshotFormat.LeaseBytes);
        }

        sink.Write(_part.WrittenSpan);
        _part.ResetWrittenCount();
    }

    private void AddHeader()
    {
        var header = _part.GetSpan(EtcdSnapshotFormat.HeaderBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(header, EtcdSnapshotFormat.Magic);
        BinaryPrimitives.WriteInt64LittleEndian(header[8..], _view.Revision);
        BinaryPrimitives.WriteInt64LittleEndian(header[16..], _view.CompactRevision);
        BinaryPrimitives.WriteInt32LittleEndian(header[24..], _members.Count);
        _part.Advance(EtcdSnapshotFormat.HeaderBytes);
        foreach (var member in _members)
        {
            BinaryPrimitives.WriteInt32LittleEndian(_part.GetSpan(4), member.Length);
            _part.Advance(4);
            _part.Write(member);
        }
    }

    private void Add(in StoredPair pair)
    {
        var header = _part.GetSpan(EtcdSnapshotFormat.PairHeaderBytes);
        header[0] = pair.IsHistory ? EtcdSnapshotFormat.History : EtcdSnapshotFormat.Live;
        BinaryPrimitives.WriteInt32LittleEndian(header[1..], pair.Key.Length);
        BinaryPrimitives.WriteInt32LittleEndian(header[5..], pair.Value.Length);
        _part.Advance(EtcdSnapshotFormat.PairHeaderBytes);
        _part.Write(pair.Key.Span);
        _part.Write(pair.Value.Span);
        _count++;
    }
}
