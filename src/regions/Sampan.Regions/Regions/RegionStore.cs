using Sampan.Base;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Agents;
using Sampan.Regions.Backups;
using Sampan.Regions.Earlier;
using Sampan.Regions.Health;
using Sampan.Regions.Outbox;
using Sampan.Regions.Protocol;
using Sampan.Regions.Recovery;
using Sampan.Regions.Storage;
using Sampan.Regions.Transactions;
using Sampan.RocksDb;
using Sampan.RocksDb.WriteBack;
using Sampan.Routing;

namespace Sampan.Regions;

/// <summary>What the regions of a store share: their database, and the jobs that work on them.</summary>
internal sealed class RegionStore : IDisposable
{
    /// <summary>The folder of the database in the data directory.</summary>
    public const string Folder = "regions";

    // A crash loses what was not flushed, and the store applies it again from the log. So these limit the time of a
    // start. Each flush creates a file, and small files make RocksDB compact more often. So a flush is due a little
    // before a write-back table is full, instead of just after it.
    private const long FlushBytes = 52 << 20;
    private static readonly TimeSpan _flushInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan _checkInterval = TimeSpan.FromSeconds(1);

    // How long a request of a job may take. Afterwards the job begins again.
    private static readonly TimeSpan _requestTimeout = TimeSpan.FromSeconds(5);

    private readonly KeyValueOptions _options;
    private string _dataPath = string.Empty;
    private KeyValueStore? _client;
    private (IFileSystem Files, PointFile? Point)? _opened;
    private (long Bytes, long Timestamp) _flushed;

    /// <summary>Creates it for a store that is not open yet.</summary>
    public RegionStore(KeyValueOptions options)
    {
        options.Validate();
        _options = options;
        Database = new RegionDatabase(options.OpenStorage ?? OpenRocksDb) { FailsAlone = options.FailsAlone };
        Space = new DiskSpace(folder => DiskSpace.FreePartOf(options.ReadUsage(folder)));
        Problem = options.FindProblem();
        Undo = new UndoStorage(Database);
        Machines = new DurableRegions(Undo) { Problem = Problem, Database = Database };
    }

    /// <summary>
    /// Why this store cannot have regions of keys, and what to do; null if it can. These replicas are then stopped with
    /// their data unchanged, and it refuses requests for keys. Its other groups run, also placement and queue regions.
    /// </summary>
    public string? Problem { get; }

    /// <summary>The disk with the database.</summary>
    public DiskSpace Space { get; set; }

    /// <summary>Counts each request of a client for a metric; null if nothing does. Any thread calls it.</summary>
    public Action<RegionRequest>? Measured { get; set; }

    /// <summary>The database.</summary>
    public RegionDatabase Database { get; }

    /// <summary>The database as the regions use it.</summary>
    public UndoStorage Undo { get; }

    /// <summary>Keeps the point from which a recovery of a learner continues; null before the store runs.</summary>
    public RecoveryPoints? Points { get; private set; }

    /// <summary>Where the regions are.</summary>
    public RegionReplicas Replicas { get; } = new();

    /// <summary>The first revisions of regions that a restored cluster creates.</summary>
    public FirstRevisions FirstRevisions { get; } = new();

    /// <summary>The topics for the messages of writes; null if this store has no message queue.</summary>
    public IOutboxTopics? Topics { get; set; }

    /// <summary>
    /// Runs before a rescue makes keys available that may have lost writes. If it fails, it is retried.
    /// </summary>
    public Func<KeyRange, CancellationToken, Task> PrepareRescueAsync { get; set; } = (_, _) => Task.CompletedTask;

    /// <summary>Completes the writes of callers that have crashed; null before the store runs.</summary>
    public AbandonedWrites? Abandoned { get; private set; }

    /// <summary>Finds replicas that differ; null before the store is open.</summary>
    public RegionComparison? Comparison { get; private set; }

    /// <summary>Says when the goals of regions change.</summary>
    public GoalSignal Goals { get; } = new();

    /// <summary>Whether a region of this store begins at a key, because the key-value store was split.</summary>
    public bool HasBoundary => Machines.All.Any(region => region.Value.Report.Range is { Start.IsEmpty: false });

    /// <summary>Whether a region of this store has had a step of a write across regions.</summary>
    public bool HasSteps => Machines.All.Any(region => region.Value.Deadlines.HasHadRows);

    /// <summary>The state machines.</summary>
    public DurableRegions Machines { get; }

    /// <summary>Returns how many files the database keeps open, in a process that may open this many.</summary>
    public static int OpenFilesOf(long limit) => (int)Math.Clamp(limit / 8, 64, 4096);

    /// <summary>Returns the client that the application shares. Any thread.</summary>
    public KeyValueStore EnsureClient(Func<KeyValueStore> create) =>
        LazyInitializer.EnsureInitialized(ref _client, create);

    /// <summary>Opens the database in the data directory of the store, if it exists.</summary>
    public void Open(string dataPath, IFileSystem files, TimeProvider time)
    {
        _dataPath = dataPath;
        _flushed = (0, time.GetTimestamp());
        Database.Locate(Path.Combine(dataPath, Folder), files, time, opens: Problem is null);
        _opened = (files, PointFile.Read(files, dataPath));
        Undo.IsOn = _opened.Value.Point is not null;
        try
        {
            Undo.Load();
        }
        catch (FileSystemException) when (Database.Damage is not null)
        {
            // The store continues without a recovery point, until it has replaced its database.
        }
        catch (RaftException) when (Database.Damage is not null)
        {
            // A scan reports damage in this way.
        }
    }

