using Sampan.Composition;
using Sampan.Durability;
using Sampan.Guarding;
using Sampan.Json;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;
using Sampan.Watches;

namespace Sampan.GroupAccess;

/// <summary>Groups with a typed state. The observer gets it after each change, on the thread that applies.</summary>
/// <remarks>Only the states that an application has declared get a <see cref="GuardedMachine{TState}"/>.</remarks>
internal sealed class TypedRange<TState>(
    ulong first,
    ulong last,
    CommandSet<TState> commands,
    bool isDynamic,
    Action<TState>? observer = null,
    SampanGroups? application = null)
    : GroupRange(first, last, new Factory(commands, observer, application), isDynamic)
    where TState : class, new()
{
    /// <summary>Their commands and queries.</summary>
    public CommandSet<TState> Commands { get; } = commands;

    /// <summary>Replaces the channel for requests from outside the process.</summary>
    public Func<GroupId, StoreHost, IGroupChannel>? OpenChannel { get; init; }

    /// <inheritdoc/>
    public override IGroupChannel ChannelTo(GroupId group, StoreHost host)
    {
        if (OpenChannel is { } open)
        {
            return open(group, host);
        }

        var local = new LocalChannel(group, host) { Guards = application?.Guards, IsRemote = true };
        return application?.Routes is { } routes ? new RoutedChannel(group, host, local, routes) : local;
    }

    /// <inheritdoc/>
    public override ValueTask<PollAnswer> PollAsync(
        GroupId group, StoreHost host, WatchPoll poll, CancellationToken cancellation) =>
        new StatePoll<TState>().RunAsync(group, host, poll, cancellation);

    /// <inheritdoc/>
    public override bool HasDurableState => CommandSet<TState>.IsDurable;

    /// <inheritdoc/>
    public override IEnumerable<Type> GuardedTypes => application is null ? [] : Commands.Types;

    /// <inheritdoc/>
    public override RaftException? ObjectionTo(ReadOnlySpan<byte> request, bool isCommand) =>
        RequestCheck.ObjectionTo(Commands, request, isCommand, takesIds: application is not null);

    /// <inheritdoc/>
    public override IEnumerable<CommandNames> Known =>
    [
        new CommandNames(
            new GroupId(First),
            new GroupId(Last),
            [.. Commands.CommandNames, .. application is null ? [] : Commands.CommandShapes]),
    ];

    /// <inheritdoc/>
    public override StoredType? TypeOf(ReadOnlySpan<byte> command)
    {
        command = RequestFormat.WithoutId(command);
        var part = RequestFormat.TryReadCommand(command, out _) ? RequestFormat.NamedPartOf(command) : default;
        return application is not null && RequestFormat.TryReadName(ref part, out var name)
            ? Commands.Find(name, isCommand: true)
            : null;
    }

    /// <inheritdoc/>
    public override string? NameOf(GroupId group, ReadOnlyMemory<byte> command) =>
        RequestCheck.NameOf(Commands, command.Span);

    private sealed class Factory(CommandSet<TState> commands, Action<TState>? observer, SampanGroups? application)
        : IStateMachineFactory, IAttachedFiles
    {
        private DurableStates? OnDisk => CommandSet<TState>.IsDurable ? application?.Guards?.OnDisk : null;

        public IStateMachine Create(GroupId group) => application?.Guards?.Create(group, commands, application)
            ?? new CommandStateMachine<TState>(commands) { Observer = observer };

        public void Delete(GroupId group)
        {
            OnDisk?.Delete(group);
            application?.Guards?.Delete(group);
        }

        public bool HasAttached(GroupId group) => OnDisk is not null;

        public IAttachedSource? OpenAttached(GroupId group, ISnapshotSource snapshot) =>
            OnDisk?.OpenAttached(group, snapshot);

        public IAttachedSink? ReceiveAttached(GroupId group, ISnapshotSource snapshot) =>
            OnDisk?.ReceiveAttached(group, snapshot);
    }
}
