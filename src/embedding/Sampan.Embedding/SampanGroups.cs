using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Guarding;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan;

/// <summary>
/// The groups that a store has, with their states and commands. All stores of a cluster declare the same ones.
/// </summary>
public sealed class SampanGroups
{
    private readonly SortedDictionary<ulong, GroupRange> _ranges = [];
    private readonly List<Func<StoreHost, IEnumerable<StoreJob>>> _jobs = [];

    /// <summary>
    /// The services that each <see cref="IDurableState"/> gets when it is opened. A host sets its own ones.
    /// </summary>
    public IServiceProvider? Services { get; set; }

    /// <summary>
    /// Adds a group whose state is a plain class. Its public members are the content of snapshots, unless it is an
    /// <see cref="IDurableState"/>.
    /// </summary>
    [RequiresUnreferencedCode("Trimmed programs pass a source-generated JsonSerializerContext.")]
    [RequiresDynamicCode("Programs that are compiled ahead of time pass a source-generated JsonSerializerContext.")]
    public GroupBuilder<TState> AddGroup<TState>(ulong group)
        where TState : class, new() => Add(group, group, new CommandSet<TState>(), isDynamic: false);

    /// <summary>Adds a group whose types a source generator described.</summary>
    public GroupBuilder<TState> AddGroup<TState>(ulong group, IJsonTypeInfoResolver types)
        where TState : class, new() =>
        Add(group, group, new CommandSet<TState>(types), isDynamic: false);

    /// <summary>Adds a group with an existing set of commands, which clients share.</summary>
    public GroupBuilder<TState> AddGroup<TState>(ulong group, CommandSet<TState> commands)
        where TState : class, new() => Add(group, group, commands, isDynamic: false);

    /// <summary>
    /// Adds a group with a state machine on the lower level: batches of bytes instead of typed commands, in memory or
    /// on disk. It is used through <see cref="SampanStore.Raft"/>. An <see cref="IDurableState"/> needs less code.
    /// </summary>
    public SampanGroups AddGroup(ulong group, IStateMachineFactory machines)
    {
        Add(new BytesRange(group, group, machines) { IsOfApplication = true });
        return this;
    }

    /// <summary>
    /// Reserves group numbers for many groups with the same kind of state, for example one per tenant. They are created
    /// and removed at run time through <see cref="Groups{TState}"/>.
    /// </summary>
    [RequiresUnreferencedCode("Trimmed programs pass a source-generated JsonSerializerContext.")]
    [RequiresDynamicCode("Programs that are compiled ahead of time pass a source-generated JsonSerializerContext.")]
    public GroupBuilder<TState> AddGroups<TState>(ulong first, ulong last)
        where TState : class, new() => Add(first, last, new CommandSet<TState>(), isDynamic: true);

    /// <summary>The same with a set of commands.</summary>
    public GroupBuilder<TState> AddGroups<TState>(ulong first, ulong last, CommandSet<TState> commands)
        where TState : class, new() => Add(first, last, commands, isDynamic: true);

    /// <summary>Is notified of each group that is added from now on. Null without dependency injection.</summary>
    internal IGroupRegistry? Registry { get; init; }

    /// <summary>Protects the states of the application. The store sets it before it creates a state machine.</summary>
    internal StateGuards? Guards { get; set; }

    /// <summary>Finds the groups of the application on other stores; null if this is no embedded store.</summary>
    internal GroupRoutes? Routes { get; set; }

    /// <summary>All entries, by ascending group.</summary>
    internal IEnumerable<GroupRange> Ranges => _ranges.Values;

    /// <summary>Reads the value of <see cref="Health.FeatureTable.HoldKey"/>; null without a hold.</summary>
    internal Func<CancellationToken, Task<string?>> ReadHoldAsync { get; set; } = _ => Task.FromResult<string?>(null);

    /// <summary>The functions that declare the jobs of these groups, when the store has started.</summary>
    internal IReadOnlyList<Func<StoreHost, IEnumerable<StoreJob>>> Jobs => _jobs;

    /// <summary>Adds to <see cref="Jobs"/>.</summary>
    internal void AddJobs(Func<StoreHost, IEnumerable<StoreJob>> declare) => _jobs.Add(declare);

    /// <summary>Adds a group with one of Sampan's own states, which needs no guard.</summary>
    internal void AddOwn<TState>(TypedRange<TState> group)
        where TState : class, new()
    {
        Add(group);
        Registry?.Add<TState>(group.First, isDynamic: false);
    }

    /// <summary>Adds groups of a kind that another package defines.</summary>
    internal void Add(GroupRange added)
    {
        if (added.First == 0 || added.Last < added.First)
        {
            throw new ArgumentOutOfRangeException(
                nameof(added),
                $"The groups are {added.First} to {added.Last}; the numbers must be above 0 and ascending.");
        }

        if (_ranges.Values.FirstOrDefault(one => one.First <= added.Last && added.First <= one.Last) is { } other)
        {
            throw new ArgumentException(
                $"Group {Math.Max(other.First, added.First)} has already been added.", nameof(added));
        }

        _ranges.Add(added.First, added);
    }

    /// <summary>Finds the entry of a group.</summary>
    internal GroupRange? Find(GroupId group) =>
        _ranges.Values.FirstOrDefault(range => range.First <= group.Value && group.Value <= range.Last);

    /// <summary>Finds the commands of the groups with this state.</summary>
    internal CommandSet<TState> CommandsOf<TState>(GroupId group)
        where TState : class, new() => (Find(group) as TypedRange<TState>)?.Commands
        ?? throw new InvalidOperationException(
            $"Group {group} has no state of type {typeof(TState).Name}. Add it with AddGroup<{typeof(TState).Name}>.");

    private GroupBuilder<TState> Add<TState>(
        ulong first, ulong last, CommandSet<TState> commands, bool isDynamic)
        where TState : class, new()
    {
        Add(new TypedRange<TState>(first, last, commands, isDynamic, application: this) { IsOfApplication = true });
        Registry?.Add<TState>(first, isDynamic);
        return new GroupBuilder<TState>(this, commands);
    }
}