    /// <summary>Lets other stores ask for the hashes of regions, and for recovery points.</summary>
    public void AddAnswers(StoreHost host)
    {
        Comparison = new RegionComparison(host, this);
        host.Questions.Answer(Question.Regions, _ => Survivors.DescribeRegions(host));
        host.Questions.Answer(Question.GivenUp, reader => GivenUpReplicas.Answer(Replicas.State, reader));
        host.Questions.Answer(Question.Usage, _ => UsageCounters.Of(host).Encode());
        host.Questions.Answer(Question.LastEntry, host.Replicas.DescribeLastEntry);
        host.Questions.AnswerLater(Question.WholeLog, reader => host.Replicas.ApplyWholeLogAsync(new(reader.UInt64())));
        host.Questions.AnswerLater(Question.RegionHash, Comparison.AnswerAsync);
        host.Questions.AnswerLater(Question.Outvoted, Comparison.AcceptVerdictAsync);
        host.Questions.AnswerLater(Question.Freeze, _ => Points?.AnswerAsync() ?? Task.FromResult<byte[]>([0]));
    }

    /// <summary>Returns why the disk has no space for a command of a client; null if it can be proposed.</summary>
    public RaftException? ObjectionTo(ReadOnlySpan<byte> command) =>
        Space.Objection() is { } objection && RegionFormat.NeedsSpace(command)
            && !(Space.FreePart >= DiskSpace.RenewalsFreePartMin && RegionFormat.IsRenewal(command))
            ? objection
            : null;

    /// <summary>Declares the jobs that report, change and flush the regions, and that decide on them.</summary>
    /// <param name="host">The store, which has started.</param>
    /// <param name="queue">Its message queue; null if it has none.</param>
    public IEnumerable<StoreJob> DeclareJobs(StoreHost host, IPlacedQueue? queue)
    {
        _ = host.Jobs.Stopping.Register(Database.BeginStop);
        var regions = new RegionDirectory(group => new RegionChannel(group, host), _requestTimeout, host.Time);
        Abandoned = new AbandonedWrites(new RegionRouter(regions, _requestTimeout, host.Time), host.Time);
        Invariant.Holds(_opened is not null);
        Points = new RecoveryPoints(host, this, _opened.Value.Files, _opened.Value.Point);
        var agent = new RegionAgent(
            host, this, new RegionReporter(host, this, _options, queue), _requestTimeout, queue);
        var meter = new UsageMeter(host, Replicas);
        return
        [
            StoreJob.Every(_checkInterval, "flush the keys", _ => FlushAsync(host)),
            new("manage regions", agent.CheckAsync) { Interval = () => agent.Interval, NextChange = () => Goals.Next },
            .. new RegionTimers(host, this, _requestTimeout).DeclareJobs(Abandoned),
            new UpgradeRecord(host, Replicas, _requestTimeout).DeclareJob(),
            StoreJob.Every(SpaceRecovery.Interval, "free the space of keys", new SpaceRecovery(this, host).CheckAsync),
            .. Comparison?.DeclareJobs(_options.ComparisonInterval) ?? [],
            Points.DeclareJob(),
            meter.DeclareJob(),
            StoreJob.AsLeader(host, RegionNumber.Placement, "decide on regions", term =>
                new PlacementLeader(host, _options.Placement, Goals, term)
                {
                    Silence = agent.Silence,
                    Usage = () => meter.Usage,
                    Queue = queue,
                    Store = this,
                }.LeadAsync()),
        ];
    }

    /// <summary>Whether the bytes that were written since the previous flush, this long ago, need the next.</summary>
    public static bool IsFlushDue(long bytes, TimeSpan age) =>
        bytes >= FlushBytes || (bytes > 0 && age >= _flushInterval);

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var (_, region) in Machines.All)
        {
            region.Close();
        }

        Database.Dispose();
    }

    private CachedStorage OpenRocksDb(string folder)
    {
        var settings = new RocksDbOptions
        {
            Folder = folder,
            MemoryBytes = _options.MemoryBytes,
            OpenFilesMax = OpenFilesOf(OpenFiles.GetLimit()),
        };
        return new CachedStorage(WriteBackStorage.Open(settings), settings.RowCacheBytes);
    }

    // Throws when the database has failed, so that the store stops.
    private async Task FlushAsync(StoreHost host)
    {
        if (Database.Failed.IsCompletedSuccessfully)
        {
            throw await Database.Failed.ConfigureAwait(false);
        }

        var written = Database.WrittenBytes;
        if ((written > 0 || Machines.All.Any()) && Space.Check(_dataPath))
        {
            host.Events.OnDiskSpace(Space.Warning?.ToString());
        }

        var isDue = IsFlushDue(written - _flushed.Bytes, host.Time.GetElapsedTime(_flushed.Timestamp))
            || (written > _flushed.Bytes && Machines.HasUnflushed(host.SnapshotEntries));
        if (isDue && await TryFlushAsync(host).ConfigureAwait(false))
        {
            _flushed = (written, host.Time.GetTimestamp());
        }
    }

    private async Task<bool> TryFlushAsync(StoreHost host)
    {
        try
        {
            return await host.RunBlockingAsync("region-flush", Machines.TryFlush).ConfigureAwait(false);
        }
        catch (FileSystemException) when (!Database.Failed.IsCompleted)
        {
            // The database fails alone. It refuses writes from now on, so each replica stops at its next command.
            return false;
        }
    }
}
