using Google.Protobuf;
using Sampan.Etcd.Machine.Backup;
using Sampan.Etcd.Machine.Leases;
using Sampan.Etcd.Machine.Maintenance;
using Sampan.Etcd.Machine.Messages;
using Sampan.Etcd.Machine.Tests.Backup;
using Sampan.Etcd.Machine.Tests.Snapshots;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Machine.Watches;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Mvcc;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Machine.Tests;

/// <summary>A state machine that gets commands one by one.</summary>
internal sealed class MachineUnderTest(
    IRevisionObserver? observer = null,
    ILeaseClock? leases = null,
    IAuthObserver? users = null,
    IAlarmObserver? alarms = null)
{
    /// <summary>The maximum number of keys that a read-only transaction may read.</summary>
    public const long TxnKeysMax = 5_000;

    private readonly IStateMachine _machine = new EtcdMachineFactory(
        new EtcdMachineOptions
        {
            ClusterId = 7,
            MemberId = 8,
            PageKeysMax = 4,
            TxnKeysMax = TxnKeysMax,
            CompactionStepVersions = 2,
        },
        observer,
        leases,
        users,
        alarms: alarms).Create(EtcdGroup.Id);

    private ulong _index;

    /// <summary>Applies a command. Returns its encoded result.</summary>
    public byte[] Apply(byte[] command)
    {
        var context = new ApplyContext();
        context.Begin(++_index, 0);
        context.Add(isResultWanted: true);
        _machine.Apply(context, [new Command(new LogId(3, _index), 0, command)]);
        return context.ResultOf(0).ToArray();
    }

    /// <summary>Applies commands in one call, without results.</summary>
    public void Replay(IReadOnlyList<byte[]> commands)
    {
        var context = new ApplyContext();
        context.Begin(_index + (ulong)commands.Count, 0);
        var batch = new Command[commands.Count];
        for (var i = 0; i < batch.Length; i++)
        {
            context.Add(isResultWanted: false);
            batch[i] = new Command(new LogId(3, ++_index), 0, commands[i]);
        }

        _machine.Apply(context, batch);
        for (var i = 0; i < batch.Length; i++)
        {
            Assert.True(context.ResultOf(i).IsEmpty);
        }
    }

    /// <summary>Executes an encoded query. Returns the encoded result.</summary>
    public byte[] Read(byte[] query)
    {
        var context = new ReadContext();
        context.Begin(new LogId(3, _index));
        _machine.Read(context, query);
        if (context.View is not DeferredAnswer deferred)
        {
            return context.Answer.ToArray();
        }

        using (deferred)
        {
            return deferred.Read().ToArray();
        }
    }

    /// <summary>Returns a view of all keys and their history.</summary>
    public MvccView Freeze()
    {
        var context = new ReadContext();
        context.Begin(new LogId(3, _index));
        _machine.Read(context, EtcdCodec.Encode(EtcdQueryKind.History, []));
        return Assert.IsType<MvccView>(context.View);
    }

    /// <summary>Whether the caller builds the response from a view.</summary>
    public bool IsDeferred(EtcdQueryKind kind, IMessage message)
    {
        var context = new ReadContext();
        context.Begin(new LogId(3, _index));
        _machine.Read(context, EtcdCodec.Encode(kind, message.ToByteArray()));
        context.View?.Dispose();
        return context.View is not null;
    }

    /// <summary>Applies a command that succeeds.</summary>
    public T Apply<T>(EtcdCommandKind kind, IMessage message)
        where T : IMessage<T>, new()
    {
        Assert.Equal(EtcdError.None, TryApply<T>(kind, message, out var response));
        return response;
    }

    /// <summary>Applies a command.</summary>
    public EtcdError TryApply<T>(EtcdCommandKind kind, IMessage message, out T response)
        where T : IMessage<T>, new() =>
        Parse(Apply(EtcdCodec.Encode(kind, message.ToByteArray())), out response);

    /// <summary>Puts a key.</summary>
    public PutResponse Put(string key, string value, long lease = 0) => Apply<PutResponse>(
        EtcdCommandKind.Put,
        new PutRequest
        {
            Key = ByteString.CopyFromUtf8(key),
            Value = ByteString.CopyFromUtf8(value),
            Lease = lease,
            PrevKv = true,
        });

    /// <summary>Grants a lease.</summary>
    public LeaseGrantResponse Grant(long id, long ttl) =>
        Apply<LeaseGrantResponse>(EtcdCommandKind.LeaseGrant, new LeaseGrantRequest { ID = id, TTL = ttl });

    /// <summary>Revokes a lease.</summary>
    public LeaseRevokeResponse Revoke(long id) =>
        Apply<LeaseRevokeResponse>(EtcdCommandKind.LeaseRevoke, new LeaseRevokeRequest { ID = id });

    /// <summary>Returns the keys of a lease; null if it does not exist.</summary>
    public string[]? KeysOf(long id)
    {
        Assert.Equal(EtcdError.None, Read<LeaseTimeToLiveResponse>(
            EtcdQueryKind.LeaseTimeToLive, new LeaseTimeToLiveRequest { ID = id, Keys = true }, out var response));
        Assert.Equal(id, response.ID);
        return response.TTL < 0 ? null : [.. response.Keys.Select(key => key.ToStringUtf8())];
    }

    /// <summary>Returns the IDs of all leases.</summary>
    public long[] Leases()
    {
        Assert.Equal(EtcdError.None, Read<LeaseLeasesResponse>(
            EtcdQueryKind.LeaseLeases, new LeaseLeasesRequest(), out var response));
        return [.. response.Leases.Select(lease => lease.ID)];
    }

    /// <summary>Executes a query.</summary>
    public EtcdError Read<T>(EtcdQueryKind kind, IMessage message, out T response)
        where T : IMessage<T>, new() =>
        Parse(Read(EtcdCodec.Encode(kind, message.ToByteArray())), out response);

    /// <summary>Reads a range, as "key=value key=value".</summary>
    public string Range(RangeRequest request)
    {
        Assert.Equal(EtcdError.None, Read<RangeResponse>(EtcdQueryKind.Range, request, out var response));
        var pairs = response.Kvs.Select(kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}");
        return $"{string.Join(' ', pairs)} of {response.Count}{(response.More ? " more" : string.Empty)}";
    }

    /// <summary>Returns the number of keys.</summary>
    public long Count()
    {
        var all = new RangeRequest
        {
            Key = ByteString.CopyFrom(0),
            RangeEnd = ByteString.CopyFrom(0),
            CountOnly = true,
        };
        Assert.Equal(EtcdError.None, Read<RangeResponse>(EtcdQueryKind.Range, all, out var response));
        return response.Count;
    }

    /// <summary>Returns the hash of all data.</summary>
    public uint Hash()
    {
        Assert.Equal(EtcdError.None, Read<HashKVResponse>(EtcdQueryKind.HashKv, new HashKVRequest(), out var response));
        return response.Hash;
    }

    /// <summary>Returns a snapshot.</summary>
    public MemorySnapshotFile Snapshot()
    {
        var sink = new MemorySnapshotFile { Index = _index };
        using var writer = _machine.BeginSnapshot();
        while (writer.WriteNext(sink))
        {
            // Writes all parts.
        }

        return sink;
    }

    /// <summary>Returns the whole state as a file of etcd.</summary>
    public MemoryBackup Backup()
    {
        var context = new ReadContext();
        context.Begin(new LogId(3, _index));
        _machine.Read(context, EtcdCodec.Encode(EtcdQueryKind.Backup, []));
        using var backup = Assert.IsType<EtcdBackup>(context.View);
        var sizeBytes = backup.Measure();
        var file = new MemoryBackup([.. backup.Write().SelectMany(part => part.ToArray())]);
        Assert.Equal(sizeBytes, file.LengthBytes);
        return file;
    }

    /// <summary>Installs a snapshot.</summary>
    public void Install(MemorySnapshotFile snapshot)
    {
        _machine.Install(snapshot);
        _index = snapshot.Index;
    }

    private static EtcdError Parse<T>(byte[] result, out T response)
        where T : IMessage<T>, new()
    {
        response = new T();
        var error = EtcdCodec.Decode(result, out var bytes);
        response.MergeFrom(bytes.Span);
        return error;
    }
}
