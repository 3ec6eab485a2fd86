using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Backups;
using Sampan.Base;
using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Guarding;
using Sampan.Io;
using Sampan.Members;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Store;

namespace Sampan;

/// <summary>
/// A store in this process: a data directory with replicas of groups, and connections to the other stores. Any thread,
/// except that one caller starts and stops it.
/// </summary>
public sealed class SampanStore : IAsyncDisposable
{
    private readonly IFileSystem _files;
    private readonly SampanGroups _groups;
    private readonly StoreEvents _events;
    private readonly Log _log;
    private readonly StoreDrain _drain;
    private readonly Meter _instruments = new("Sampan");
    private readonly ConcurrentDictionary<ulong, object> _handles = new();
    private bool _hasStarted;
    private bool _isStopped;

    /// <summary>A store that does not run yet. The options are checked.</summary>
    internal SampanStore(SampanOptions options, SampanGroups groups, StoreEnvironment environment, ILoggerFactory logs)
    {
        options.Validate();
        Options = options;
        Time = environment.Time;
        _files = environment.Files;
        _groups = groups;
        var settings = EmbeddedSettings.Of(options, environment);
        _log = new Log(logs.CreateLogger("Sampan"), options.Cluster, settings.Watch);
        _events = new StoreEvents(_log, new ProposalStages(_instruments));
        Meter = new RequestMeter(_instruments, Time);
        Host = new StoreHost(settings, groups, _events, environment with
        {
            Files = new TimedFileSystem(_files, StoreInstruments.AddSyncs(_instruments), Time),
            Time = new Health.StoreClock(Time),
        });
        Guards = groups.Guards = new StateGuards(
            Host, options, environment, _log, () => [.. groups.Ranges.SelectMany(range => range.GuardedTypes)]);
        Routes = groups.Routes = new GroupRoutes(Host, options.RequestTimeout);
        var forwarded = new ForwardedWork(Host, Guards, options.RequestTimeout);
        Host.Questions.AnswerLater(
            Health.Question.Request, reader => forwarded.AnswerAsync(ForwardedRequest.TryRead(reader)));
        Presence = new GroupPresence(Host, options);
        Summaries = new StoreSummaries(Host, options, _files);
        _drain = new StoreDrain(Host, options, Summaries, Presence);
        Creation = new GroupCreation(Host, options, Summaries);
        Tenants = new DynamicCreation(Host, options, Summaries);
        StoreInstruments.Add(_instruments, this, _events);
        foreach (var range in groups.Ranges)
        {
            range.AddInstruments(_instruments);
        }
    }

    /// <summary>
    /// Starts a store and creates its groups, if they do not exist yet. Returns when the store has opened its data; it
    /// may not have a leader yet. Throws an <see cref="ArgumentException"/> for a wrong setting, and a
    /// <see cref="SampanException"/> if the store cannot start.
    /// </summary>
    /// <param name="options">The settings.</param>
    /// <param name="groups">Declares the groups, their states and commands.</param>
    /// <param name="logs">Receives log messages; null for none.</param>
    /// <param name="cancellation">Cancels the start.</param>
    public static async Task<SampanStore> StartAsync(
        SampanOptions options,
        Action<SampanGroups> groups,
        ILoggerFactory? logs = null,
        CancellationToken cancellation = default)
    {
        var declared = new SampanGroups();
        groups(declared);
        var store = new SampanStore(options, declared, new StoreEnvironment(), logs ?? NullLoggerFactory.Instance);
        var isStarted = false;
        try
        {
            store.Open();
            await store.StartAsync(cancellation).ConfigureAwait(false);
            isStarted = true;
            return store;
        }
        finally
        {
            if (!isStarted)
            {
                store.Stop();
            }
        }
    }

    /// <summary>The settings.</summary>
    public SampanOptions Options { get; }

    /// <summary>
    /// Completes with the reason, a sentence for an operator, if the store fails. Then stop the process.
    /// </summary>
    public Task<string> Failure => _events.Failure;

    /// <summary>
    /// Why this store may not work: the stores that it waits for, or the last refused connection. Null if no reason is
    /// known.
    /// </summary>
    public string? Obstacle => Creation.Obstacle ?? _events.Obstacle;

    /// <summary>The lower-level API of all groups on this store.</summary>
    public IGroupDirectory Raft => Host.Groups;

