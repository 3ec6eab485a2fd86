using Google.Protobuf;
using Sampan.Etcd.Machine.Backup;
using Sampan.Etcd.Machine.Keys;
using Sampan.Etcd.Machine.Leases;
using Sampan.Etcd.Machine.Maintenance;
using Sampan.Etcd.Machine.Messages;
using Sampan.Etcd.Machine.Snapshots;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Machine.Watches;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Mvcc;
using Sampan.Protocol.Etcd;
using Member = Sampan.Protocol.Etcd.Member;

namespace Sampan.Etcd.Machine;

/// <summary>
/// The replicated state machine that stores etcd's keys. <see cref="EtcdCodec"/> defines the bytes of commands and
/// queries. A request that fails changes nothing, and its result contains the same error on every replica.
/// </summary>
internal sealed class EtcdMachine : IStateMachine
{
    private readonly EtcdMachineOptions _options;
    private readonly EtcdResults _results;
    private readonly EtcdState _state;
    private readonly MvccStore _store;
    private readonly LeaseCommands _leases;
    private readonly AccessChecks _access;
    private readonly IAuthObserver? _users;

    /// <summary>Creates a state machine without keys.</summary>
    public EtcdMachine(
        EtcdMachineOptions options, IRevisionObserver? observer, ILeaseClock? leases, IAuthObserver? users)
    {
        _options = options;
        _results = new EtcdResults(options);
        _state = new EtcdState(observer);
        _store = _state.Keys;
        _leases = new LeaseCommands(_state, options, _results, leases);
        _access = new AccessChecks(_state);
        _users = users;
    }

    /// <summary>Receives the hashes that members report, if any observer needs them.</summary>
    public IHashObserver? Hashes { get; init; }

    /// <summary>Receives the alarms that requests activate, if any observer needs them.</summary>
    public IAlarmObserver? Alarms { get; init; }

    /// <inheritdoc cref="EtcdMachineFactory.Records"/>
    public IRecordObserver? Records { get; init; }

    /// <summary>The state, for a recovery.</summary>
    public EtcdState State => _state;

    /// <inheritdoc/>
    public ulong AppliedIndex => 0;

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        if (_state.IsRestored && !commands.IsEmpty)
        {
            _state.ContinueAt(commands[0].TimeTicks);
        }

        for (var i = 0; i < commands.Length; i++)
        {
            // Most replicas have no caller that waits for the result, so they do not build a response.
            var isWanted = context.IsResultWanted(i);
            var result = Apply(commands[i], isWanted);
            if (isWanted)
            {
                context.SetResult(i, result);
            }
        }

        _store.RunCompactionStep(_options.CompactionStepVersions);

