using System.Text;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Raft.Events;
using Sampan.Storage.Identity;
using Sampan.Storage.Recovery;

namespace Sampan.MultiRaft.Tests.Fixture;

/// <summary>A store that can be stopped and restarted with its log and snapshots.</summary>
internal sealed class HostUnderTest : IStateMachineFactory, ICommandCatalog, IStoreEvents, IAttachedFiles
{
    private readonly HostCluster _cluster;
    private readonly Func<StoreOptions, StoreOptions> _configure;
    private ulong _boots;
    private ulong _directories = 1;

    /// <summary>Creates and starts a store.</summary>
    public HostUnderTest(StoreId store, HostCluster cluster, Func<StoreOptions, StoreOptions> configure)
    {
        Store = store;
        _cluster = cluster;
        _configure = configure;
        Snapshots = new MemorySnapshotStorage(cluster.Manifests);
        Start();
    }

    /// <summary>The store.</summary>
    public StoreId Store { get; }

    /// <summary>Its transport in this process run.</summary>
    public LoopTransport Transport { get; private set; } = null!; // Set by Start, which the constructor calls.

    /// <summary>Its log.</summary>
    public MemoryLogStorage Log { get; private set; } = new();

    /// <summary>Its snapshots.</summary>
    public MemorySnapshotStorage Snapshots { get; private set; }

    /// <summary>Its state machines in this process run.</summary>
    public Dictionary<GroupId, ListMachine> Machines { get; } = [];

    /// <summary>The durable state of its next state machine; null for an in-memory one.</summary>
    public (IReadOnlyList<string> Commands, ulong AppliedIndex)? Durable { get; set; }

    /// <summary>
    /// Number of entries after which its state machines save their state as <see cref="Durable"/>; 0 if they are not of
    /// the kind <see cref="IDurableStateMachine"/>.
    /// </summary>
    public ulong SaveEvery { get; set; }

    /// <summary>The size that such a state machine reports.</summary>
    public long StateBytes { get; set; }

    /// <summary>Whether its new state machines are of the kind <see cref="IGuardedStateMachine"/>.</summary>
    public bool IsGuarded { get; set; }

    /// <summary>Whether such a state machine pauses with its next entries.</summary>
    public bool IsStorageBroken { get; set; }

    /// <summary>The group of this durable state machine; null for any group.</summary>
    public GroupId? DurableGroup { get; set; }

    /// <summary>The first words of the commands that its program knows from the next start on.</summary>
    public string[] Vocabulary { get; set; } = [];

    /// <inheritdoc/>
    public IReadOnlyList<CommandNames> Known =>
        Vocabulary.Length == 0 ? [] : [new CommandNames(new GroupId(1), new GroupId(9), Vocabulary)];

    /// <summary>The exception that new state machines throw when they install a snapshot; null for none.</summary>
    public Exception? InstallFault { get; set; }

    /// <summary>The groups whose state machine was deleted, once per deletion, over all process runs.</summary>
    public List<GroupId> Deleted { get; } = [];

    /// <summary>Exceptions for creating or deleting a group's state machine.</summary>
    public Dictionary<GroupId, Exception> MachineFaults { get; } = [];

    /// <summary>The attached files of its snapshots; null if they have none.</summary>
    public IAttachedFiles? Attached { get; set; }

    /// <summary>The time that its state machines take for a command.</summary>
    public TimeSpan ApplyCost { get; set; }

    /// <summary>The events of its replicas.</summary>
    public List<RaftEvent> Events { get; } = [];

    /// <summary>The stages of its proposals, if <see cref="MeasuresProposals"/>.</summary>
    public List<ProposalTimes> Applied { get; } = [];

    /// <summary>What happened to its snapshots.</summary>
    public List<SnapshotEventKind> SnapshotEvents { get; } = [];

    /// <inheritdoc/>
    public bool MeasuresProposals { get; set; }

    /// <summary>Its warnings.</summary>
    public List<string> Remarks { get; } = [];

    /// <summary>Its workers.</summary>
    public ManualRunner Runner { get; private set; } = null!; // Set by Start, which the constructor calls.

