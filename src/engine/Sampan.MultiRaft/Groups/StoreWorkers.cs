using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Applying;
using Sampan.MultiRaft.Logs;
using Sampan.MultiRaft.Requests;
using Sampan.MultiRaft.Snapshots;
using Sampan.MultiRaft.Stores;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// The workers and dependencies that all replicas of a store share. Builds the workers; <see cref="MultiRaftStore"/>
/// assigns them to threads.
/// </summary>
internal sealed class StoreWorkers
{
    private static readonly TimeSpan _diskApplyDelay = TimeSpan.FromMilliseconds(100);

    private readonly StoreDependencies _dependencies;

    /// <summary>Creates workers that do not run yet.</summary>
    public StoreWorkers(StoreOptions options, StoreThreads threads, StoreDependencies dependencies)
    {
        _dependencies = dependencies;
        Options = options;
        Clock = new MonotonicClock(dependencies.Time);
        ProposalStages = new ProposalClock(dependencies.Observer, Clock);
        LogWriter = new LogWriter(options, dependencies.Log, dependencies.Transport, Clock);
        LogReader = new LogReader(dependencies.Log);
        SnapshotWorker = new SnapshotWorker(options, dependencies, LogWriter, Clock);
        ApplySteps MakeSteps(bool isAside) =>
            new(options, dependencies, Clock, ProposalStages, SnapshotWorker, isAside);
        ApplyWorker Make(string name, TimeSpan delay = default) =>
            new(name, Clock, MakeSteps, threads.ApplySlice) { Delay = delay };
        ApplyWorkers = new ApplyWorkers(
            [
                .. Enumerable.Range(0, threads.ApplyWorkers)
                    .Select(number => Make(number == 0 ? "apply-worker" : $"apply-worker-{number}")),
            ],
            [
                .. Enumerable.Range(0, threads.DiskApplyWorkers)
                    .Select(number => Make($"apply-disk-{number}", _diskApplyDelay)),
            ]);
        Views = new ViewReader(dependencies.DiskReads ?? dependencies.Completions, dependencies.Completions);
        Contacts = new ContactSummary(threads.GroupWorkers);
        Kept = new KeptEntries(threads.GroupWorkers);
        Commands = new CommandCheck(dependencies.Machines);
        Identity = new IdentityWorker(options, dependencies, LogWriter, Clock);
    }

    /// <summary>The settings.</summary>
    public StoreOptions Options { get; }

    /// <summary>The clock.</summary>
    public MonotonicClock Clock { get; }

    /// <summary>Measures the stages of proposals.</summary>
    public ProposalClock ProposalStages { get; }

    /// <summary>Makes writes durable.</summary>
    public LogWriter LogWriter { get; }

    /// <summary>Reads entries that are no longer in memory.</summary>
    public LogReader LogReader { get; }

    /// <summary>Applies entries to state machines.</summary>
    public ApplyWorkers ApplyWorkers { get; }

    /// <summary>Takes, sends and receives snapshots.</summary>
    public SnapshotWorker SnapshotWorker { get; }

    /// <summary>Reads the answers for other stores that state machines return as views.</summary>
    public ViewReader Views { get; }

    /// <summary>What the group workers know of the other stores.</summary>
    public ContactSummary Contacts { get; }

    /// <summary>The entries that the logs keep for members.</summary>
    public KeptEntries Kept { get; }

    /// <summary>The space of the log.</summary>
    public ILogSpace LogSpace => _dependencies.LogSpace;

    /// <summary>Refuses commands that a member does not know.</summary>
    public CommandCheck Commands { get; }

    /// <summary>
    /// Asks the replicas of a group on some stores whether they can serve, and returns the worst answer. It is set
    /// before the start. Without it, a learner is promoted when it has the log.
    /// </summary>
    public Func<GroupId, StoreId[], Task<ServingAnswer>>? AskLearners { get; set; }

    /// <summary>Exchanges identities with the other stores.</summary>
    public IdentityWorker Identity { get; }

    /// <summary>The known identities of the other stores.</summary>
    public StoreMembership Membership => Identity.Membership;

    /// <summary>Sends to other stores.</summary>
    public ITransport Transport => _dependencies.Transport;

    /// <summary>Completes the requests of services.</summary>
    public ICompletionQueue Completions => _dependencies.Completions;

    /// <summary>Receives events of the store.</summary>
    public IStoreEvents Observer => _dependencies.Observer;

    /// <summary>
    /// Whether the disk is full, for the log or for snapshots. Proposals are refused then. Any thread.
    /// </summary>
    public bool IsOutOfSpace => SnapshotWorker.IsOutOfSpace || LogWriter.MustSaveSpace;
}