        return commands.Length;
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query)
    {
        var kind = query.IsEmpty ? default : (EtcdQueryKind)query.Span[0];
        if (kind == EtcdQueryKind.ByCaller)
        {
            var error = Caller.TryUnwrap(query[1..], out var unwrapped)
                ? _access.Check(
                    unwrapped.Caller, (EtcdQueryKind)unwrapped.Request.Span[0], unwrapped.Request.Span[1..])
                : EtcdError.Malformed;
            if (error != EtcdError.None)
            {
                context.Return(EtcdResults.Error(error));
                return;
            }

            query = unwrapped.Request;
            kind = (EtcdQueryKind)query.Span[0];
        }
        else if (_state.Auth.IsEnabled && AccessChecks.NeedsCaller(kind))
        {
            context.Return(EtcdResults.Error(EtcdError.UserNameEmpty));
            return;
        }

        Answer(context, kind, query.IsEmpty ? default : query.Span[1..]);
    }

    private void Answer(ReadContext context, EtcdQueryKind kind, ReadOnlySpan<byte> message)
    {
        var header = new HeaderValues(_store.Revision, context.Applied.Term);
        switch (kind)
        {
            case EtcdQueryKind.Range or EtcdQueryKind.Txn when _state.IsRestored:
                context.Return(EtcdResults.Error(EtcdError.Restored));
                break;
            case EtcdQueryKind.Range when ReadSmallKey(message, header) is { } small:
                context.Return(small);
                break;
            case EtcdQueryKind.Range when RequestParsers.TryParse(RequestParsers.Range, message, out var range):
                ReadRange(context, range, header);
                break;
            case EtcdQueryKind.Txn when RequestParsers.TryParse(RequestParsers.Txn, message, out var txn):
                ReadTxn(context, txn, header);
                break;
            case EtcdQueryKind.HashKv when RequestParsers.TryParse(RequestParsers.HashKv, message, out var hash):
                ReadHash(context, hash.Revision, header);
                break;
            case EtcdQueryKind.LeaseTimeToLive or EtcdQueryKind.LeaseLeases:
            case EtcdQueryKind.LeaseKeepAlive or EtcdQueryKind.LeaseRemaining:
                _leases.Read(context, kind, message, header);
                break;
            case EtcdQueryKind.MemberList:
                context.Return(
                    _results.Response(new MemberListResponse { Members = { _state.Members.Values } }, header));
                break;
            case EtcdQueryKind.Status:
                context.Return(_results.Response(StatusOf(context.Applied), header));
                break;
            case EtcdQueryKind.CompactionStep:
                context.Return(new[] { (byte)(_store.RunCompactionStep(4 * _options.CompactionStepVersions) ? 1 : 0) });
                break;
            case EtcdQueryKind.History:
                context.Return(_store.Freeze());
                break;
            case EtcdQueryKind.Backup:
                context.Return(new EtcdBackup(_store.Freeze(), _state.Leases.Copy(), _state.Auth));
                break;
            default:
                context.Return(EtcdResults.Error(EtcdError.Malformed));
                break;
        }
    }

    /// <inheritdoc/>
    public ISnapshotWriter BeginSnapshot() => new EtcdSnapshotWriter(_state);

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        new EtcdSnapshotReader(snapshot).Read(_state);
        Reset();
    }

    /// <summary>Reports the whole state to the observers, because it did not result from reported changes.</summary>
    public void Reset()
    {
        _state.Reset();
        _leases.Reset();
        _users?.OnChange(_state.Auth);
        Alarms?.OnChange(_state.Alarms.Active);
    }

    private ReadOnlyMemory<byte> Apply(in Command command, bool isWanted)
    {
        var kind = command.Payload.IsEmpty ? default : (EtcdCommandKind)command.Payload.Span[0];
        if (kind == EtcdCommandKind.ByCaller)
        {
            var error = Caller.TryUnwrap(command.Payload[1..], out var unwrapped)
                ? _access.Check(
                    unwrapped.Caller, (EtcdCommandKind)unwrapped.Request.Span[0], unwrapped.Request.Span[1..])
                : EtcdError.Malformed;
            return error == EtcdError.None
                ? Execute(new Command(command.Position, command.TimeTicks, unwrapped.Request), isWanted)
                : EtcdResults.Error(error);
        }

        return _state.Auth.IsEnabled && AccessChecks.NeedsCaller(kind)
            ? EtcdResults.Error(EtcdError.UserNameEmpty)
            : Execute(command, isWanted);
    }

    private ReadOnlyMemory<byte> Execute(in Command command, bool isWanted)
    {
        var message = command.Payload.IsEmpty ? default : command.Payload.Span[1..];
        var term = command.Position.Term;
        switch (command.Payload.IsEmpty ? default : (EtcdCommandKind)command.Payload.Span[0])
        {
            case EtcdCommandKind.Put when PutFields.TryRead(message, out var fields):
                return Put(fields, term, isWanted);
            case EtcdCommandKind.Put when RequestParsers.TryParse(RequestParsers.Put, message, out var put):
                return Put(PutFields.Of(put), term, isWanted);
            case EtcdCommandKind.DeleteRange
                when RequestParsers.TryParse(RequestParsers.DeleteRange, message, out var delete):
                return Delete(delete, term, isWanted);
            case EtcdCommandKind.Txn when RequestParsers.TryParse(RequestParsers.Txn, message, out var txn):
                return Txn(txn, keysMax: long.MaxValue, term, isWanted);
            case EtcdCommandKind.BoundedTxn
                when EtcdCodec.TryDecodeTxn(message, out var bounded)
                    && RequestParsers.TryParse(RequestParsers.Txn, bounded.Message, out var txn):
                return Txn(txn, bounded.KeysMax, term, isWanted);
            case EtcdCommandKind.Compaction
                when RequestParsers.TryParse(RequestParsers.Compaction, message, out var compact):
                var error = RangeRequests.ErrorOf(_store.Compact(compact.Revision));
                return Result(error, new CompactionResponse(), term);
            case EtcdCommandKind.PublishMember when RequestParsers.TryParse(Member.Parser, message, out var member):
                _state.Members[member.ID] = member;
                Records?.OnRecord();
                return Result(EtcdError.None, new MemberListResponse(), term);
            case EtcdCommandKind.AuthChange:
                return ChangeUsers(command.Payload[1..], term);
            case EtcdCommandKind.TokenKey when !message.IsEmpty:
                return ChangeUsers(EtcdError.None, _state.Auth.WithTokenKey(message.ToArray()), term);
            case EtcdCommandKind.LeaseGrant
                when RequestParsers.TryParse(RequestParsers.LeaseGrant, message, out var grant):
                return _leases.Grant(grant, command);
            case EtcdCommandKind.LeaseRevoke
                when RequestParsers.TryParse(RequestParsers.LeaseRevoke, message, out var revocation):
                return _leases.Revoke(revocation, term);
            case EtcdCommandKind.LeaseRenewal when LeaseCodec.IsRenewal(message):
                return _leases.Renew(message, command, isWanted);
            case EtcdCommandKind.LeaseExpiry when LeaseCodec.IsExpiry(message):
                return _leases.Deletion.Expire(message);
            case EtcdCommandKind.HashReport when HashReport.TryDecode(message, out var report):
                Hashes?.OnReport(report);
                return Result(EtcdError.None, new HashKVResponse(), term);
            case EtcdCommandKind.Alarm when RequestParsers.TryParse(AlarmRequest.Parser, message, out var alarm):
                var changed = _state.Alarms.Execute(alarm);
                Alarms?.OnChange(_state.Alarms.Active);
                return Result(EtcdError.None, changed, term);
            default:
                return EtcdResults.Error(EtcdError.Malformed);
        }
    }

    private ReadOnlyMemory<byte> ChangeUsers(ReadOnlyMemory<byte> change, ulong term)
    {
        var state = _state.Auth;
        var error = AuthCommands.Execute(change, ref state);
        return ChangeUsers(error, state, term);
    }

    private ReadOnlyMemory<byte> ChangeUsers(EtcdError error, AuthState state, ulong term)
    {
        if (state != _state.Auth)
        {
            _state.Auth = state;
            _users?.OnChange(state);
        }

        // The responses of all these methods contain only a header, in the same field.
        return Result(error, new AuthEnableResponse(), term);
    }

    private ReadOnlyMemory<byte> Put(PutFields put, ulong term, bool isWanted)
    {
        var error = RequestChecks.Check(put);
        error = error == EtcdError.None ? StoreChecks.Check(put, _store, _state.Leases) : error;
        if (error != EtcdError.None)
        {
            return EtcdResults.Error(error);
        }

        var transaction = _state.Begin();
        var previous = KvCommands.Put(put, transaction);
        var header = new HeaderValues(_state.Commit(transaction), term);
        if (!isWanted)
        {
            return default;
        }

        return put.PrevKv && previous is { Value.Length: > SizedAnswer.EncodedBytesMax } large
            ? _results.SizedPut(put.Key, large, header)
            : _results.Put(put.Key, put.PrevKv ? previous : null, header);
    }

    private ReadOnlyMemory<byte> Delete(DeleteRangeRequest delete, ulong term, bool isWanted)
    {
        var error = RequestChecks.Check(delete);
        if (error != EtcdError.None)
        {
            return EtcdResults.Error(error);
        }

        var transaction = _state.Begin();
        var response = KvCommands.Delete(delete, transaction);
        _state.Commit(transaction);
        return isWanted ? Result(EtcdError.None, response, term) : default;
    }

    private ReadOnlyMemory<byte> Txn(TxnRequest txn, long keysMax, ulong term, bool isWanted)
    {
        // The service checks the number of operations. The state machine must not, because members can have different
        // limits.
        var error = RequestChecks.Check(txn);
        error = error == EtcdError.None && TxnReach.Now(txn, _store) > keysMax ? EtcdError.TooManyKeys : error;
        var run = new TxnRun(txn, _state.Leases);
        error = error == EtcdError.None ? run.Prepare(_store) : error;
        if (error != EtcdError.None)
        {
            return EtcdResults.Error(error);
        }

        var transaction = _state.Begin();
        if (!isWanted)
        {
            run.Change(transaction);
            _state.Commit(transaction);
            return default;
        }

        var response = run.Execute(transaction, transaction);
        _state.Commit(transaction);
        return Result(EtcdError.None, response, term);
    }

    private ReadOnlyMemory<byte> Result(EtcdError error, IMessage response, ulong term) => error == EtcdError.None
        ? _results.SizedResponse(response, new HeaderValues(_store.Revision, term))
        : EtcdResults.Error(error);

    // Answers the most frequent query without parsing it into an object. Returns null for all others.
    private byte[]? ReadSmallKey(ReadOnlySpan<byte> message, HeaderValues header)
    {
        if (!RangeFields.TryRead(message, out var fields) || fields.Key.IsEmpty)
        {
            return null;
        }

        _store.TryGet(fields.Key, out var found);
        return found?.Value.Length > SizedAnswer.EncodedBytesMax ? null : _results.Range(found, fields, header);
    }

    private void ReadRange(ReadContext context, RangeRequest range, HeaderValues header)
    {
        var error = RequestChecks.Check(range);
        if (error != EtcdError.None)
        {
            context.Return(EtcdResults.Error(error));
        }
        else if (RangeRequests.Reach(range, _store, isPastEndless: true) > _options.PageKeysMax)
        {
            context.Return(new DeferredAnswer(_store.Freeze(), view => RangeOf(range, view, header)));
        }
        else
        {
            context.Return(RangeOf(range, _store, header));
        }
    }

    private void ReadTxn(ReadContext context, TxnRequest txn, HeaderValues header)
    {
        var error = RequestChecks.IsReadOnly(txn) ? RequestChecks.Check(txn) : EtcdError.Malformed;
        error = error == EtcdError.None && TxnReach.Now(txn, _store) > _options.TxnKeysMax
            ? EtcdError.TooManyKeys
            : error;
        if (error != EtcdError.None)
        {
            context.Return(EtcdResults.Error(error));
        }
        else if (TxnReach.Of(txn, _store) > _options.PageKeysMax)
        {
            context.Return(new DeferredAnswer(_store.Freeze(), view => TxnOf(txn, view, header)));
        }
        else
        {
            context.Return(TxnOf(txn, _store, header));
        }
    }

    // These are separate methods, because C# allocates the captured variables of a lambda where they are declared, even
    // if the lambda is not created.
    private void ReadHash(ReadContext context, long revision, HeaderValues header) =>
        context.Return(new DeferredAnswer(_store.Freeze(), view => HashOf(view, revision, header)));

    private ReadOnlyMemory<byte> RangeOf(RangeRequest range, IMvccReader reader, HeaderValues header)
    {
        var error = RangeRequests.Execute(range, reader, out var answer);
        return error == EtcdError.None
            ? _results.Range(answer, header)
            : EtcdResults.Error(error);
    }

    private ReadOnlyMemory<byte> TxnOf(TxnRequest txn, IMvccReader reader, HeaderValues header)
    {
        var run = new TxnRun(txn, _state.Leases);
        var error = run.Prepare(reader);
        return error == EtcdError.None
            ? _results.SizedResponse(run.Execute(reader, transaction: null), header)
            : EtcdResults.Error(error);
    }

    private ReadOnlyMemory<byte> HashOf(MvccView view, long revision, HeaderValues header)
    {
        var status = view.HashKv(revision, out var hash);
        var response = new HashKVResponse
        {
            Hash = hash,
            // etcd uses -1 if there was no compaction.
            CompactRevision = view.CompactRevision > 0 ? view.CompactRevision : -1,
            HashRevision = revision > 0 ? revision : view.Revision,
        };
        return status == MvccStatus.Ok
            ? _results.SizedResponse(response, header)
            : EtcdResults.Error(RangeRequests.ErrorOf(status));
    }

    private StatusResponse StatusOf(LogId applied) => new()
    {
        DbSize = _state.SizeBytes,
        DbSizeInUse = _state.SizeBytes,
        RaftAppliedIndex = applied.Index,
        RaftTerm = applied.Term,
    };
}
