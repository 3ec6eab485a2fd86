using System.Collections;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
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
    private const string StateFile = "state.json";
    private const string SessionFile = "sessions";

    private readonly CommandSet<TState> _commands;
    private readonly JsonTypeInfo<TState> _json;
    private readonly ResultWriter _result;
    private readonly SessionTable _sessions;

    /// <summary>An empty state.</summary>
    public CommandStateMachine(CommandSet<TState> commands)
        : this(commands, new SessionTable())
    {
    }

    /// <summary>An empty state with an empty table of sessions.</summary>
    public CommandStateMachine(CommandSet<TState> commands, SessionTable sessions)
    {
        _sessions = sessions;
        _commands = commands;
        _json = (JsonTypeInfo<TState>)commands.Json.GetTypeInfo(typeof(TState));
        _result = new ResultWriter(commands.Json);
    }

    /// <summary>The state, for reads on the thread that applies commands.</summary>
    public TState State { get; private set; } = new();

    /// <summary>Gets the state after commands or a snapshot, on the thread that applies them and sets this.</summary>
    public Action<TState>? Observer { get; set; }

    /// <summary>Whether a member of the state is this collection, which commands can change.</summary>
    public bool HasMember(IEnumerable collection)
    {
        foreach (var property in _json.Properties)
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
            context.SetResult(i, Apply(commands[i]));
        }

        Observer?.Invoke(State);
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
        (StateFile, JsonSerializer.SerializeToUtf8Bytes(State, _json)), (SessionFile, _sessions.Encode()));

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        State = ReadState(ReadFile(snapshot, StateFile))
            ?? throw new InvalidDataException("The state in the snapshot is null.");
        _sessions.Decode(ReadFile(snapshot, SessionFile));
        Observer?.Invoke(State);
    }

    private TState? ReadState(byte[] json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, _json);
        }
        catch (JsonException exception)
        {
            throw new InvalidDataException(
                $"The class {TypeRules.NameOf(typeof(TState))} cannot read the stored state: "
                + $"{exception.Message.TrimEnd('.')}. Nothing is lost: start the store with a class that can read it.",
                exception);
        }
    }

    private static byte[] ReadFile(ISnapshotSource snapshot, string name)
    {
        var bytes = new byte[snapshot.Files.First(
            file => string.Equals(file.Name, name, StringComparison.Ordinal)).LengthBytes];
        var read = 0;
        while (read < bytes.Length)
        {
            var part = snapshot.Read(name, read, bytes.AsSpan(read));
            read += part > 0 ? part : throw new InvalidDataException($"The snapshot's file {name} is truncated.");
        }

        return bytes;
    }

    private byte[] Apply(in Command command)
    {
        var bytes = command.Payload.Span;
        if (RequestFormat.IsOpen(bytes))
        {
            _sessions.Open(command.Position.Index, command.TimeTicks);
            return RequestFormat.EncodeOpened(command.Position.Index);
        }

        if (!RequestFormat.TryReadCommand(bytes, out var position))
        {
            throw new InvalidDataException(
                $"The entry at {command.Position} is not a typed command, so this version of the application cannot "
                + "apply it.");
        }

        if (_sessions.Use(position.Session, command.TimeTicks) is not { } session)
        {
            return [(byte)ResultKind.UnknownSession];
        }

        session.Confirm(position.Unanswered);
        if (session.WasApplied(position.Sequence, out var known))
        {
            return known ?? [(byte)ResultKind.Forgotten];
        }

        Run(RequestFormat.NamedPartOf(bytes), command);
        session.Add(position.Sequence, _result.Written);
        return _result.Written;
    }

    private void Run(ReadOnlySpan<byte> part, in Command entry)
    {
        var (type, value) = Decode(part, isCommand: true);
        if (value is not IStateCommand<TState> command)
        {
            throw new InvalidDataException(
                $"The JSON of the command \"{Encoding.UTF8.GetString(type.Name)}\" at {entry.Position} is null.");
        }

        var time = new DateTimeOffset(entry.TimeTicks, TimeSpan.Zero);
        try
        {
            command.Run(State, new CommandContext(entry.Position, time), _result);
        }
        catch (CommandException refusal)
        {
            _result.Refuse(ResultKind.Refused, refusal.Message);
        }
        catch (Exception exception) when (Describe(type, entry.Position, exception) is { } description)
        {
            throw new InvalidOperationException(description, exception);
        }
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
        return (type, JsonSerializer.Deserialize(part, type.Json));
    }

    private byte[] ResultOf(SessionPosition position)
    {
        var session = _sessions.Find(position.Session);
        return session is null ? [(byte)ResultKind.UnknownSession]
            : !session.WasApplied(position.Sequence, out var result) ? [(byte)ResultKind.NotApplied]
            : result ?? [(byte)ResultKind.Forgotten];
    }
}
