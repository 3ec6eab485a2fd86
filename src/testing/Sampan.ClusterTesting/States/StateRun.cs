using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json.Nodes;
using Sampan.Base;
using Sampan.Json;
using Sampan.Model;
using Sampan.Sessions;
using Sampan.Simulation;

namespace Sampan.States;

/// <summary>
/// One simulation of a user's state. It compares what the replicas of each group return, and describes the first
/// difference. One thread.
/// </summary>
internal sealed class StateRun<TState> : IDisposable
    where TState : class, new()
{
    private const int TextMax = 200;

    // Replicas are rarely further behind, and states can be large.
    private const int StatesMax = 200;

    private const string Rule = "It may depend only on the state, the command and its context: not on the order of a "
        + "Dictionary or HashSet, a clock, random numbers, or data that the JSON of the state does not contain.";

    private readonly CommandSet<TState> _commands;
    private readonly Func<Prng, IStateCommand<TState>> _draw;
    private readonly Func<Prng, IStateQuery<TState>>? _query;
    private readonly Dictionary<(GroupId Group, ulong Index, string Of), (string Replica, string Text)> _seen = [];
    private readonly Dictionary<(StoreId, GroupId), int> _starts = [];
    private readonly Queue<(GroupId, ulong, string)> _states = [];

    /// <summary>A run without results.</summary>
    public StateRun(
        CommandSet<TState> commands,
        Func<Prng, IStateCommand<TState>> draw,
        Func<Prng, IStateQuery<TState>>? query,
        bool comparesStates)
    {
        _commands = commands;
        _draw = draw;
        _query = query;
        ComparesStates = comparesStates;
        Json = new StateJson(commands.Json);
        Disk = CommandSet<TState>.IsDurable ? new() : null;
    }

    /// <summary>Whether it compares the whole state after each command, which takes longer.</summary>
    public bool ComparesStates { get; }

    /// <summary>The JSON of the states.</summary>
    public StateJson Json { get; }

    /// <summary>The files of the states; null if they are in memory.</summary>
    public DiskStates<TState>? Disk { get; }

    /// <summary>The first difference; null if there is none.</summary>
    public string? Finding { get; private set; }

    /// <summary>The state machines and commands of the simulation.</summary>
    public MachineUnderTest NewMachine() => new()
    {
        Create = () => throw new InvalidOperationException("each replica has its own machine"),
        CreateReplica = (store, group) =>
        {
            var starts = _starts[(store, group)] = _starts.GetValueOrDefault((store, group)) + 1;
            var replica = starts == 1 ? $"store {store}" : $"store {store} after restart {starts - 1}";
            return new ObservedMachine<TState>(_commands, this, store, group, replica);
        },
        NextCommand = prng => _commands.Encode(_draw(prng)),
        HasSessions = true,
    };

    /// <summary>Returns JSON that is equal for equal states.</summary>
    public string JsonOf(TState state) =>
        Disk is null ? Json.Write(state).ToJsonString() : DiskStates<TState>.Describe(state);

    /// <inheritdoc/>
    public void Dispose() => Disk?.Dispose();

    /// <summary>The query that all replicas answer after the command at an index; null for none.</summary>
    public byte[]? QueryAt(ulong index) => _query is null ? null : _commands.Encode(_query(new Prng(index)));

    /// <summary>Compares the result of a command.</summary>
    public void Resulted(GroupId group, ulong index, string replica, ReadOnlyMemory<byte> command, byte[] result)
    {
        if ((ResultKind)result[0] == ResultKind.Unreadable)
        {
            Fail($"The command {Describe(command)} succeeds, but {Encoding.UTF8.GetString(result.AsSpan(1))}.");
        }

        var text = Encoding.UTF8.GetString(result.AsSpan(1));
        text = (ResultKind)result[0] == ResultKind.Value ? text : $"{(ResultKind)result[0]} {text}";
        if (Differs((group, index, "result"), replica, text) is var (other, first, second))
        {
            Disagree($"command {Describe(command)}", $"its result is {first} on {other}, and {second} on {replica}");
        }
    }

    /// <summary>A command threw an exception that is no refusal.</summary>
    public void Threw(string replica, ReadOnlyMemory<byte> command, Exception cause) => Fail(
        $"The command {Describe(command)} throws {cause.GetType().Name} on {replica}: {cause.Message}"
        + $"{Environment.NewLine}It would stop the group on all stores. To refuse a command, throw a "
        + $"{nameof(CommandException)} before the first change.{Environment.NewLine}{cause.StackTrace}");

    /// <summary>Compares the state after a command.</summary>
    public void Changed(GroupId group, ulong index, string replica, ReadOnlyMemory<byte> command, TState state)
    {
        var key = (group, index, "state");
        var text = JsonOf(state);
        if (!_seen.TryAdd(key, (replica, text)))
        {
            var (other, first) = _seen[key];
            if (!string.Equals(first, text, StringComparison.Ordinal)
                && JsonDifference.Find(JsonNode.Parse(first), JsonNode.Parse(text)) is var (path, one, two))
            {
                Disagree(
                    $"command {Describe(command)}",
                    $"after it, {path} is {Shorten(one)} on {other}, and {Shorten(two)} on {replica}");
            }

            return;
        }

        _states.Enqueue(key);
        if (_states.Count > StatesMax)
        {
            _seen.Remove(_states.Dequeue());
        }
    }

    /// <summary>Compares the answer to a query after the command at an index.</summary>
    public void Answered(GroupId group, ulong index, string replica, ReadOnlyMemory<byte> query, string answer)
    {
        var text = Describe(query);
        if (Differs((group, index, $"query {text}"), replica, answer) is var (other, first, second))
        {
            Disagree(
                $"query {text}",
                $"after the same commands, its answer is {first} on {other}, and {second} on {replica}");
        }
    }

    /// <summary>Fails the simulation.</summary>
    [DoesNotReturn]
    public void Fail(string finding)
    {
        Finding ??= finding;
        throw new SimulationFailedException(Finding);
    }

    /// <summary>The name and the JSON of a command or query.</summary>
    public static string Describe(ReadOnlyMemory<byte> request)
    {
        var part = RequestFormat.TryReadCommand(request.Span, out _)
            ? RequestFormat.NamedPartOf(request.Span)
            : request.Span[1..];
        return RequestFormat.TryReadName(ref part, out var name)
            ? $"\"{Encoding.UTF8.GetString(name)}\" {Shorten(Encoding.UTF8.GetString(part))}"
            : "that opens a session";
    }

    [DoesNotReturn]
    private void Disagree(string what, string difference) =>
        Fail($"The {what} is not deterministic: {difference}. {Rule}");

    private (string Other, string First, string Second)? Differs(
        (GroupId, ulong, string) key, string replica, string text)
    {
        if (_seen.TryAdd(key, (replica, text)))
        {
            return null;
        }

        var (other, first) = _seen[key];
        return string.Equals(first, text, StringComparison.Ordinal) ? null : (other, Shorten(first), Shorten(text));
    }

    private static string Shorten(string text) => text.Length <= TextMax ? text : $"{text[..TextMax]}…";
}
