using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Messages;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Mvcc;
using Sampan.Protocol.Etcd;
using Sampan.Simulation.Checks;
using CompareResult = Sampan.Protocol.Etcd.Compare.Types.CompareResult;
using CompareTarget = Sampan.Protocol.Etcd.Compare.Types.CompareTarget;

namespace Sampan.Simulation.Workloads;

/// <summary>
/// Registers as keys of the etcd state machine. A write becomes a put or a transaction that creates exactly one
/// revision. In addition, other keys are written and deleted, revisions are compacted, and invalid requests are
/// refused. After every command, the checksum of all versions must be the same on all replicas, regardless of their
/// progress with compaction. Clients watch the keys.
/// </summary>
internal sealed class EtcdRegisterMachine : ISimulatedMachine
{
    private const int ShapeCount = 6;
    private const long RevisionsKept = 12;

    private static readonly ByteString RegistersStart = ByteString.CopyFromUtf8("r");
    private static readonly ByteString RegistersEnd = ByteString.CopyFromUtf8("s");
    private static readonly ByteString OthersStart = ByteString.CopyFromUtf8("x");
    private static readonly ByteString OthersEnd = ByteString.CopyFromUtf8("y");

    private readonly StoreId _store;
    private readonly ApplyChecker _checker;
    private readonly RevisionChecker _revisions;
    private readonly SimulatedWatches _watches;
    private readonly IStateMachine _machine;
    private readonly ApplyContext _apply = new();
    private readonly ReadContext _read = new();
    private long _revision = 1;
    private (RangeRequest Request, long Revision, DeferredAnswer Answer)? _held;

    /// <summary>Creates an empty machine.</summary>
    public EtcdRegisterMachine(StoreId store, GroupId group, ApplyChecker applies, RevisionChecker revisions)
    {
        _store = store;
        _checker = applies;
        _revisions = revisions;
        _watches = new SimulatedWatches(store, revisions, Freeze);
        // Small limits, so that most ranges and compactions need several steps.
        var options = new EtcdMachineOptions
        {
            ClusterId = 1,
            MemberId = store.Value,
            PageKeysMax = 1,
            CompactionStepVersions = 2,
        };
        _machine = new EtcdMachineFactory(options, _watches).Create(group);
    }

    /// <inheritdoc/>
    public ulong AppliedIndex => _machine.AppliedIndex;

    /// <inheritdoc/>
    public ulong LastIndex { get; private set; }

    /// <inheritdoc/>
    public ulong Hash => Checksum().Hash;

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        for (var i = 0; i < commands.Length; i++)
        {
            var position = commands[i].Position;
            Invariant.Holds(position.Index > LastIndex, position.Index, LastIndex);
            LastIndex = position.Index;
            var (key, value) = RegisterCodec.Decode(commands[i].Payload.Span);
            var compaction = Disturb(position, value);
            var write = Write(key, value, position.Index);
            var error = Apply(position, Encode(write), context.IsResultWanted(i));
            Invariant.Holds(error == EtcdError.None);
            var sum = Checksum();
            _revision = sum.Header.Revision;
            _revisions.Applied(_store, position.Index, _revision, write, compaction);
            LookBack();
            _watches.Step();
            _checker.Applied(_store, position, new AppliedWrite(position.Term, key, value, sum.Hash));
        }

        Invariant.Holds(context.LastIndex >= LastIndex, context.LastIndex, LastIndex);
        LastIndex = context.LastIndex;

