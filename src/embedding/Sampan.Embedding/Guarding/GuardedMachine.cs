using Sampan.GroupAccess;
using Sampan.Json;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Guarding;

/// <summary>
/// The state machine of an application's state, in memory or on disk. It applies commands as
/// <see cref="CommandStateMachine{TState}"/> does, and makes sure that neither a restart nor new code changes what they
/// have done.
/// </summary>
internal class GuardedMachine<TState>(GuardedParts<TState> parts, IStateStorage storage)
    : IGuardedStateMachine, ITypedMachine<TState>
    where TState : class, new()
{
    private readonly CommandStateMachine<TState> _inner = parts.Inner;
    private readonly ReplicaTrust _trust = parts.Trust;
    private readonly ReplayCheck _replay = parts.Replay;
    private readonly UnreadCheck _unread = new(parts.Rules, parts.Trust, parts.Host, parts.Replay);
    private (TrustStatus? Now, ReplicaFacts? Facts) _saved;

    // The end of the current call of Apply, and those of its commands that wait for the end of a pause.
    private (ulong Index, long TimeTicks) _end;
    private Command[]? _waiting;

    /// <inheritdoc/>
    public CommandStateMachine<TState> Inner
    {
        get
        {
            storage.EnsureOpen();
            return _trust.Pause is { } pause ? throw new InvalidOperationException(pause.Reason) : _inner;
        }
    }

    /// <inheritdoc/>
    public ulong AppliedIndex { get; } = parts.Replay.Last.Index;

    /// <inheritdoc/>
    public StateRefusal? Refusal => _trust.Refusal;

    /// <inheritdoc/>
    public bool IsPaused => _trust.Pause is not null;

    /// <inheritdoc/>
    public bool IsClosing => _trust.Facts.IsClosing;

    /// <inheritdoc/>
    public LogId Recorded => _replay.Recorded;

    /// <inheritdoc/>
    public bool IsLarge => storage.IsLarge;

    /// <inheritdoc/>
    public string? SnapshotObjection => Refusal?.Reason
        ?? (_replay.IsPending ? "The store is applying its log again." : storage.Objection);

    private bool IsWrong => _trust.Now.Trust.IsWrong;

    /// <summary>Ends the start. A pending replay compares the initial values with the record instead.</summary>
    public void Open()
    {
        if (_trust.Facts.HasInitialValues && _replay is { IsNewBuild: true, IsPending: false })
        {
            _trust.Raise(TrustEvent.Found, Doubts.InitialValues);
        }
    }

    /// <inheritdoc/>
    public bool Inspects(ulong index, ReadOnlySpan<byte> command) => index == _replay.StateIndex
        || RequestFormat.ReadCheck(command) is not null || RequestFormat.ReadReload(command) != ReloadNeed.None;

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        storage.EnsureOpen();
        _end = (context.LastIndex, context.TimeTicks);
        ApplyAll(commands, context);
        return commands.Length;
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query) => Inner.Read(context, query);

    /// <summary>Freezes the state for a backup. Throws if it could not be restored exactly.</summary>
    public ISnapshotWriter BeginSnapshot() => storage.BeginBackup();

    /// <inheritdoc/>
    public ISnapshotWriter? TryBeginSnapshot() => storage.TryBeginSnapshot();

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        storage.Install(snapshot);
        Publish();
    }

    /// <inheritdoc/>
    public void RunAside(Action step) => parts.Host.RunAside(step);

    /// <inheritdoc/>
    public bool EndStep()
    {
        storage.MaybeResume();
        if (!IsPaused && _waiting is { } waiting)
        {
            _waiting = null;
            ApplyAll(waiting, context: null);
        }

        storage.EndStep();
        var (now, facts) = (_trust.Now, _trust.Facts);
        if (ReferenceEquals(now, _saved.Now) && ReferenceEquals(facts, _saved.Facts))
        {
            return false;
        }

        // The watches learn whether the replica serves.
        _saved = (now, facts);
        _replay.Save();
        _inner.Notify();
        return facts.WantsCopy && _trust.Change(one => one with { WantsCopy = false }).WantsCopy;
    }

    // The callers of commands that wait get their results from the sessions, when they retry.
    private void ApplyAll(ReadOnlySpan<Command> commands, ApplyContext? context)
    {
        var before = _replay.Last;
        var done = 0;
        while (done < commands.Length && !IsWrong && !IsPaused && TryApply(commands[done]) is { } result)
        {
            context?.SetResult(done, result);
            done++;
        }

        if (IsPaused && !IsWrong)
        {
            _waiting = [.. commands[done..].ToArray().Select(one => one with { Payload = one.Payload.ToArray() })];
        }
        else if (!IsWrong)
        {
            storage.EndBatch(_end.Index, _end.TimeTicks);
        }

        if (_replay.Last != before && !IsWrong)
        {
            _replay.Save();
        }

        Publish();
    }

    private byte[]? TryApply(in Command entry)
    {
        try
        {
            return Apply(entry);
        }
        catch (Exception failure) when (UserCode.MayThrow(failure))
        {
            if (storage.TryPause(failure) || Survives(entry, failure))
            {
                return null;
            }

            throw;
        }
    }

    // Another version may have applied a command from before the start, so a serving replica can help. The failure of
    // a new command on a trusted state stops every replica.
    private bool Survives(in Command entry, Exception failure)
    {
        _replay.Save(hasFailed: true);
        if (!_replay.IsEarlier(entry) && _trust.Now.Trust.Serves)
        {
            return false;
        }

        parts.Host.Report($"The store cannot apply entry {entry.Position.Index}.", failure);
        _trust.Raise(TrustEvent.Found, Doubts.Failed, failure.Message);
        return true;
    }

    private byte[] Apply(in Command entry)
    {
        // The state had this entry before a start with a pause, so no caller waits for the result.
        if (entry.Position.Index <= _replay.LoadedIndex)
        {
            return [];
        }

        var result = _inner.Apply(entry, out var type);
        if (type is not null)
        {
            _unread.Inspect(type, entry);
            _replay.Results.Add(type, entry.Position.Index, result, _inner.ResultType);
            _replay.Ran(entry, storage);
        }

        storage.Applied(entry, type, result);
        if (type is null && RequestFormat.ReadCheck(entry.Payload.Span) is { } proposer)
        {
            Check(entry.Position.Index, proposer);
        }
        else if (type is null && RequestFormat.ReadChoice(entry.Payload.Span) is { } store)
        {
            Choose(store);
        }

        return result;
    }

    private void Check(ulong index, ulong proposer)
    {
        var isOwn = proposer == parts.Rules.Proposer;
        if (isOwn)
        {
            _replay.GiveUp();
        }

        var check = new StateCheck(index, _replay.Last.Index, _trust.CommandBytes, isOwn, Digest: null);
        storage.Check(check, isAwaited: proposer != 0);
    }

    // A choice that a replay meets again has ended an earlier dispute.
    private void Choose(ulong store)
    {
        if (_replay.IsPending || !_trust.Now.Trust.Has(Doubts.Disputed))
        {
            return;
        }

        _trust.Change(facts => facts with { Checks = [] });
        if (store == parts.Rules.Store)
        {
            _trust.Raise(TrustEvent.Settled);
        }
        else
        {
            _trust.Raise(TrustEvent.Found, Doubts.Outvoted, $"An operator has chosen the state of store {store}.");
        }
    }

    private void Publish()
    {
        parts.Host.OnChanged();
        _inner.Notify();
    }
}
