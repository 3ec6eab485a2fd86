using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Groups;
using Sampan.MultiRaft.Logs;
using Sampan.MultiRaft.Peers;

namespace Sampan.MultiRaft.Stores;

/// <summary>
/// Owns the <see cref="PeerTable"/>: processes handshakes, facts, durable records and committed configurations one
/// after the other, and publishes the results.
/// </summary>
internal sealed class IdentityWorker : IWorker, IRecordLog, IRecordWaiter
{
    private readonly StoreOptions _options;
    private readonly LogWriter _logWriter;
    private readonly ITransport _transport;
    private readonly IStoreEvents _observer;
    private readonly MonotonicClock _clock;
    private readonly PeerTable _table;

    // Limited by the connections of the transport and by the changes of the groups.
    private readonly Mailbox<Action> _mailbox = new();
    private readonly List<Action> _taken = [];

    // Actions that run after the results of the round are published.
    private readonly List<Action> _afterPublish = [];

    // The addresses that the transport knows, and the view that contained them.
    private readonly SortedDictionary<StoreId, string[]> _addresses = [];
    private PeerView? _addressesOf;

    private Instant _tickAt = Instant.Zero;
    private Instant _timeoutAt = Instant.Never;
    private string? _explained;
    private ulong _handshakes;

    /// <summary>Creates a worker from the recovered records.</summary>
    public IdentityWorker(
        StoreOptions options, StoreDependencies dependencies, LogWriter logWriter, MonotonicClock clock)
    {
        _options = options;
        _logWriter = logWriter;
        _transport = dependencies.Transport;
        _observer = dependencies.Observer;
        _clock = clock;
        var self = new Handshake
        {
            Protocol = Handshake.NewestProtocol,
            ClusterId = options.ClusterId,
            Store = options.Store,
            Incarnation = options.Incarnation,
            Boot = options.Boot,
            // The table sets it from records and configurations.
            RecoveryGeneration = 0,
            RecordedReceiver = Incarnation.Unbound,
            Address = dependencies.Transport.AdvertisedAddress,
            Commands = CommandCheck.KnownTo(dependencies.Machines),
        };
        _table = new PeerTable(self, this, dependencies.Recovered.Records, options.Peers)
        {
            MayBeReadmitted = options.MayBeReadmitted,
            MemberList = options.MemberList,
            FoundsAlone = options.FoundsAlone,
            YieldsToOtherClusters = options.YieldsToOtherClusters,
        };
        foreach (var group in dependencies.Recovered.Groups)
        {
            Recall(group);
        }

        Membership = new StoreMembership(_table.View);
    }

    /// <summary>The published results.</summary>
    public StoreMembership Membership { get; }

    /// <inheritdoc/>
    public string Name => "identity";

    /// <summary>Sets the worker handle, before the start.</summary>
    public void Bind(IWorkerHandle handle) => _mailbox.Bind(handle);

    /// <summary>Called by the transport: returns this store's handshake.</summary>
    public Handshake Introduce(StoreId to) => Membership.View.Greet(to, Interlocked.Increment(ref _handshakes));

    /// <summary>Called by the transport: decides about another store's handshake.</summary>
    public void Decide(Handshake handshake, IHandshakeReply reply) => Post(() => _table.Decide(handshake, reply));

    /// <summary>Called by the transport: a connection is open.</summary>
    public void Opened(StoreConnection connection) => Post(() => _table.Opened(connection));

    /// <summary>Called by the transport: a connection was lost.</summary>
    public void PeerLost(StoreConnection connection) => Post(() => _table.Lost(connection));

    /// <summary>Called by the transport: another store sent its facts again.</summary>
    public void Introduced(StoreConnection from, Handshake facts) => Post(() =>
    {
        _table.Received(from);
        _table.Introduced(from, facts);
    });

    /// <summary>
    /// A group's bootstrap marker is durable. <paramref name="then"/> may create its replica: it runs after the results
    /// that include the group are published. Any worker may call it.
    /// </summary>
    public void Bootstrapped(GroupId group, Configuration initial, Action then) => Post(() =>
    {
        _table.Bootstrapped(group, initial);
        _afterPublish.Add(then);
    });

    /// <summary>Called by the group worker: a configuration was committed.</summary>
    public void Committed(GroupId group, Configuration configuration, ReplicaId own) =>
        Post(() => _table.Committed(group, configuration, own));

    /// <summary>Called by the group worker: the newest configuration of a log changed.</summary>
    public void Appended(GroupId group, Configuration newest) => Post(() => _table.Appended(group, newest));

    /// <summary>
    /// Called by the group worker: a member confirmed this store's membership; see <see cref="PeerTable.OnNamed"/>.
    /// </summary>
    public void Called(GroupId group) => Post(() => _table.OnNamed(group));

    /// <summary>
    /// Called by the group worker: a membership change waits for a connection to a store; see
    /// <see cref="PeerTable.Invite"/>.
    /// </summary>
    public void Invite(StoreId store, string address) => Post(() => _table.Invite(store, address));

