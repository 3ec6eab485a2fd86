using System.Diagnostics.CodeAnalysis;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Applying;
using Sampan.MultiRaft.Requests;
using Sampan.MultiRaft.Groups;
using Sampan.MultiRaft.Logs;
using Sampan.MultiRaft.Snapshots;
using Sampan.MultiRaft.Stores;

namespace Sampan.MultiRaft;

/// <summary>
/// All groups of one store: connects, starts and stops the workers. It never exits the process. A failure, such as an
/// unreliable disk or an impossible state, stops all groups, fails the open requests, and is reported once.
/// </summary>
internal sealed class MultiRaftStore : IGroupDirectory
{
    private readonly StoreOptions _options;
    private readonly StoreDependencies _dependencies;
    private readonly PendingRequestPool _pool = new();
    private readonly GroupTable _table = new();
    private readonly GroupMailbox[] _mailboxes;
    private readonly GroupWorker[] _groupWorkers;
    private readonly StoreWorkers _workers;
    private readonly TransportInbox _inbox;
    private readonly OpenRequests _requests;
    private readonly RemoteRequests _remote;
    private readonly StoreFailureHandler _failures;

    /// <summary>
    /// Builds a store that does not run yet. Creates the replicas that the disk contains, and installs their snapshots.
    /// Throws <see cref="ArgumentException"/> for an invalid option, and <see cref="StorageDamagedException"/> for data
    /// that cannot be used.
    /// </summary>
    public MultiRaftStore(StoreOptions options, StoreThreads threads, StoreDependencies dependencies)
    {
        options.Validate();
        threads.Validate();
        _options = options;
        _dependencies = dependencies;
        _requests = new OpenRequests(options, dependencies.Completions);
        _failures = new StoreFailureHandler(_requests, dependencies.Completions, End);
        _workers = new StoreWorkers(options, threads, dependencies);
        _mailboxes = new GroupMailbox[threads.GroupWorkers];
        _groupWorkers = new GroupWorker[threads.GroupWorkers];
        for (var i = 0; i < _mailboxes.Length; i++)
        {
            _mailboxes[i] = new GroupMailbox(options, dependencies.Completions, _requests);
        }

        _remote = new RemoteRequests(_workers, _table, _pool, _requests);
        _inbox = new TransportInbox(
            _mailboxes,
            _workers.Identity,
            _workers.SnapshotWorker,
            dependencies.Transport,
            new MessageChecks(options.Store, dependencies.Log),
            _remote);
        for (var i = 0; i < _groupWorkers.Length; i++)
        {
            _groupWorkers[i] = MakeGroupWorker(i);
        }

        Compose();
        KeepElectionTimeout(_workers.Clock.Now);
    }

    /// <summary>
    /// Completes with the cause when a worker threw an exception. All workers then stop, open requests fail, and new
    /// ones are refused. The owner must still call <see cref="Stop"/>. Continuations do not run on a worker's thread.
    /// </summary>
    public Task<StoreFailure> Failed => _failures.Failed;

    /// <summary>Bytes of the entries in memory. Only for tests, while no worker runs.</summary>
    internal long CachedBytes => _groupWorkers.Sum(worker => worker.Share.Caches.Bytes);

    /// <summary>Bytes of the entries that wait for state machines. Only for tests, while no worker runs.</summary>
    internal long ApplyingBytes => _groupWorkers.Sum(worker => worker.Share.ApplyBudget.Used);

    /// <summary>Requests to other stores.</summary>
    internal RemoteRequests Remote => _remote;

    /// <summary>The recovery generation, which each new group must have. Any thread.</summary>
    internal ulong RecoveryGeneration => _workers.Membership.View.RecoveryGeneration;

    /// <summary>Receives the messages of other stores.</summary>
    internal TransportInbox Inbox => _inbox;

    /// <summary>Whether this process has learned that a recovery excludes the store. Any thread.</summary>
    internal bool IsFenced => _workers.Membership.View.Fenced is not null;

    /// <summary>How a peer has proved that this store has lost its disk or is a copy; otherwise null.</summary>
    internal string? Impostor => _workers.Membership.View is { IsImpostor: true } view ? view.Fenced : null;