    /// <summary>The host.</summary>
    public MultiRaftStore Host { get; private set; } = null!; // Set by Start, which the constructor calls.

    /// <summary>Whether it runs.</summary>
    public bool IsRunning { get; private set; }

    /// <summary>The commands that its state machine of a group has applied.</summary>
    public IReadOnlyList<string> Commands(ulong group) => Machines[new GroupId(group)].Commands;

    /// <summary>The public handle of a group.</summary>
    public IRaftGroup Group(ulong group)
    {
        Assert.True(Host.TryGet(new GroupId(group), out var found));
        return found;
    }

    /// <summary>Starts or restarts the store.</summary>
    public void Start()
    {
        var boot = new BootId((Store.Value << 32) | ++_boots);
        Machines.Clear();
        Runner = new ManualRunner(_cluster.Time);
        var options = _configure(new StoreOptions
        {
            Store = Store,
            ClusterId = 1,
            Incarnation = new Incarnation(_directories, Store.Value),
            Boot = boot,
            Peers = [.. _cluster.Listed.Where(store => store != Store)],
        });
        Host = new MultiRaftStore(options, _cluster.Threads, new StoreDependencies
        {
            Log = Log,
            LogSpace = Log,
            Recovered = Log.Recover(),
            Snapshots = Snapshots,
            Transport = Transport = _cluster.Network.Join(Store, boot),
            Machines = this,
            Runner = Runner,
            Completions = _cluster.Completions,
            Time = _cluster.Time,
            Prng = new Prng(boot.Value),
            Observer = this,
        });
        Host.Start();
        IsRunning = true;
    }

    /// <summary>Stops the store. Its log and snapshots remain.</summary>
    public void Stop()
    {
        IsRunning = false;
        Host.Stop("the test stopped it");
    }

    /// <summary>Restarts the store with an empty data directory, as after the loss of its disk.</summary>
    public void Wipe(bool isRunning = true)
    {
        if (isRunning)
        {
            Stop();
        }

        _directories++;
        Log = new MemoryLogStorage();
        Snapshots = new MemorySnapshotStorage(_cluster.Manifests);
        Start();
    }

    /// <summary>
    /// Recovers the store while it is stopped: gives up the other stores of its groups. Returns the executed plan.
    /// </summary>
    public RecoveryPlan Recover()
    {
        Assert.False(IsRunning);
        var identity = new StoreIdentity
        {
            ClusterId = 1,
            Store = Store,
            Incarnation = new Incarnation(_directories, Store.Value),
        };
        var found = Log.Recover();
        var plan = RecoveryPlan.Make(
            identity,
            found.Groups,
            found.Records,
            group => group.Base.Index == 0 || group.Snapshots.Count > 0,
            wanted: null);
        if (plan.IsNeeded)
        {
            plan.WriteTo(Log);
        }

        return plan;
    }

    /// <inheritdoc/>
    public IStateMachine Create(GroupId group) => _cluster.Make(this, group);

    /// <inheritdoc/>
    public string? NameOf(GroupId group, ReadOnlyMemory<byte> command) =>
        Encoding.UTF8.GetString(command.Span).Split(' ')[0];

    /// <inheritdoc/>
    public void Delete(GroupId group) => _cluster.Delete(this, group);

    /// <inheritdoc/>
    public bool HasAttached(GroupId group) => Attached is not null;

    /// <inheritdoc/>
    public IAttachedSource? OpenAttached(GroupId group, ISnapshotSource snapshot) =>
        Attached?.OpenAttached(group, snapshot);

    /// <inheritdoc/>
    public IAttachedSink? ReceiveAttached(GroupId group, ISnapshotSource snapshot) =>
        Attached?.ReceiveAttached(group, snapshot);

    /// <inheritdoc/>
    public void OnRaftEvent(GroupId group, RaftEvent happened) => Events.Add(happened);

    /// <inheritdoc/>
    public void OnApplied(ProposalTimes times) => Applied.Add(times);

    /// <inheritdoc/>
    public void OnSnapshot(GroupId group, SnapshotEventKind happened) => SnapshotEvents.Add(happened);

    /// <inheritdoc/>
    public void OnRemark(string remark) => Remarks.Add(remark);
}