    /// <summary>Whether the store runs.</summary>
    internal bool IsStarted => Host.IsOpen && !_isStopped;

    /// <summary>The parts of the store.</summary>
    internal StoreHost Host { get; }

    /// <summary>Reaches the groups that this store is no member of.</summary>
    internal GroupRoutes Routes { get; }

    /// <summary>Asks all stores about their groups.</summary>
    internal StoreSummaries Summaries { get; }

    /// <summary>Creates the declared groups.</summary>
    internal GroupCreation Creation { get; }

    /// <summary>Creates groups at run time.</summary>
    internal DynamicCreation Tenants { get; }

    /// <summary>Checks and compares the states of the application.</summary>
    internal StateGuards Guards { get; }

    /// <summary>Finds the groups that this store should have, and readmits other stores.</summary>
    internal GroupPresence Presence { get; }

    /// <summary>Returns what the store uses instead of its transport; for tests that cut connections.</summary>
    internal Func<ITransport, ITransport> Intercept { get; init; } = static transport => transport;

    /// <summary>The clock.</summary>
    internal TimeProvider Time { get; }

    /// <summary>Measures the requests of callers.</summary>
    internal RequestMeter Meter { get; }

    /// <summary>Returns the only group with this kind of state.</summary>
    public Group<TState> Group<TState>()
        where TState : class, new() => Group<TState>(FindOnly<TState>().Value);

    /// <summary>Returns the number of the only group with this kind of state.</summary>
    internal GroupId FindOnly<TState>()
        where TState : class, new()
    {
        var ranges = _groups.Ranges.OfType<TypedRange<TState>>().ToArray();
        return ranges is [{ IsDynamic: false } only]
            ? new GroupId(only.First)
            : throw new InvalidOperationException(
                $"{(ranges.Length == 0 ? "No" : "More than one")} group has a state of type {typeof(TState).Name}. Add "
                + "it with AddGroup, or name the group's number.");
    }

    /// <summary>
    /// Returns a group. If this store is no member, commands and queries go to a store that is. If no store has the
    /// group yet, requests wait.
    /// </summary>
    public Group<TState> Group<TState>(ulong group)
        where TState : class, new() => (Group<TState>)_handles.GetOrAdd(
            group,
            static (number, store) => new Group<TState>(
                new GroupId(number), store, store._groups.CommandsOf<TState>(new GroupId(number))),
            this);

    /// <summary>Returns the groups with this kind of state that are created at run time.</summary>
    public Groups<TState> Groups<TState>()
        where TState : class, new() => _groups.Ranges.OfType<TypedRange<TState>>().FirstOrDefault(one => one.IsDynamic)
        is { } range
            ? new Groups<TState>(this, range)
            : throw new InvalidOperationException(
                $"No groups with a state of type {typeof(TState).Name} can be created. Declare them with AddGroups.");

    /// <summary>
    /// Saves the state of a group to a file, while commands are applied. It has all commands that have completed on any
    /// store. The command <c>sampan group restore</c> creates new stores from such files. An existing file is replaced
    /// only by a complete one. Throws a <see cref="RaftException"/> if this store has no state of the group or reaches
    /// no majority, and an <see cref="IOException"/> if the file cannot be written.
    /// </summary>
    // Otherwise a call with the token `default` would be ambiguous.
    [OverloadResolutionPriority(1)]
    public Task SaveAsync(ulong group, string path, CancellationToken cancellation = default) =>
        SaveAsync(group, path, ReadConsistency.Linearizable, cancellation);

    /// <summary>
    /// The same with a consistency. <see cref="ReadConsistency.Local"/> needs no other store, so the latest commands
    /// can be missing.
    /// </summary>
    public async Task SaveAsync(
        ulong group, string path, ReadConsistency consistency, CancellationToken cancellation = default)
    {
        var replica = new LocalChannel(new GroupId(group), Host).Group;
        if (consistency != ReadConsistency.Local)
        {
            await CurrentState.AwaitAsync(replica, new RequestRetries(Options.RequestTimeout, Time), cancellation)
                .ConfigureAwait(false);
        }

        await Host.Backups.SaveAsync(replica, _files, Path.GetFullPath(path), cancellation).ConfigureAwait(false);
    }

    /// <summary>The file system.</summary>
    internal IFileSystem Files => _files;

