using System.Buffers.Binary;
using Google.Protobuf;
using Sampan.Etcd.Machine.Leases;
using Sampan.Etcd.Machine.Users;
using Sampan.MultiRaft.Abstractions;
using Sampan.Mvcc;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Machine.Snapshots;

/// <summary>
/// Reads a snapshot into a state. Throws <see cref="NotSupportedException"/> if the snapshot needs a newer version of
/// Sampan, and <see cref="StorageDamagedException"/> for any other content that <see cref="EtcdSnapshotWriter"/> does
/// not write.
/// </summary>
internal sealed class EtcdSnapshotReader
{
    private readonly SnapshotFileReader _file;
    private readonly SnapshotFileReader? _leases;
    private readonly SnapshotFileReader? _users;
    private readonly SnapshotFileReader? _alarms;
    private readonly bool _isRestored;

    /// <summary>Creates a reader of this snapshot.</summary>
    public EtcdSnapshotReader(ISnapshotSource source)
    {
        SnapshotFileReader? found = null;
        foreach (var file in source.Files)
        {
            switch (file.Name)
            {
                case EtcdSnapshotFormat.FileName:
                    found = new SnapshotFileReader(source, file);
                    break;
                case EtcdSnapshotFormat.LeasesName:
                    _leases = new SnapshotFileReader(source, file);
                    break;
                case EtcdSnapshotFormat.UsersName:
                    _users = new SnapshotFileReader(source, file);
                    break;
                case EtcdSnapshotFormat.AlarmsName:
                    _alarms = new SnapshotFileReader(source, file);
                    break;
                case EtcdSnapshotFormat.RestoredName when new SnapshotFileReader(source, file).TakeAll().Span is [1]:
                    _isRestored = true;
                    break;
                case var name when !name.StartsWith(EtcdSnapshotFormat.OptionalPrefix, StringComparison.Ordinal):
                    throw SnapshotFileReader.TooNew(
                        $"it contains the file \"{name}\", which this version does not know");
                default:
                    break;
            }
        }

        _file = found ?? throw SnapshotFileReader.Damaged($"it has no file \"{EtcdSnapshotFormat.FileName}\"");
    }

    /// <summary>Replaces the content of the state.</summary>
    public void Read(EtcdState state)
    {
        var header = _file.Take(EtcdSnapshotFormat.HeaderBytes).Span;
        SnapshotFileReader.CheckMagic(BinaryPrimitives.ReadUInt64LittleEndian(header), EtcdSnapshotFormat.Magic);

        var revision = BinaryPrimitives.ReadInt64LittleEndian(header[8..]);
        var compactRevision = BinaryPrimitives.ReadInt64LittleEndian(header[16..]);
        var memberCount = BinaryPrimitives.ReadInt32LittleEndian(header[24..]);
        if (revision < 1 || compactRevision < MvccStore.NeverCompacted || compactRevision > revision || memberCount < 0)
        {
            throw SnapshotFileReader.Damaged(
                $"its revisions are {revision} and {compactRevision}, its members {memberCount}");
        }

        state.Leases.Clear();
        if (_leases is not null)
        {
            ReadLeases(_leases, state.Leases);
        }

        state.Auth = _users is null ? AuthState.Empty : AuthSnapshot.Read(_users);
        state.Alarms.Read(_alarms);
        state.IsRestored = _isRestored;
        state.Members.Clear();
        for (var i = 0; i < memberCount; i++)
        {
            ReadMember(state.Members);
        }

        state.Keys.BeginRestore(revision, compactRevision);
        ReadPairs(state);
        if (!_file.IsAtEnd)
        {
            throw SnapshotFileReader.Damaged("there is data after its end");
        }
    }

    private static void ReadLeases(SnapshotFileReader file, LeaseTable leases)
    {
        var header = file.Take(EtcdSnapshotFormat.LeasesHeaderBytes).Span;
        SnapshotFileReader.CheckMagic(BinaryPrimitives.ReadUInt64LittleEndian(header), EtcdSnapshotFormat.LeasesMagic);
        var last = long.MinValue;
        for (var left = BinaryPrimitives.ReadInt64LittleEndian(header[8..]); left > 0; left--)
        {
            var bytes = file.Take(EtcdSnapshotFormat.LeaseBytes).Span;
            var lease = new LeaseRecord(
                BinaryPrimitives.ReadInt64LittleEndian(bytes),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]),
                BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]));
            if ((lease.Id <= last && leases.Count > 0) || lease.Id == 0 || lease.Ttl is < 1 or > LeaseRecord.TtlMax
                || !leases.TryAdd(lease))
            {
                throw SnapshotFileReader.Damaged($"the lease {lease.Id:x} after {last:x} is invalid");
            }

            last = lease.Id;
        }

        if (!file.IsAtEnd || leases.Count == 0)
        {
            throw SnapshotFileReader.Damaged("the file of the leases has another number of leases than it says");
        }
    }

    private void ReadMember(SortedDictionary<ulong, Member> members)
    {
        try
        {
            var member = Member.Parser.ParseFrom(_file.Take(_file.ReadLength(_file.Take(4).Span)).Span);
            if (!members.TryAdd(member.ID, member))
            {
                throw SnapshotFileReader.Damaged($"it has two members {member.ID:x}");
            }
        }
        catch (InvalidProtocolBufferException exception)
        {
            throw new StorageDamagedException("the snapshot is damaged: a member cannot be read", exception);
        }
    }

    private void ReadPairs(EtcdState state)
    {
        byte[] last = [];
        var lastKind = EtcdSnapshotFormat.Live;
        for (var count = 0L; ; count++)
        {
            var header = _file.Take(EtcdSnapshotFormat.PairHeaderBytes).Span;
            var kind = header[0];
            if (kind == EtcdSnapshotFormat.End)
            {
                if (BinaryPrimitives.ReadInt64LittleEndian(header[1..]) != count)
                {
                    throw SnapshotFileReader.Damaged($"it contains {count} pairs, but another number is stored");
                }

                return;
            }

            var keyBytes = _file.ReadLength(header[1..]);
            var valueBytes = _file.ReadLength(header[5..]);
            var key = _file.Take(keyBytes).ToArray();
            var pair = new StoredPair(kind == EtcdSnapshotFormat.History, key, _file.Take(valueBytes).ToArray());
            var isInOrder = kind == lastKind
                ? count == 0 || last.AsSpan().SequenceCompareTo(key) < 0
                : kind == EtcdSnapshotFormat.History && lastKind == EtcdSnapshotFormat.Live;
            if (!isInOrder || !state.Keys.Restore(pair)
                || (pair.LiveLease != 0 && !state.Leases.TryAttach(pair.LiveLease, key)))
            {
                throw SnapshotFileReader.Damaged($"pair {count} is invalid");
            }

            last = key;
            lastKind = kind;
        }
    }
}
