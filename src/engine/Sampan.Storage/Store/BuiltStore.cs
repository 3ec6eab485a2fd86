using Sampan.Model;
using Sampan.MultiRaft;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Identity;
using Sampan.Storage.Log;

namespace Sampan.Store;

/// <summary>A store. Start and stop it once, and dispose it at the end.</summary>
public sealed class BuiltStore : IDisposable
{
    private readonly MultiRaftStore _store;
    private readonly SegmentedLog _log;
    private readonly StoreDirectory _directory;
    private readonly IReadOnlyList<GroupId> _removed;

    internal BuiltStore(MultiRaftStore store, SegmentedLog log, StoreDirectory directory, RecoveredStore recovered)
    {
        _removed =
        [
            .. recovered.Groups
                .Where(group => group.Replica == ReplicaId.None && group.Tombstone != ReplicaId.None)
                .Select(group => group.Group),
        ];
        HadEntries = recovered.Groups.Any(group => group.LastIndex > group.Base.Index);
        LogTimes = [.. recovered.Groups.Select(group => (group.Group, group.TimeTicks))];
        _store = store;
        _log = log;
        _directory = directory;
    }

    /// <summary>Returns whether a group has a complete snapshot with its state at an index. Any thread.</summary>
    internal Func<GroupId, ulong, bool> HasSnapshot { get; init; } = static (_, _) => false;

    /// <summary>The identity in its data directory.</summary>
    public StoreIdentity Identity => _directory.Identity;

    /// <summary>The groups of the store.</summary>
    public IGroupDirectory Groups => _store;

    /// <summary>
    /// Whether this store had a replica of a group that was removed before the start, and has no other one.
    /// </summary>
    internal bool WasRemoved(GroupId group) => _removed.Contains(group);

    /// <summary>Whether the log had entries before the start. A restore writes none.</summary>
    internal bool HadEntries { get; }

    /// <inheritdoc cref="MultiRaftStore.RecoveryGeneration"/>
    internal ulong RecoveryGeneration => _store.RecoveryGeneration;

    /// <inheritdoc cref="MultiRaftStore.Disk"/>
    internal (int OpenRound, bool IsLogFull, bool IsOutOfSpace) Disk => _store.Disk;

    /// <summary>The time of each group's latest entry before the start; 0 if there was none.</summary>
    internal IReadOnlyList<(GroupId Group, long TimeTicks)> LogTimes { get; }

    /// <inheritdoc cref="MultiRaftStore.IsFenced"/>
    internal bool IsFenced => _store.IsFenced;

    /// <inheritdoc cref="MultiRaftStore.FindOvertaken"/>
    internal string? FindOvertaken(GroupId group) => _store.FindOvertaken(group);

    /// <inheritdoc cref="MultiRaftStore.Impostor"/>
    internal string? Impostor => _store.Impostor;

    /// <inheritdoc cref="MultiRaftStore.ApplyWholeLogAsync"/>
    internal ValueTask ApplyWholeLogAsync(GroupId group, CancellationToken cancellation) =>
        _store.ApplyWholeLogAsync(group, cancellation);

    /// <inheritdoc cref="MultiRaftStore.IncarnationOf"/>
    internal Incarnation? IncarnationOf(StoreId store) => _store.IncarnationOf(store);

    /// <inheritdoc cref="MultiRaftStore.SetListed"/>
    internal void SetListed(StoreId[] stores) => _store.SetListed(stores);

    /// <summary>Sets the function that decides whether the votes of a store count, before the start.</summary>
    internal void CountVotesIf(Func<StoreId, bool> mayElect) => _store.Inbox.MayElect = mayElect;

    /// <inheritdoc cref="MultiRaftStore.AskLearnersWith"/>
    internal void AskLearnersWith(Func<GroupId, StoreId[], Task<ServingAnswer>> ask) => _store.AskLearnersWith(ask);

    /// <inheritdoc cref="MultiRaftStore.GroupsRevision"/>
    internal long GroupsRevision => _store.GroupsRevision;

    /// <inheritdoc cref="MultiRaftStore.OtherCommands"/>
    internal IReadOnlyDictionary<StoreId, IReadOnlyList<CommandNames>> OtherCommands => _store.OtherCommands;

    /// <summary>Sets the function that answers <see cref="AskAsync"/> of other stores, before the start.</summary>
    internal void AnswerWith(Func<ReadOnlyMemory<byte>, Task<byte[]>> answer) =>
        _store.Remote.AnswerQuestionAsync = answer;

    /// <summary>Asks another store about itself.</summary>
    internal ValueTask<ReadResult> AskAsync(StoreId store, byte[] question, CancellationToken cancellation) =>
        _store.Remote.AskAsync(store, question, cancellation);

    /// <summary>The size of the log's files.</summary>
    public long LogBytes => _log.SizeBytes;

    /// <summary>How full the queues are now.</summary>
    public StoreLoad GetLoad() => _store.GetLoad();

    /// <summary>
    /// Completes with the cause if the store fails. Then all waiting requests are answered, and the program should stop
    /// the store. Otherwise the task never completes.
    /// </summary>
    public Task<StoreFailure> Failed => _store.Failed;

    /// <summary>Starts the workers, then the transport.</summary>
    public void Start() => _store.Start();

    /// <summary>
    /// Stops the transport, then the workers. All waiting requests fail as stopped. Can be called repeatedly.
    /// </summary>
    public void Stop(string reason) => _store.Stop(reason);

    /// <summary>
    /// Stops the store if it is running, marks the last batch of the log as synced, closes the log and releases the
    /// data directory, in this order.
    /// </summary>
    public void Dispose()
    {
        _store.Stop("the store was disposed");
        _log.MarkEnd();
        _log.Dispose();
        _directory.Dispose();
    }
}