        return commands.Length;
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query)
    {
        var (key, _) = RegisterCodec.Decode(query.Span);
        var name = NameOf(key);

        // Half of them are ranges that are answered from a view. Each one also advances a compaction by a step.
        var request = key % 2 == 0
            ? new RangeRequest { Key = name }
            : new RangeRequest { Key = RegistersStart, RangeEnd = RegistersEnd };
        var response = Ask(context.Applied, EtcdQueryKind.Range, request, RangeResponse.Parser);
        Step();
        var found = response.Kvs.FirstOrDefault(pair => pair.Key == name);
        context.Return(found is null ? RegisterCodec.Encode(0, 0) : found.Value.ToByteArray());
    }

    /// <inheritdoc/>
    public ISnapshotWriter BeginSnapshot() => _machine.BeginSnapshot();

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        _machine.Install(snapshot);
        LastIndex = snapshot.Meta.Last.Index;
        _revision = Checksum().Header.Revision;
        _revisions.Stands(_store, LastIndex, _revision);
    }

    // Reads an old revision. An answer from a frozen view is read before the next request, after further writes and
    // compactions.
    private void LookBack()
    {
        var request = _revisions.Draw(_revision);
        _read.Begin(new LogId(0, LastIndex));
        _machine.Read(_read, EtcdCodec.Encode(EtcdQueryKind.Range, request.ToByteArray()));
        if (_read.View is not DeferredAnswer view)
        {
            Check(request, _revision, _read.Answer);
            return;
        }

        if (_held is { } held)
        {
            using (held.Answer)
            {
                Check(held.Request, held.Revision, held.Answer.Read());
            }
        }

        _held = (request, _revision, view);
    }

    private void Check(RangeRequest request, long revision, ReadOnlyMemory<byte> answer)
    {
        var error = EtcdCodec.Decode(answer, out var bytes);
        Invariant.Holds(error is EtcdError.None or EtcdError.Compacted or EtcdError.FutureRevision);
        _revisions.Answered(
            _store, revision, request, error == EtcdError.None ? RangeResponse.Parser.ParseFrom(bytes.Span) : null);
    }

    // Sends commands that create no revision: compactions, some of them refused, and invalid bytes. Returns the
    // requested compaction.
    private long Disturb(LogId position, ulong value)
    {
        var compaction = new CompactionRequest { Revision = value % 5 == 0 ? _revision - RevisionsKept : 0 };
        if (value % 5 == 0)
        {
            Apply(position, EtcdCodec.Encode(EtcdCommandKind.Compaction, compaction.ToByteArray()), isWanted: true);
        }

        if (value % 7 == 0)
        {
            // A field whose length exceeds the remaining bytes.
            var error = Apply(position, [(byte)EtcdCommandKind.Txn, 0x12, 0x7F, (byte)value], isWanted: true);
            Invariant.Holds(error == EtcdError.Malformed);
        }

        return compaction.Revision;
    }

    // A transaction with only a put is sent as a put.
    private static byte[] Encode(TxnRequest write) => write is { Compare.Count: 0, Success: [var only] }
        ? EtcdCodec.Encode(EtcdCommandKind.Put, only.RequestPut.ToByteArray())
        : EtcdCodec.EncodeTxn(keysMax: long.MaxValue, write.ToByteArray());

    private static TxnRequest Write(ulong key, ulong value, ulong index)
    {
        var put = new PutRequest
        {
            Key = NameOf(key),
            Value = ByteString.CopyFrom(RegisterCodec.Encode(value, index)),
            PrevKv = true,
        };
        var other = new RequestOp { RequestPut = new PutRequest { Key = OtherOf(value), Value = put.Value } };
        var deletion = new RequestOp
        {
            RequestDeleteRange = new DeleteRangeRequest { Key = OtherOf(value), RangeEnd = OthersEnd, PrevKv = true },
        };
        var read = new RequestOp { RequestRange = new RangeRequest { Key = OthersStart, RangeEnd = OthersEnd } };
        var write = new RequestOp { RequestPut = put };
        return (value % ShapeCount) switch
        {
            0 => new TxnRequest { Success = { other, read, write } },
            1 => new TxnRequest { Success = { deletion, write, read } },
            2 => new TxnRequest
            {
                Compare = { Condition(put.Key, value / ShapeCount, (long)index) },
                Success = { write, other },
                Failure = { new RequestOp { RequestTxn = new TxnRequest { Success = { write, read } } } },
            },
            _ => new TxnRequest { Success = { write } },
        };
    }

    // All targets and results, with operands such that some comparisons succeed and some fail.
    private static Compare Condition(ByteString key, ulong draw, long index)
    {
        var compare = (draw % 6) switch
        {
            0 => new Compare { Target = CompareTarget.Mod, Result = CompareResult.Greater, ModRevision = index / 2 },
            1 => new Compare { Target = CompareTarget.Mod, Result = CompareResult.Less, ModRevision = index - 4 },
            2 => new Compare { Target = CompareTarget.Create, Result = CompareResult.Less, CreateRevision = index / 2 },
            3 => new Compare { Target = CompareTarget.Version, Result = CompareResult.NotEqual, Version = 2 },
            4 => new Compare
            {
                Target = CompareTarget.Value,
                Result = CompareResult.Less,
                Value = ByteString.CopyFrom(0x80),
            },
            _ => new Compare { Target = CompareTarget.Create },
        };
        compare.Key = key;
        return compare;
    }

    private EtcdError Apply(LogId position, byte[] command, bool isWanted)
    {
        _apply.Begin(position.Index, timeTicks: 0);
        _apply.Add(isWanted);
        _machine.Apply(_apply, [new Command(position, 0, command)]);
        return isWanted ? EtcdCodec.Decode(_apply.ResultOf(0), out _) : EtcdError.None;
    }

    private HashKVResponse Checksum() =>
        Ask(new LogId(0, LastIndex), EtcdQueryKind.HashKv, new HashKVRequest(), HashKVResponse.Parser);

    private MvccView Freeze()
    {
        _read.Begin(new LogId(0, LastIndex));
        _machine.Read(_read, EtcdCodec.Encode(EtcdQueryKind.History, []));
        return (MvccView)(_read.View ?? throw new InvalidOperationException("the history is no view"));
    }

    private void Step()
    {
        _read.Begin(new LogId(0, LastIndex));
        _machine.Read(_read, EtcdCodec.Encode(EtcdQueryKind.CompactionStep, []));
    }

    private T Ask<T>(LogId applied, EtcdQueryKind kind, IMessage query, MessageParser<T> parser)
        where T : IMessage<T>
    {
        _read.Begin(applied);
        _machine.Read(_read, EtcdCodec.Encode(kind, query.ToByteArray()));
        using var view = _read.View;
        var answer = view is DeferredAnswer deferred ? deferred.Read() : _read.Answer;
        var error = EtcdCodec.Decode(answer, out var bytes);
        Invariant.Holds(error == EtcdError.None);
        return parser.ParseFrom(bytes.Span);
    }

    private static ByteString NameOf(ulong key) => ByteString.CopyFromUtf8($"r{key}");

    private static ByteString OtherOf(ulong value) => ByteString.CopyFromUtf8($"x{value % 8}");
}