    /// <summary>Why a group that was created here takes no part after a recovery; otherwise null. Any thread.</summary>
    internal string? FindOvertaken(GroupId group) => _workers.Membership.View.Facts.Overtaken.GetValueOrDefault(group);

    /// <summary>The round of the log writer that runs now, or 0; and what lacks space. Any thread.</summary>
    internal (int OpenRound, bool IsLogFull, bool IsOutOfSpace) Disk =>
        (_workers.LogWriter.OpenRound, _workers.LogWriter.MustSaveSpace, _workers.IsOutOfSpace);

    /// <summary>How full the queues are now. Any thread.</summary>
    public StoreLoad GetLoad() => new(
        _requests.Usage,
        _workers.LogWriter.Usage,
        (double)_groupWorkers.Sum(worker => worker.Share.ApplyBudget.Used) / _options.ApplyBytesMax)
    {
        DroppedMessages = _mailboxes.Sum(mailbox => mailbox.DroppedMessages),
    };

    /// <summary>Starts the workers, then the transport.</summary>
    public void Start()
    {
        _dependencies.Runner.Start(_failures);
        _dependencies.Transport.Start(_inbox);
    }

    /// <summary>
    /// Stops the transport, then the workers. Open requests fail. Acknowledged writes are durable; whether others were
    /// applied is unknown, unless their error says that they were not. Can be called again.
    /// </summary>
    public void Stop(string reason)
    {
        _requests.Close(reason);
        _dependencies.Transport.Stop();
        _dependencies.Runner.Stop();
        // If the store was never started, no worker reports its end.
        End();
    }

    /// <inheritdoc/>
    public IReadOnlyList<IRaftGroup> List() => _table.List();

    /// <inheritdoc/>
    public bool TryGet(GroupId group, [NotNullWhen(true)] out IRaftGroup? found) => _table.TryGet(group, out found);

    /// <inheritdoc/>
    public ValueTask CreateAsync(GroupId group, Configuration initial, CancellationToken cancellation) =>
        Post(RequestKind.Create, group, initial, cancellation);

    /// <inheritdoc/>
    public ValueTask RemoveAsync(GroupId group, CancellationToken cancellation) =>
        Post(RequestKind.Remove, group, null, cancellation);

    /// <inheritdoc/>
    public ValueTask<ReadResult> SendThroughAsync(
        IReadOnlyList<StoreId> stores,
        GroupId group,
        ReadOnlyMemory<byte> request,
        bool isCommand,
        CancellationToken cancellation) =>
        _remote.SendAsync(stores, group, request, isCommand, cancellation);

    /// <inheritdoc/>
    public ValueTask<(Configuration Members, ReadResult Read)> ReadReplicaAsync(
        StoreId store, GroupId group, ReadOnlyMemory<byte> query, CancellationToken cancellation) =>
        _remote.ReadReplicaAsync(store, group, query, cancellation);

    /// <inheritdoc/>
    public ValueTask AbandonAsync(GroupId group, CancellationToken cancellation) =>
        Post(RequestKind.Abandon, group, null, cancellation);

    /// <inheritdoc/>
    public ValueTask ContinueAloneAsync(
        GroupId group, ulong latestTerm, ReadOnlyMemory<byte> command, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return ValueTask.FromCanceled(cancellation);
        }