    /// <summary>
    /// Gives a store that has lost its disk a new member in each of its groups, and returns the number of these groups.
    /// Call it on another store, while that store runs. After a <see cref="RaftException"/>, call it again.
    /// </summary>
    public Task<int> ReadmitAsync(ulong store, CancellationToken cancellation = default) =>
        Presence.ReadmitAsync(store, cancellation);

    /// <summary>
    /// Chooses the state of this store for a group whose stores differ without a majority for one state. The other
    /// stores replace theirs. Throws a <see cref="RaftException"/> if this store has no such dispute.
    /// </summary>
    public Task KeepStateAsync(ulong group, CancellationToken cancellation = default) => StateChoice.RunAsync(
        Guards.Find(new GroupId(group)) ?? throw new RaftException(
            RaftErrorCode.InvalidRequest,
            RequestOutcome.NotApplied,
            $"Store {Options.Store} has no state of group {group}."),
        new RequestRetries(Options.RequestTimeout, Time),
        cancellation);

    /// <summary>
    /// Moves all groups off a store, which may be down, and returns their number. Call it on any store. After a
    /// <see cref="RaftException"/>, some groups remain; call it again when the cause is corrected.
    /// </summary>
    /// <param name="store">The store to empty.</param>
    /// <param name="to">The store that gets the groups; 0 for the stores with the fewest groups.</param>
    /// <param name="cancellation">Ends the call, but not the changes that have begun.</param>
    public Task<int> DrainAsync(ulong store, ulong to = 0, CancellationToken cancellation = default) =>
        _drain.RunAsync(store, to, cancellation);

    /// <summary>Describes the store, its groups and its connections, as text for an operator.</summary>
    public string Describe() => StoreDescription.Of(this);

    /// <summary>
    /// Replaces the addresses of the other stores, for settings that change while the store runs. Open connections
    /// continue. Its own address needs a restart. Throws an <see cref="ArgumentException"/> for a wrong address, or if
    /// the list has become empty.
    /// </summary>
    public void SetStores(IDictionary<ulong, string> stores)
    {
        var changed = Options with { Stores = stores };
        OptionRules.CheckChange(Options, changed);
        var peers = EmbeddedSettings.PeersOf(changed);
        Host.Transport?.SetPeers(peers);
        Summaries.Listed = peers;
        if (Host.IsOpen)
        {
            Host.Store.SetListed([.. peers.Select(peer => peer.Store)]);
        }
    }

    /// <summary>
    /// Transfers the leadership of each group that this store leads to another store, so that none waits for an
    /// election. Returns when this succeeded, or after an election timeout. Call it before the store stops.
    /// </summary>
    public Task HandOverAsync(CancellationToken cancellation = default)
    {
        Host.IsLeaving = true;
        return Host.HandOverAsync(cancellation);
    }

