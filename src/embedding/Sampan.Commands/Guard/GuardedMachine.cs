using System.Buffers;
using Sampan.Base;
using Sampan.Json;
using Sampan.Machine;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Guard;

/// <summary>
/// The state machine of an application's state. It applies commands as <see cref="CommandStateMachine{TState}"/> does,
/// and makes sure that neither a restart nor new code changes what they have done.
/// </summary>
internal sealed class GuardedMachine<TState> : IGuardedStateMachine
    where TState : class, new()
{
    private const int ChecksMax = 4;
    private const int InspectedMax = 4096;

    private readonly CommandSet<TState> _commands;
    private readonly GuardRules _rules;
    private readonly ReplicaTrust _trust;
    private readonly IGuardHost _host;
    private readonly StateKeeper<TState> _keeper;
    private readonly ReplayCheck _replay;

    // Each session belongs to one process, and so to one version of the commands.
    private readonly HashSet<(StoredType Type, ulong Session)> _inspected = [];
    private readonly HashSet<StoredType> _reported = [];
    private TrustState? _saved;
    private long _commandBytes;

    /// <summary>An empty state, whose replica has this stored <see cref="AppliedRecord"/>, if any.</summary>
    public GuardedMachine(
        CommandSet<TState> commands, GuardRules rules, ReplicaTrust trust, IGuardHost host, byte[]? record)
    {
        (_commands, _rules, _trust, _host) = (commands, rules, trust, host);
        Inner = new CommandStateMachine<TState>(commands) { Losses = rules.Losses };
        _replay = new ReplayCheck(rules, trust, host, new ResultTotals(commands.Json), record);
        _keeper = new StateKeeper<TState>(Inner, commands, rules, trust, host) { KeepsHistory = _replay.IsPending };
    }

    /// <summary>The state and its sessions.</summary>
    public CommandStateMachine<TState> Inner { get; }

    /// <inheritdoc/>
    public ulong AppliedIndex => 0;

    /// <inheritdoc/>
    public StateRefusal? Refusal => _trust.Refusal;

    /// <inheritdoc/>
    public bool IsClosing => _trust.State.IsClosing;

    /// <inheritdoc/>
    public bool IsLarge => _keeper.IsLarge;

    /// <inheritdoc/>
    public string? SnapshotObjection => Refusal?.Reason
        ?? (_replay.IsPending ? "The store is applying its log again." : _keeper.Objection);

    private bool IsWrong => Refusal?.IsWrong == true;

    /// <inheritdoc/>
    public bool Inspects(ulong index, ReadOnlySpan<byte> command) => index == _replay.StateIndex
        || RequestFormat.ReadCheck(command) is not null || RequestFormat.ReadReload(command) != ReloadNeed.None;

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        var before = _replay.Last;
        for (var i = 0; i < commands.Length && !IsWrong; i++)
        {
            context.SetResult(i, Apply(commands[i]));
        }

        if (_replay.Last != before && !IsWrong)
        {
            _keeper.KeepsHistory = _replay.IsPending;
            _keeper.EndBatch();
            if (!_replay.IsPending && _replay.Latest.Index != _replay.Last.Index)
            {
                MaybeDigest();
            }

            _replay.Save();
        }

        _trust.Progress = (_commandBytes, _keeper.SizeBytes, _keeper.Need);
        Inner.Notify();
        return commands.Length;
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query) => Inner.Read(context, query);

    /// <summary>Freezes the state for a backup. Throws if a strict store could not restore it exactly.</summary>
    public ISnapshotWriter BeginSnapshot() => Freeze(isBackup: true)
        ?? throw new InvalidOperationException(_keeper.Loss);

    /// <inheritdoc/>
    public ISnapshotWriter? TryBeginSnapshot() => Freeze(isBackup: false);

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        // The old state must not use memory beside the new one.
        Inner.State = new TState();
        var notes = SnapshotNotes.Decode(SnapshotFiles.Read(snapshot, SnapshotFiles.Notes));
        var loader = new SnapshotLoader<TState>(_keeper, _commands, _rules, _trust);
        (Inner.State, var isReplayed) = loader.Load(snapshot, notes);
        Inner.Sessions.Decode(SnapshotFiles.Read(snapshot, SnapshotFiles.Sessions));
        _replay.Installed(snapshot.Meta.Last, notes, loader.IsOutdated);
        _keeper.KeepsHistory = _replay.IsPending;
        if (isReplayed)
        {
            _keeper.Inspect();
        }

        _trust.Progress = (_commandBytes, _keeper.SizeBytes, _keeper.Need);
        Inner.Notify();
    }

    /// <inheritdoc/>
    public void RunAside(Action step) => _host.RunAside(step);

    /// <inheritdoc/>
    public bool EndStep()
    {
        if (_trust.State is var state && ReferenceEquals(state, _saved))
        {
            return false;
        }

        if (state.Checks.LastOrDefault(check => check.Digest is not null) is { } check
            && check.LastIndex > _replay.Latest.Index)
        {
            _replay.Latest = (check.LastIndex, check.Digest);
        }

        _saved = state;
        _replay.Save();
        Inner.Notify();
        return state.WantsSnapshot && _trust.Change(one => one with { WantsSnapshot = false }).WantsSnapshot;
    }

    private byte[] Apply(in Command entry)
    {
        var bytes = entry.Payload.Span;
        var result = Inner.Apply(entry, out var type);
        if (type is not null)
        {
            var isKnown = _replay.Latest.Index == _replay.Last.Index;
            Inspect(type, entry.Payload);
            _commandBytes += bytes.Length;
            _keeper.Record(entry, RequestFormat.NamedPartOf(bytes));
            _replay.Results.Add(type, entry.Position.Index, result, Inner.ResultType);
            _replay.Ran(entry, _keeper);
            if (result[0] == (byte)ResultKind.Refused && isKnown)
            {
                CheckRefusal(type);
            }
        }
        else if (RequestFormat.ReadCheck(bytes) is { } proposer)
        {
            Check(entry.Position.Index, isOwn: proposer == _rules.Proposer);
        }
        else if (RequestFormat.ReadReload(bytes) is not ReloadNeed.None and var need)
        {
            _keeper.Reload(need);
        }

        return result;
    }

    private StateDigest? MaybeDigest()
    {
        var digest = !IsLarge && _host.MaySpend(_keeper.SizeBytes)
            ? _keeper.TryDigest(Inner.State, StateKeeper<TState>.SmallBytes)
            : null;
        _replay.Latest = digest is null ? _replay.Latest : (_replay.Last.Index, digest);
        return digest;
    }

    private void CheckRefusal(StoredType type)
    {
        if (_replay.Latest.Digest is { } before && MaybeDigest()?.FindDifference(before.Bytes.Span) is { } path
            && _reported.Add(type))
        {
            _trust.Note($"The command \"{type.Text}\" at {_replay.Last} has changed {path}, and then thrown a "
                + "CommandException. The change stays, although the caller got a refusal. Check all conditions before "
                + "the first change.");
        }
    }

    private void Inspect(StoredType type, ReadOnlyMemory<byte> command)
    {
        if (_inspected.Count >= InspectedMax)
        {
            _inspected.Clear();
        }

        if (!RequestFormat.TryReadCommand(command.Span, out var position) || !_inspected.Add((type, position.Session)))
        {
            return;
        }

        var scan = new JsonScan(type.Json);
        scan.Run(new(command[^(RequestFormat.NamedPartOf(command.Span).Length - 1 - type.Name.Length)..]));
        if (scan.Unknown is not (var name, { } added) || !_reported.Add(type))
        {
            return;
        }

        const string Remedy = "If you renamed the property, keep its stored name with [JsonPropertyName], and restart "
            + "the store.";
        var found = $"The log has a command \"{type.Text}\" with {name} instead of {added}";
        if (_rules.IsStrictAbout(DefaultCase.RenamedCommandProperty) && !_rules.AcceptsChanges)
        {
            throw new InvalidDataException(
                $"{found}. Nothing is lost. {Remedy} To apply it without that value, {_rules.HowToAccept}.");
        }

        _trust.Note($"{found}, so the command runs without that value. {Remedy}");
    }

    // The digest of a large state is computed while the group continues.
    private void Check(ulong index, bool isOwn)
    {
        if (isOwn)
        {
            _replay.GiveUp();
        }

        var last = _replay.Last.Index;
        var isRepeated = _trust.State.Checks is [.., var before] && before.LastIndex == last;
        var json = isRepeated ? null : _keeper.Inspect().Json;
        var digest = json is null ? new([]) : IsLarge ? null : _keeper.DigestOf(json.Bytes);
        _trust.Change(state => state with
        {
            Checks =
            [
                .. state.Checks.Where((one, i) => i > state.Checks.Count - ChecksMax || (one.IsOwn && !isOwn)),
                new StateCheck(index, last, _commandBytes, isOwn, isRepeated ? state.Checks[^1].Digest : digest),
            ],
        });
        if (json is not null && digest is null)
        {
            _host.RunAside(() => Complete(last, new JsonScan(_commands.StateJson).Run(json.Bytes)));
        }
    }

    private void Complete(ulong last, StateDigest digest) => _trust.Change(state => state with
    {
        Checks = [.. state.Checks.Select(check => check.LastIndex == last ? check with { Digest = digest } : check)],
    });

    private FrozenFiles? Freeze(bool isBackup)
    {
        var (json, layout, _) = _keeper.Inspect();
        if (_keeper.Objection is { } loss)
        {
            if (!isBackup || _rules.IsStrictAbout(DefaultCase.InexactBackup) || json is null)
            {
                return null;
            }

            _host.Report($"A backup differs from the state. {loss}");
        }

        // New code applies no command of an exact snapshot, and a backup should not contain deleted data.
        var isExact = _keeper.Loss is null;
        var history = (!isExact ? _keeper.History : layout.Length > 0 && !isBackup ? _keeper.Earlier.Commands : null)
            ?? new([]);
        var notes = new SnapshotNotes(
            isBackup ? 0 : _rules.Store,
            layout,
            history.Layout,
            EnumTable.Encode(_commands.StateJson),
            _replay.Results.Encode())
        {
            HasReloadHistory = isExact && history.CommandBytes > 0,
        };
        (string, ReadOnlySequence<byte>)[] others =
        [
            (SnapshotFiles.Sessions, new(Inner.Sessions.Encode())), (SnapshotFiles.History, new(history.Encode())),
            (SnapshotFiles.Notes, new(notes.Encode())),
        ];
        return json is null ? new(others) : new([(SnapshotFiles.State, json.Bytes), .. others]);
    }
}