    /// <summary>Any thread: see <see cref="PeerTable.SetListed"/>.</summary>
    public void SetListed(StoreId[] stores) => Post(() => _table.SetListed(stores));

    /// <summary>Called by the group worker: this store's replica of a group was deleted.</summary>
    public void Removed(GroupId group) => Post(() => _table.Removed(group));

    /// <inheritdoc/>
    public void RecordDurable(StoreRecord record) => Post(() =>
    {
        if (record.Kind is StoreRecordKind.PeerIncarnation or StoreRecordKind.Admitted)
        {
            _table.RecordDurable(record);
        }
    });

    /// <inheritdoc/>
    public void Enqueue(StoreRecord record) => _logWriter.Enqueue(record, this);

    /// <summary>
    /// A record of the current election timeout. After a restart, the store still respects the leases that it granted.
    /// </summary>
    public static StoreRecord RecordOf(TimeSpan electionTimeout) => new()
    {
        Kind = StoreRecordKind.ElectionTimeout,
        ElectionTimeout = electionTimeout,
    };

    /// <summary>
    /// Called before the start: records the current election timeout when the leases granted with a longer one have
    /// expired.
    /// </summary>
    public void RecordElectionTimeout(Instant at) => _timeoutAt = at;

    /// <inheritdoc/>
    public Instant RunOnce()
    {
        _mailbox.TakeAll(_taken);
        foreach (var action in _taken)
        {
            action();
        }

        _taken.Clear();
        var now = _clock.Now;
        if (_tickAt <= now)
        {
            _tickAt = now.After(_options.ElectionTimeout);
            _table.Tick();
            Explain();
        }

        if (_timeoutAt <= now)
        {
            _timeoutAt = Instant.Never;
            Enqueue(RecordOf(_options.ElectionTimeout));
        }

        Membership.Publish(_table.View, _explained);
        ReportAddresses(_table.View);
        foreach (var action in _afterPublish)
        {
            action();
        }

        _afterPublish.Clear();
        while (_table.TryTakeHelloUpdate(out var update))
        {
            _transport.Send(update.To, StoreMessage.Of(update.Facts));
        }

        while (_table.TryTakeDisconnection(out var disconnection))
        {
            _transport.Disconnect(disconnection.Store, disconnection.Boot, disconnection.Reason);
        }

        return Instant.Min(_tickAt, _timeoutAt);
    }

    private void ReportAddresses(PeerView view)
    {
        if (ReferenceEquals(view, _addressesOf))
        {
            return;
        }

        _addressesOf = view;
        foreach (var store in _addresses.Keys.Except(view.Addresses.Keys).ToArray())
        {
            _addresses.Remove(store);
            _transport.SetAddresses(store, []);
        }

        foreach (var (store, addresses) in view.Addresses)
        {
            if (!_addresses.TryGetValue(store, out var known) || !known.AsSpan().SequenceEqual(addresses))
            {
                _addresses[store] = addresses;
                _transport.SetAddresses(store, addresses);
            }
        }
    }

    private void Explain()
    {
        var sentence = _table.Explain();
        if (!string.Equals(sentence, _explained, StringComparison.Ordinal))
        {
            _observer.OnWaiting(sentence);
        }

        _explained = sentence;
    }

    /// <summary>Adds the recovered bootstrap marker and configurations of a group.</summary>
    private void Recall(RecoveredGroup group)
    {
        if (group.Replica == ReplicaId.None)
        {
            return;
        }

        _table.Found(HighestGeneration(group));
        if (group.Bootstrap is not null)
        {
            _table.Bootstrapped(group.Group, group.Bootstrap, group.IsAdmitted);
        }

        if (RecoveredConfigurations.CommittedOf(group) is { } committed)
        {
            _table.Committed(group.Group, committed, group.Replica);
        }

        if (group.Configurations.Count > 0)
        {
            _table.Appended(group.Group, group.Configurations[^1].Configuration);
        }
        else if (group.Bootstrap is null
            && RecoveredConfigurations.Of(group) is [{ Index: 0, Configuration: { Members.Length: > 0 } first }])
        {
            // A leader's snapshot has brought the group's first configuration. It has no incarnations, so the replica
            // ignores its members until the table has recorded their stores.
            _table.Appended(group.Group, first);
        }
    }

    // Includes uncommitted configurations, because a recovery may have written them (I-36).
    private static ulong HighestGeneration(RecoveredGroup group)
    {
        var highest = group.Bootstrap?.RecoveryGeneration ?? 0;
        foreach (var snapshot in group.Snapshots)
        {
            highest = Math.Max(highest, snapshot.Configuration.Configuration.RecoveryGeneration);
        }

        foreach (var entry in group.Configurations)
        {
            highest = Math.Max(highest, entry.Configuration.RecoveryGeneration);
        }

        return highest;
    }

    private void Post(Action action) => _mailbox.Post(action);
}
