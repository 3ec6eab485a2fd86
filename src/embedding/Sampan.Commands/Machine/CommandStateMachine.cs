using System.Collections;
using System.Text;
using System.Text.Json;
using Sampan.Json;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Machine;

/// <summary>
/// Keeps a state of the user in memory and applies typed commands to it, each once. A snapshot contains the state as
/// JSON, and the sessions.
/// </summary>
internal sealed class CommandStateMachine<TState> : IStateMachine
    where TState : class, new()
{
    private readonly CommandSet<TState> _commands;
    private readonly ResultWriter _result;
    private TaskCompletionSource? _nextChange;

    /// <summary>An empty state.</summary>
    public CommandStateMachine(CommandSet<TState> commands)
        : this(commands, new SessionTable())
    {
    }

    /// <summary>An empty state with an empty table of sessions.</summary>
    public CommandStateMachine(CommandSet<TState> commands, SessionTable sessions)
    {
        Sessions = sessions;
        _commands = commands;
        _result = new ResultWriter(commands.Results);
    }

    /// <summary>The state, for reads on the thread that applies commands.</summary>
    public TState State { get; set; } = new();

    /// <summary>The sessions of the callers.</summary>
    public SessionTable Sessions { get; }

    /// <summary>The type of the last result that was a value.</summary>
    public Type? ResultType => _result.LastType;

    /// <summary>Gets the state after commands or a snapshot, on the thread that applies them and sets this.</summary>
    public Action<TState>? Observer { get; set; }

    /// <inheritdoc cref="ResultWriter.RefusesLoss"/>
    public bool RefusesLoss
    {
        get => _result.RefusesLoss;
        init => _result.RefusesLoss = value;
    }

    /// <summary>Completes when the state may have changed. Only the thread that applies commands can get it.</summary>
    public Task NextChange => (_nextChange ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>Whether a member of the state is this collection, which commands can change.</summary>
    public bool HasMember(IEnumerable collection)
    {
        foreach (var property in CommandSet<TState>.IsDurable ? [] : _commands.StateJson.Properties)
        {
            if (TypeRules.IsRead(property) && property.Get is { } get && !property.PropertyType.IsValueType
                && ReferenceEquals(get(State), collection))
            {
                return MemberFilling.IsFillable(collection.GetType()) || collection is Array { Length: > 0 };
            }
        }

        return false;
    }

    /// <inheritdoc/>
    public ulong AppliedIndex => 0;

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        for (var i = 0; i < commands.Length; i++)
        {
            context.SetResult(i, Apply(commands[i], out _));
        }

        Notify();
        return commands.Length;
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query)
    {
        var bytes = query.Span;
        if (RequestFormat.TryReadResultQuery(bytes, out var position))
        {
            context.Return(ResultOf(position));
            return;
        }

        if (bytes.Length == 0 || bytes[0] != RequestFormat.Query)
        {
            throw new InvalidDataException("The query has an unknown format. Update this store.");
        }

        var (type, value) = Decode(bytes[1..], isCommand: false);
        if (value is not IStateQuery<TState> wanted)
        {
            throw new InvalidDataException($"The JSON of the query \"{Encoding.UTF8.GetString(type.Name)}\" is null.");
        }

        wanted.Run(State, _result);
        context.Return(_result.Written);
    }

    /// <inheritdoc/>
    public ISnapshotWriter BeginSnapshot() => new FrozenFiles(
        (TypedSnapshotFiles.State, new(JsonSerializer.SerializeToUtf8Bytes(State, _commands.StateJson))),
        (TypedSnapshotFiles.Sessions, new(Sessions.Encode())));

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        State = _commands.ReadState(TypedSnapshotFiles.ReadState(snapshot) ?? throw TypedSnapshotFiles.Missing);
        Sessions.Decode(TypedSnapshotFiles.Read(snapshot, TypedSnapshotFiles.Sessions));
        Notify();
    }

    /// <summary>Tells the observer and the watches that the state may have changed.</summary>
    public void Notify()
    {
        Observer?.Invoke(State);
        _nextChange?.SetResult();
        _nextChange = null;
    }

    /// <summary>Applies one entry, and returns its result. The type is null unless a command has run.</summary>
    public byte[] Apply(in Command command, out StoredType? type)
    {
        type = null;
        var bytes = command.Payload.Span;
        if (RequestFormat.IsOpen(bytes))
        {
            Sessions.Open(command.Position.Index, command.TimeTicks);
            return RequestFormat.EncodeOpened(command.Position.Index);
        }

        if (RequestFormat.IsExpansion(bytes) && Sessions.Storage is { } storage)
        {
            storage.Expand();
            return [];
        }

        if (!RequestFormat.TryReadCommand(RequestFormat.WithoutId(bytes), out var position))
        {
            throw new InvalidDataException(
                $"The entry at {command.Position} is not a typed command, so this version of the application cannot "
                + "apply it.");
        }

        if (Sessions.Use(position.Session, command.TimeTicks) is not { } session)
        {
            return [(byte)ResultKind.UnknownSession];
        }

        session.Confirm(position.Unanswered);
        if (session.WasApplied(position.Sequence, out var known))
        {
            return known ?? [(byte)ResultKind.Forgotten];
        }

        var claim = RequestFormat.ReadId(bytes);
        var result = claim is null ? null : Sessions.EnsureIds().FindResult(claim.Value);
        if (result is null)
        {
            (type, result) = Run(State, RequestFormat.NamedPartOf(bytes), command);
            if (claim is not null)
            {
                Sessions.EnsureIds().Add(KeptId.Of(claim.Value, result, command.TimeTicks));
            }
        }

        session.Add(position.Sequence, result);
        return result;
    }

    /// <summary>Runs the name and the JSON of a command on a state.</summary>
    public (StoredType Type, byte[] Result) Run(TState state, ReadOnlySpan<byte> part, in Command entry)
    {
        var (type, value) = Decode(part, isCommand: true);
        if (value is not IStateCommand<TState> command)
        {
            throw new InvalidDataException(
                $"The JSON of the command \"{Encoding.UTF8.GetString(type.Name)}\" at {entry.Position} is null.");
        }

        var time = new DateTimeOffset(entry.TimeTicks, TimeSpan.Zero);
        var atomic = state as IAtomicState;
        atomic?.BeginCommand();
        try
        {
            command.Run(state, new CommandContext(entry.Position, time), _result);
            atomic?.KeepCommand();
        }
        catch (CommandException refusal)
        {
            atomic?.UndoCommand();
            _result.Refuse(ResultKind.Refused, refusal.Message);
        }
        catch (Exception exception) when (Describe(type, entry.Position, exception) is { } description)
        {
            throw new InvalidOperationException(description, exception);
        }

        return (type, _result.Written);
    }

    private static string Describe(StoredType type, LogId position, Exception exception) =>
        $"The command \"{Encoding.UTF8.GetString(type.Name)}\" at {position} failed with {exception.GetType().Name}: "
        + $"{exception.Message.TrimEnd('.')}. Nothing is lost: start the store with corrected code, which applies it "
        + "again.";

    private (StoredType Type, object? Value) Decode(ReadOnlySpan<byte> part, bool isCommand)
    {
        if (!RequestFormat.TryReadName(ref part, out var name))
        {
            throw new InvalidDataException("The request has no name.");
        }

        var role = isCommand ? "command" : "query";
        var type = _commands.Find(name, isCommand) ?? throw new InvalidDataException(
            $"This application has no {role} \"{Encoding.UTF8.GetString(name)}\" for {typeof(TState).Name}. Start the "
            + "store with the version that has it.");
        return (type, type.Read(part));
    }

    private byte[] ResultOf(SessionPosition position)
    {
        var session = Sessions.Find(position.Session);
        return session is null ? [(byte)ResultKind.UnknownSession]
            : !session.WasApplied(position.Sequence, out var result) ? [(byte)ResultKind.NotApplied]
            : result ?? [(byte)ResultKind.Forgotten];
    }
}
