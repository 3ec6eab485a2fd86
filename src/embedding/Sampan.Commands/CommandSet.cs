using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Sampan.Json;
using Sampan.Sessions;

namespace Sampan;

/// <summary>
/// The commands and queries of a state, with the names under which they are stored and sent. All stores and clients of
/// a group use the same set. Fill it before its first use.
/// </summary>
/// <remarks>
/// A name never changes its meaning: two versions apply the same entries during an upgrade. A command with
/// another effect gets a new name, and is refused until all members of the group have its code.
/// <para>
/// A request fails if JSON would lose a part of it or of its result, such as the properties of a derived class. Such a
/// command or query throws a <see cref="CommandException"/> and is not sent. Such a result throws an
/// <see cref="InvalidOperationException"/>, although its command is applied.
/// </para>
/// </remarks>
/// <typeparam name="TState">
/// The replicated state. Its JSON is the content of snapshots, unless it is an <see cref="IDurableState"/>.
/// </typeparam>
public sealed class CommandSet<TState>
    where TState : class, new()
{
    /// <summary>The longest name of a command or query, in bytes of UTF-8.</summary>
    public const int NameBytesMax = 255;

    private readonly List<StoredType> _all = [];
    private readonly Dictionary<Type, StoredType> _byType = [];
    private readonly JsonSerializerOptions _contract;
    private readonly ValueWriter _requests;
    private readonly Lazy<ValueWriter> _results;
    private readonly Lazy<JsonTypeInfo<TState>> _state;
    private readonly NullCheck _nulls;

    /// <summary>
    /// An empty set, whose types are inspected at run time. Throws an <see cref="InvalidOperationException"/> if the
    /// JSON of the state would not contain all of it.
    /// </summary>
    [RequiresUnreferencedCode("Trimmed programs pass a source-generated JsonSerializerContext.")]
    [RequiresDynamicCode("Programs that are compiled ahead of time pass a source-generated JsonSerializerContext.")]
    public CommandSet()
        : this(JsonContract.OfReflection(), hasPlainResolver: true)
    {
    }

    /// <summary>
    /// An empty set for trimmed programs and programs that are compiled ahead of time.
    /// </summary>
    /// <param name="types">
    /// Usually a <see cref="System.Text.Json.Serialization.JsonSerializerContext"/>. It describes the state, the
    /// commands, the queries and all results.
    /// </param>
    public CommandSet(IJsonTypeInfoResolver types)
        : this(JsonContract.Of(types), GeneratedRules.IsPlain(types))
    {
    }

    /// <summary>
    /// An empty set whose commands, queries and results are encoded by a serializer of your choice. Throws an
    /// <see cref="InvalidOperationException"/> unless the state is an <see cref="IDurableState"/>.
    /// </summary>
    [RequiresUnreferencedCode("Trimmed programs pass a source-generated JsonSerializerContext.")]
    [RequiresDynamicCode("Programs that are compiled ahead of time pass a source-generated JsonSerializerContext.")]
    public CommandSet(ICommandSerializer serializer)
        : this(new SerializedTypes(serializer))
    {
        ArgumentNullException.ThrowIfNull(serializer);
        if (!IsDurable)
        {
            throw new InvalidOperationException(
                $"{typeof(TState).Name} is saved as JSON. Only an IDurableState can have another serializer.");
        }
    }

    private CommandSet(JsonSerializerOptions json, bool hasPlainResolver)
    {
        _contract = json;
        _requests = new ValueWriter(json) { HasPlainResolver = hasPlainResolver };
        _results = new(() => json.Converters.Count == 0
            ? _requests
            : new(JsonContract.WithEnumNumbers(json)) { HasPlainResolver = hasPlainResolver });
        _state = new(DescribeState);
        _nulls = new NullCheck(Json);
        if (!IsDurable)
        {
            ContractCheck.OfState(json, typeof(TState));
        }
    }

    /// <summary>Whether the state keeps its data on disk, and has no JSON.</summary>
    internal static bool IsDurable => typeof(IDurableState).IsAssignableFrom(typeof(TState));

    /// <summary>The JSON settings that read all types in the set.</summary>
    internal JsonSerializerOptions Json => _requests.Json;

    /// <summary>The JSON form of the state, which may be nested more deeply than a command.</summary>
    internal JsonTypeInfo<TState> StateJson => _state.Value;

    /// <summary>What a snapshot notes about the types of the state.</summary>
    internal byte[] TypeNotes => field ??= [.. EnumTable.Encode(StateJson), .. InitialValues.Encode(StateJson)];

    /// <summary>Writes commands and queries. Its settings read results.</summary>
    internal ValueWriter Requests => _requests;

    /// <summary>Writes results. Their enums are numbers, because a replay must give the recorded bytes.</summary>
    internal ValueWriter Results => _results.Value;

    /// <summary>The state and the commands.</summary>
    internal IEnumerable<Type> Types =>
        _all.Where(type => type.IsCommand).Select(type => type.Json.Type).Prepend(typeof(TState));

    /// <summary>The names of all commands, also those of Sampan that not every release can apply.</summary>
    internal IReadOnlyList<string> CommandNames =>
    [
        .. _all.Where(type => type.IsCommand).Select(type => type.Text),
        .. IsDurable ? [RequestFormat.ExpansionName] : Array.Empty<string>(),
    ];

    /// <summary>The <see cref="StoredType.Shape"/> of each command.</summary>
    internal IEnumerable<string> CommandShapes => _all.Where(type => type.IsCommand).Select(type => type.Shape.Text);

    /// <summary>
    /// Adds a command. The name must be new in the set, and never changes its meaning.
    /// </summary>
    public CommandSet<TState> Command<TCommand>(string name)
        where TCommand : IStateCommand<TState>
    {
        Add(name, typeof(TCommand), isCommand: true);
        return this;
    }

    /// <summary>Adds a query. The name must be new in the set.</summary>
    public CommandSet<TState> Query<TQuery>(string name)
        where TQuery : IStateQuery<TState>
    {
        Add(name, typeof(TQuery), isCommand: false);
        return this;
    }

    /// <summary>
    /// Encodes a command without its position in a session. Throws if it cannot be read back, because then the group
    /// could not apply it; a <see cref="CommandException"/> if a member is null and must not be.
    /// </summary>
    internal Memory<byte> Encode(IStateCommand<TState> command, bool refusesLoss = false)
    {
        ArgumentNullException.ThrowIfNull(command);
        var type = Find(command.GetType(), nameof(Command));
        // Before the serializer reads properties that are computed from others.
        Check(command);
        var checkedType = _requests.Describe(type.Json.Type, refusesLoss);
        var bytes = type.Generated?.TryWrite(type.Header.Span, command)
            ?? RequestFormat.EncodeCommand(type, JsonSerializer.SerializeToUtf8Bytes(command, checkedType));
        Check(type.Read(bytes.Span[type.Header.Length..]) as IStateCommand<TState>);
        return bytes;

        void Check(IStateCommand<TState>? checkedCommand)
        {
            if (ObjectionTo(checkedCommand, type) is { } objection)
            {
                throw new CommandException(objection);
            }
        }
    }

    /// <summary>
    /// Why a command that was read must not be proposed, as a sentence; null if it may be. Entries of the log are not
    /// checked: they are applied as they are.
    /// </summary>
    internal string? ObjectionTo(IStateCommand<TState>? command, StoredType type) =>
        command is null ? $"the JSON of the command \"{type.Text}\" is null"
        : _nulls.Find(command) is { } path ? $"{path} of the command \"{type.Text}\" is null; it must have a value"
        : null;

    /// <summary>Encodes a query.</summary>
    internal byte[] Encode(IStateQuery<TState> query, bool refusesLoss = false)
    {
        var type = Find(query.GetType(), nameof(Query));
        return RequestFormat.EncodeQuery(type, _requests.Write(query, type.Json.Type, refusesLoss));
    }

    /// <summary>Reads a stored state. Throws an <see cref="InvalidDataException"/> if the class cannot.</summary>
    internal TState ReadState(ReadOnlySequence<byte> json)
    {
        try
        {
            return JsonImage.Read(json, StateJson)
                ?? throw new InvalidDataException("The state in the snapshot is null.");
        }
        catch (JsonException exception)
        {
            throw new InvalidDataException(
                $"The class {TypeRules.NameOf(typeof(TState))} cannot read the stored state: "
                + $"{exception.Message.TrimEnd('.')}. Nothing is lost: start the store with a class that can read it.",
                exception);
        }
    }

    /// <summary>Finds the description of a command or query that a caller passed.</summary>
    internal StoredType Find(Type type, string method) => _byType.TryGetValue(type, out var found)
        ? found
        : throw new InvalidOperationException(
            $"{type.Name} has no name in this group. Add .{method}<{type.Name}>(\"name\") to its set on all stores.");

    /// <summary>Finds a command or query by the name in a log entry or request; null if it is unknown.</summary>
    internal StoredType? Find(ReadOnlySpan<byte> name, bool isCommand)
    {
        foreach (var one in _all)
        {
            if (one.IsCommand == isCommand && name.SequenceEqual(one.Name))
            {
                return one;
            }
        }

        return null;
    }

    private JsonTypeInfo<TState> DescribeState()
    {
        var deep = new JsonSerializerOptions(Json) { MaxDepth = JsonContract.DepthMax };
        deep.MakeReadOnly();
        return deep.GetTypeInfo<TState>();
    }

    private void Add(string name, Type type, bool isCommand)
    {
        var bytes = Encoding.UTF8.GetBytes(name);
        if (bytes.Length is 0 or > NameBytesMax)
        {
            throw new ArgumentException(
                $"The name of {type.Name} has {bytes.Length} bytes; it must have 1 to {NameBytesMax}.", nameof(name));
        }

        if (Find(bytes, isCommand) is { } other)
        {
            throw new ArgumentException($"\"{name}\" is already the name of {other.Json.Type.Name}.", nameof(name));
        }

        if (_byType.TryGetValue(type, out var same))
        {
            throw new ArgumentException(
                $"{type.Name} already has the name \"{Encoding.UTF8.GetString(same.Name)}\".", nameof(name));
        }

        ContractCheck.OfRequest(_contract, type, isCommand);
        var stored = new StoredType(bytes, Json.GetTypeInfo(type), isCommand)
        {
            Contract = _contract,
            HasPlainResolver = _requests.HasPlainResolver,
        };
        _all.Add(stored);
        _byType.Add(type, stored);
    }
}