        var request = _pool.Rent();
        request.Begin(RequestKind.ContinueAlone, group, command.ToArray());
        request.Term = latestTerm;
        return Post(request, cancellation);
    }

    /// <inheritdoc cref="ForcedConfiguration.ApplyWholeLog"/>
    internal ValueTask ApplyWholeLogAsync(GroupId group, CancellationToken cancellation) =>
        Post(RequestKind.ApplyWholeLog, group, null, cancellation);

    /// <inheritdoc cref="StoreWorkers.AskLearners"/>
    internal void AskLearnersWith(Func<GroupId, StoreId[], Task<ServingAnswer>> ask) => _workers.AskLearners = ask;

    /// <inheritdoc cref="GroupTable.Revision"/>
    internal long GroupsRevision => _table.Revision;

    /// <inheritdoc cref="Peers.PeerView.OtherCommands"/>
    internal IReadOnlyDictionary<StoreId, IReadOnlyList<CommandNames>> OtherCommands =>
        _workers.Membership.View.OtherCommands;

    /// <summary>The incarnation with which a store is connected, or has tried to connect; otherwise null.</summary>
    internal Incarnation? IncarnationOf(StoreId store) =>
        _workers.Membership.View is var view && view.HasConnected(store) ? view.NewcomerAt(store).Incarnation : null;

    /// <summary>Replaces the stores that the settings name. They may connect before they are members.</summary>
    internal void SetListed(StoreId[] stores) => _workers.Identity.SetListed(stores);

    private ValueTask Post(
        RequestKind kind, GroupId group, Configuration? initial, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return ValueTask.FromCanceled(cancellation);
        }

        var request = _pool.Rent();
        request.Begin(kind, group, null, default, initial);
        return Post(request, cancellation);
    }

    private ValueTask Post(PendingRequest request, CancellationToken cancellation)
    {
        var (token, mailbox) = (request.Token, _inbox.MailboxOf(request.Group));
        request.ObserveCancellation(cancellation);
        mailbox.Post(request);
        return new ValueTask(request, token);
    }

    // Called when no worker runs. Open requests fail first, because releasing the rest can take time or fail.
    private void End()
    {
        _remote.Close();
        if (_requests.FailAll() is not { } reason)
        {
            return;
        }

        foreach (var worker in _groupWorkers)
        {
            worker.End(reason);
        }

        _workers.SnapshotWorker.End(_dependencies.Observer.OnRemark);
        _dependencies.Transport.Stop();
    }

    private GroupWorker MakeGroupWorker(int number)
    {
        var mailbox = _mailboxes[number];
        var share = new WorkerShare(number, _workers.Contacts, _options, _pool);
        var factory = new ReplicaFactory(
            _workers,
            _dependencies.Machines,
            _dependencies.Snapshots,
            _table,
            share,
            _dependencies.Prng.Fork(),
            StoredTimeout());
        var hosts = new List<ReplicaHost>();
        var tombstones = new Dictionary<GroupId, ReplicaId>();
        var warnings = new List<string>();
        foreach (var found in _dependencies.Recovered.Groups)
        {
            if (_inbox.MailboxOf(found.Group) != mailbox)
            {
                continue;
            }

            tombstones[found.Group] = found.Tombstone;
            if (found.Replica != ReplicaId.None)
            {
                hosts.Add(factory.Recover(found, mailbox, warnings));
            }
            else
            {
                factory.Clear(found.Group, warnings);
            }
        }

        foreach (var warning in warnings)
        {
            _dependencies.Observer.OnDamage(warning);
        }

        return new GroupWorker(
            $"group-{number}", _workers, mailbox, share, factory, _workers.Identity, hosts, tombstones);
    }

    private TimeSpan StoredTimeout()
    {
        foreach (var record in _dependencies.Recovered.Records)
        {
            if (record.Kind == StoreRecordKind.ElectionTimeout)
            {
                return record.ElectionTimeout;
            }
        }

        return TimeSpan.Zero;
    }

    // Leases depend on the election timeout, also after restarts. A longer timeout is made durable before this store
    // uses it. A shorter one is recorded only when no lease can depend on the former one.
    private void KeepElectionTimeout(Instant now)
    {
        var stored = StoredTimeout();
        if (_options.ElectionTimeout > stored)
        {
            _dependencies.Log.Append([], [IdentityWorker.RecordOf(_options.ElectionTimeout)]);
        }
        else if (_options.ElectionTimeout < stored)
        {
            _workers.Identity.RecordElectionTimeout(now.After(stored));
        }
    }

    private void Compose()
    {
        for (var i = 0; i < _groupWorkers.Length; i++)
        {
            _mailboxes[i].Bind(_dependencies.Runner.Add(_groupWorkers[i], _groupWorkers[i].Name));
        }

        var (logWriter, logReader, snapshots) = (_workers.LogWriter, _workers.LogReader, _workers.SnapshotWorker);
        var identity = _workers.Identity;
        _workers.ApplyWorkers.Bind(_dependencies.Runner);
        logWriter.Bind(_dependencies.Runner.Add(logWriter, logWriter.Name));
        logReader.Bind(_dependencies.Runner.Add(logReader, logReader.Name));
        snapshots.Bind(_dependencies.Runner.Add(snapshots, snapshots.Name), _workers.ApplyWorkers);
        identity.Bind(_dependencies.Runner.Add(identity, identity.Name));
    }
}
