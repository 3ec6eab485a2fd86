using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Peers;

namespace Sampan.MultiRaft.Tests.Peers;

/// <summary>
/// The part of a store that concerns its identity: its incarnation, a log whose records become durable on request, and
/// the peer table of its current process run.
/// </summary>
internal sealed class TestStore : IRecordLog
{
    private readonly Queue<StoreRecord> _underWay = new();
    private readonly List<StoreRecord> _durable = [];
    private readonly SortedDictionary<GroupId, Configuration> _bootstrapped = [];
    private readonly SortedDictionary<GroupId, Configuration> _committed = [];
    private readonly StoreId[] _listed;
    private ulong _boots;

    /// <summary>Creates a store with an empty directory.</summary>
    public TestStore(ulong id, ulong incarnation, params ulong[] listed)
    {
        Id = new StoreId(id);
        Incarnation = new Incarnation(incarnation, id);
        _listed = [.. listed.Select(store => new StoreId(store))];
        Table = Start();
    }

    /// <summary>The store.</summary>
    public StoreId Id { get; }

    /// <summary>Its incarnation.</summary>
    public Incarnation Incarnation { get; }

    /// <summary>Applies from the next restart on.</summary>
    public bool MayBeReadmitted { get; set; }

    /// <summary>The list of members of a server. Applies from the next restart on.</summary>
    public GroupId? MemberList { get; set; }

    /// <summary>Its peer table.</summary>
    public PeerTable Table { get; private set; }

    /// <summary>The boot ID of its process run.</summary>
    public BootId Boot => new((Id.Value << 32) + _boots);

    /// <summary>The number of records that are not durable yet.</summary>
    public int UnderWay => _underWay.Count;

    /// <summary>Records that are durable.</summary>
    public IReadOnlyList<StoreRecord> Durable => _durable;

    /// <inheritdoc/>
    public void Enqueue(StoreRecord record) => _underWay.Enqueue(record);

    /// <summary>Makes one record durable.</summary>
    public void PersistNext()
    {
        var record = _underWay.Dequeue();
        _durable.Add(record);
        Table.RecordDurable(record);
    }

    /// <summary>Makes all records durable.</summary>
    public void PersistAll()
    {
        while (UnderWay > 0)
        {
            PersistNext();
        }
    }

    /// <summary>
    /// Stops the store, and recovers it as the only member of a group. The records about other stores are no longer
    /// valid.
    /// </summary>
    public void Recover(GroupId group, ulong generation)
    {
        var own = new Member(new ReplicaId(Id.Value), Id, Incarnation, Member.DefaultPriority);
        _durable.Add(new StoreRecord
        {
            Kind = StoreRecordKind.RecoveryGeneration,
            RecoveryGeneration = generation,
            Incarnation = Incarnation,
        });
        _durable.AddRange(_durable
            .Where(record => record.Kind == StoreRecordKind.PeerIncarnation)
            .Select(record => record with { Incarnation = Incarnation.Unbound })
            .ToArray());
        _committed[group] = new Configuration(
            [own.Replica], [], [], [], autoLeave: false, [own], recoveryGeneration: generation);
        Restart();
    }

    /// <summary>Bootstraps a group with a durable marker.</summary>
    public void Bootstrap(GroupId group, Configuration initial)
    {
        _bootstrapped[group] = initial;
        Table.Bootstrapped(group, initial);
    }

    /// <summary>Commits a configuration.</summary>
    public void Commit(GroupId group, Configuration configuration, ulong? replica = null)
    {
        _committed[group] = configuration;
        Table.Committed(group, configuration, new ReplicaId(replica ?? Id.Value));
    }

    /// <summary>Appends a configuration to a group's log.</summary>
    public void Append(GroupId group, Configuration configuration) => Table.Appended(group, configuration);

    /// <summary>Opens a stream to another store. The messages of both are in transit.</summary>
    public void Open(TestStore other)
    {
        Table.Opened(new StoreConnection(other.Id, other.Boot, 1));
        other.Table.Opened(new StoreConnection(Id, Boot, 1));
    }

    /// <summary>Restarts the process. Records that are not durable are lost.</summary>
    public void Restart()
    {
        _underWay.Clear();
        _boots++;
        Table = Start();
    }

    /// <summary>
    /// Exchanges handshakes with another store in both directions. Returns whether both accepted. The necessary records
    /// become durable.
    /// </summary>
    public bool Meet(TestStore other)
    {
        var here = Ask(other);
        PersistAll();
        var there = other.Ask(this);
        other.PersistAll();
        Exchange(other);
        return here.IsAccepted == true && there.IsAccepted == true;
    }

    /// <summary>Decides about the current handshake of another store.</summary>
    public Reply Ask(TestStore other)
    {
        var reply = new Reply();
        Table.Decide(other.Table.View.Greet(Id), reply);
        return reply;
    }

    /// <summary>Delivers the messages between both stores. Messages for others are lost.</summary>
    public void Exchange(TestStore other)
    {
        for (var round = 0; round < 3; round++)
        {
            Table.Tick();
            Deliver(other);
            other.Table.Tick();
            other.Deliver(this);
            PersistAll();
            other.PersistAll();
        }
    }

    /// <summary>Delivers the messages of this store to another one.</summary>
    public void Deliver(TestStore other)
    {
        while (Table.TryTakeHelloUpdate(out var introduction))
        {
            if (introduction.To == other.Id)
            {
                other.Table.Introduced(new StoreConnection(Id, Boot, Number: 1), introduction.Facts);
            }
        }
    }

    private PeerTable Start()
    {
        var table = new PeerTable(
            new Handshake
            {
                Protocol = Handshake.NewestProtocol,
                ClusterId = 1,
                Store = Id,
                Incarnation = Incarnation,
                Boot = Boot,
                RecoveryGeneration = 0,
                RecordedReceiver = Incarnation.Unbound,
            },
            this,
            _durable,
            _listed)
        {
            MayBeReadmitted = MayBeReadmitted,
            MemberList = MemberList,
        };
        foreach (var (group, initial) in _bootstrapped)
        {
            var isAdmitted = _durable.Exists(
                record => record.Kind == StoreRecordKind.Admitted && record.Group == group);
            table.Bootstrapped(group, initial, isAdmitted);
        }

        foreach (var (group, configuration) in _committed)
        {
            table.Committed(group, configuration, new ReplicaId(Id.Value));
        }

        return table;
    }
}