    /// <summary>
    /// Hands over the leadership, saves the states, and stops. Waiting requests are answered; their outcome says
    /// whether they may have been applied.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (!_isStopped)
        {
            await HandOverAsync().ConfigureAwait(false);
            await StopAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Opens the port and the data, so that no other process can use them.</summary>
    internal void Open()
    {
        OptionRules.CheckPort(Options);
        RestoredCluster.Check(Options, _files);
        if (!StoreBuilder.HasStore(_files, Options.FullDataPath))
        {
            OptionRules.CheckFirstStart(Options);
        }

        try
        {
            if (Host.Exclusion.Refusal is { } excluded)
            {
                throw new SampanException(excluded);
            }

            Host.Listen();
            Host.Open(Intercept);
            CopyCheck.Check(Options, _files, Host);
            Summaries.Mark.Open();
            Guards.Open();
        }
        catch (SocketException exception)
        {
            throw new SampanException(EmbeddedSettings.ExplainPort(Options, exception), exception);
        }
        catch (Exception exception) when (Explain(exception) is { } reason)
        {
            throw new SampanException(reason, exception);
        }

        RestoredCluster.CheckGroups(Options, _files, Host, Guards.Build);
    }

    /// <summary>Starts the store, and creates the declared groups that no store has.</summary>
    internal async Task StartAsync(CancellationToken cancellation)
    {
        Host.Store.Start();
        try
        {
            await Creation.StartAsync(cancellation).ConfigureAwait(false);
        }
        catch (RaftException exception) when (Explain(exception) is { } reason)
        {
            throw new SampanException(reason, exception);
        }

        _log.Started(
            Options.Store,
            Options.FullDataPath,
            Host.Transport?.Endpoint ?? "no port, because Stores is empty");
        var excluded = AppContext.GetData(ProjectFolder.Excluded) as string;
        if (ProjectFolder.Describe(_files, Options, excluded) is { } warning)
        {
            _log.StoreWarning(warning);
        }

        Host.StartJobs();
        Host.Jobs.Start(Guards.DeclareJobs());
        Host.Jobs.Start(DeclareSnapshotJobs());
        if (_groups.Ranges.Any(range => range is { IsDynamic: true, IsOfApplication: true }))
        {
            _ = Host.Jobs.Start(
                StoreJob.Every(2 * Options.ElectionTimeout, "find missing groups", Presence.CompareAsync));
            _ = Host.Jobs.Start(StoreJob.Every(2 * Options.ElectionTimeout, "finish new groups", Tenants.FinishAsync));
        }

        _hasStarted = true;
        if (Options.SpreadLeaders)
        {
            _ = Host.Jobs.Start(new StoreJob(
                "spread the leaders", stopping => LeaderSpread.RunAsync(Host, Options.ElectionTimeout, stopping)));
        }

        if (Options.Priorities.TryGetValue(Options.Store, out var priority))
        {
            var own = new OwnPriority(Host, priority, isHighest: priority == Options.Priorities.Values.Max());
            _ = Host.Jobs.Start(StoreJob.Every(Options.ElectionTimeout, "set the priority", own.RunAsync));
        }
    }

    /// <summary>Saves the states and stops the store, without a transfer of leadership. Can be called again.</summary>
    internal async Task StopAsync()
    {
        await EndJobsAsync().ConfigureAwait(false);
        Stop();
    }

    /// <summary>Saves the states, and then ends the jobs.</summary>
    internal async Task EndJobsAsync()
    {
        if (_hasStarted && !Failure.IsCompleted && !Host.Jobs.Stopping.IsCancellationRequested)
        {
            await Task.WhenAny(Guards.CloseAsync(), Failure).Unwrap().ConfigureAwait(false);
        }

        await Host.Jobs.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Stops a store whose jobs have ended or never began. Can be called again.</summary>
    internal void Stop()
    {
        if (_isStopped)
        {
            return;
        }

        _isStopped = true;
        Host.Dispose();
        Guards.Dispose();
        EndMetrics();
        _log.Stopped(Options.Store);
    }

    /// <summary>Removes the metrics from the process, which would otherwise keep the store in memory.</summary>
    internal void EndMetrics()
    {
        _instruments.Dispose();
        Meter.Dispose();
    }

    /// <summary>Why a group does not serve here until an operator acts; null if it does, or may soon.</summary>
    internal string? FailureOf(GroupStatus group) => group.Failure
        ?? (Guards.Find(group.Group)?.Trust.Now.Refusal is { Code: RaftErrorCode.Poisoned } final
            ? final.Reason
            : null);

    /// <summary>Releases the handle of a deleted group.</summary>
    internal void Forget(ulong group) => _handles.TryRemove(group, out _);

    /// <summary>Finds how the program declared a group; null if it did not.</summary>
    internal GroupRange? Find(GroupId group) => _groups.Find(group);

    private IEnumerable<StoreJob> DeclareSnapshotJobs()
    {
        if (_groups.Ranges.Any(range => range.HasDurableState))
        {
            yield return StoreJob.Every(Options.ElectionTimeout, "commit the states", Guards.OnDisk.CommitAsync);
            yield return StoreJob.Every(Options.ElectionTimeout, "delete old checkpoints", Guards.OnDisk.SweepAsync);
        }

        if (Options.SnapshotInterval > TimeSpan.Zero)
        {
            var timed = new TimedSnapshots(Host, _log);
            yield return StoreJob.Every(Options.SnapshotInterval, "take snapshots", timed.TakeAsync) with
            {
                IsDelayed = true,
            };
        }
    }

    private string? Explain(Exception exception) =>
        FailureTexts.OfStart(exception, Log.AfterDamageAtStart, static text => text) is { } reason
            ? ClusterText.Of(reason, Options.Cluster)
            : null;
}
