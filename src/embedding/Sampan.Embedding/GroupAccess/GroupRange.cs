using System.Diagnostics.Metrics;
using Sampan.Composition;
using Sampan.Io;
using Sampan.Json;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;
using Sampan.Watches;

namespace Sampan.GroupAccess;

/// <summary>
/// Groups with the same kind of state. Other packages derive from it to add their own kinds of groups.
/// </summary>
internal abstract class GroupRange(ulong first, ulong last, IStateMachineFactory machines, bool isDynamic)
{
    /// <summary>The first group.</summary>
    public ulong First { get; } = first;

    /// <summary>The last group.</summary>
    public ulong Last { get; } = last;

    /// <summary>
    /// Whether the program creates all groups at run time; otherwise the founders create the first one.
    /// </summary>
    public bool IsDynamic { get; } = isDynamic;

    /// <summary>Whether the cluster moves these groups between stores, so that a store may have none of them.</summary>
    public bool IsMovable { get; init; }

    /// <summary>Whether the application has declared these groups, and not a part of Sampan.</summary>
    public bool IsOfApplication { get; init; }

    /// <summary>Creates and deletes the state machines.</summary>
    public IStateMachineFactory Machines { get; } = machines;

    /// <summary>What the state machines share, such as a database. Disposed when the store has stopped.</summary>
    public IDisposable? Shared { get; init; }

    /// <summary>
    /// Opens what the state machines share, below the data directory of the store. Called once, before they are
    /// created. Throws what a start can fail with.
    /// </summary>
    public virtual void Open(string dataPath, IFileSystem files, TimeProvider time)
    {
        // Most state machines share nothing.
    }

    /// <summary>
    /// Returns the stores that have a replica of a group, the likely leader first. Requests go there while this store
    /// has none. Empty if they are refused then.
    /// </summary>
    public virtual IReadOnlyList<StoreId> StoresOf(GroupId group) => [];

    /// <summary>
    /// Returns why a command or query from outside the process must be refused; null if the groups can read it.
    /// </summary>
    public abstract RaftException? ObjectionTo(ReadOnlySpan<byte> request, bool isCommand);

    /// <summary>Why these groups refuse writes on this store, for its health check; null if they do not.</summary>
    public virtual string? Refusal => null;

    /// <summary>Why some other requests to these groups fail, for the health check; null if none do.</summary>
    public virtual string? Warning => null;

    /// <summary>Whether the groups refuse new data on this store, so that other stores should lead them.</summary>
    public virtual bool IsShortOfSpace => Refusal is not null;

    /// <summary>Whether files of the groups are damaged, so that other stores should serve their reads.</summary>
    public virtual bool IsDamaged => false;

    /// <summary>Adds instruments to the meter of an embedded store. Called once, before it is opened.</summary>
    public virtual void AddInstruments(Meter meter)
    {
        // The instruments of the store cover most groups.
    }

    /// <summary>Sets the answers to other stores. Called once, before the store starts.</summary>
    public virtual void AddAnswers(StoreHost host)
    {
        // Most groups need only the messages of the engine.
    }

    /// <summary>Whether the clients of these groups can connect to a store, so that it can lead them.</summary>
    public Func<ulong, bool> ServesClientsOn { get; init; } = static _ => true;

    /// <summary>Opens the channel for requests from outside the process.</summary>
    public virtual IGroupChannel ChannelTo(GroupId group, StoreHost host) => new LocalChannel(group, host);

    /// <summary>Answers the poll of a watch, for a group that this store leads.</summary>
    public virtual ValueTask<PollAnswer> PollAsync(
        GroupId group, StoreHost host, WatchPoll poll, CancellationToken cancellation) =>
        throw new RaftException(RaftErrorCode.InvalidRequest, RequestOutcome.NotApplied, "The group has no watches.");

    /// <summary>Whether the state of these groups is an <see cref="IDurableState"/>.</summary>
    public virtual bool HasDurableState => false;

    /// <summary>The states and commands of the application in these groups.</summary>
    public virtual IEnumerable<Type> GuardedTypes => [];

    /// <summary>Returns the type of a command of the application; null for other entries.</summary>
    public virtual StoredType? TypeOf(ReadOnlySpan<byte> command) => null;

    /// <summary>See <see cref="ICommandCatalog.Known"/>.</summary>
    public virtual IEnumerable<CommandNames> Known => (Machines as ICommandCatalog)?.Known ?? [];

    /// <summary>See <see cref="ICommandCatalog.NameOf"/>.</summary>
    public virtual string? NameOf(GroupId group, ReadOnlyMemory<byte> command) =>
        (Machines as ICommandCatalog)?.NameOf(group, command);

    /// <summary>Sends the keys with a prefix from one point in time, in parts.</summary>
    public virtual Task ExportAsync(
        StoreHost host,
        ReadOnlyMemory<byte> prefix,
        Func<ReadOnlyMemory<byte>, Task> receive,
        CancellationToken cancellation) =>
        throw new RaftException(RaftErrorCode.InvalidRequest, RequestOutcome.NotApplied, "The group has no keys.");

    /// <summary>Sends one backup of all these groups; null if each has its own.</summary>
    public Func<StoreHost, Func<ReadOnlyMemory<byte>, Task>, CancellationToken, Task>? SendBackupAsync { get; init; }
}
