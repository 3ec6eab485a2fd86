using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Etcd;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Watches;
using Sampan.Etcd.Runtime.Leases;
using Sampan.Etcd.Runtime.Maintenance;
using Sampan.Etcd.Users;
using Sampan.GroupAccess;
using Sampan.Grpc;
using Sampan.Health;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Delays;
using Sampan.Queue.Hosting;
using Sampan.Server.Alarms;
using Sampan.Server.Discovery;
using Sampan.Server.Endpoints;
using Sampan.Server.Health;
using Sampan.Server.KeyValues;
using Sampan.Server.Logging;
using Sampan.Server.Members;
using Sampan.Server.Options;
using Sampan.Server.Page;
using Sampan.Server.Queue;
using Sampan.Server.Stores;
using Sampan.Storage.Identity;
using Sampan.Store;

namespace Sampan.Server;

/// <summary>
/// A store with its services. One caller starts it once and stops it once. If it cannot start, it throws a
/// <see cref="ServerFailedException"/> with a message for an operator. A process can run several.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StoreServer : IAsyncDisposable
{
    private static readonly TimeSpan _drainTime = TimeSpan.FromSeconds(2);

    private readonly ServerOptions _options;
    private readonly MemoryBudget _memory = MemoryBudget.OfProcess();
    private readonly EtcdServiceOptions _etcdOptions;
    private readonly EtcdHosting _etcd;
    private readonly AlarmHosting _alarms;
    private readonly StoreDiscovery _discovery;
    private readonly StoreConsul? _consul;
    private readonly StoreKafka? _kafka;
    private readonly IReadOnlyList<HostedGroup> _groups;
    private readonly QueueStore _queue;
    private readonly GrpcUsers _users;
    private readonly TimeProvider _time;
    private readonly GuardedLogs _logs;
    private readonly ILogger _logger;
    private readonly OperatorText _text;
    private readonly StoreEvents _events;
    private readonly StoreHost _host;
    private readonly StoreJobs _jobs;
    private readonly HealthHosting _cluster;
    private readonly DurationHistogram _syncs = DurationHistogram.ForSyncs();
    private readonly DurationHistogram _dataSyncs = DurationHistogram.ForSyncs();
    private readonly GrpcHealth _health = new();
    private readonly ClientSockets _clients = new();
    private ClientTls? _clientTls;
    private CertificateWarnings? _certificates;
    private PeerRoundTrips? _roundTrips;
    private WebApplication? _web;
    private WebApplication? _metricsWeb;
    private ServerMetrics? _metrics;
    private bool _isStopped;

    /// <summary>
    /// Creates a server that uses the disks of this machine and does not run yet. Throws
    /// <see cref="ArgumentException"/> for an option that is out of range.
    /// </summary>
    public StoreServer(ServerOptions options, TimeProvider time, ILoggerFactory logs)
        : this(options, new OsFileSystem(), time, logs)
    {
    }

    /// <summary>
    /// Creates a server on another file system. It hosts etcd's group and those of <paramref name="moreGroups"/>.
    /// </summary>
    public StoreServer(
        ServerOptions options,
        IFileSystem files,
        TimeProvider time,
        ILoggerFactory logs,
        IReadOnlyList<HostedGroup>? moreGroups = null)
    {
        options.Validate();
        _options = options;
        var services = _memory.Fit(EtcdHosting.ServiceOptionsOf(options)) with
        {
            IsConnected = member => _host?.Transport?.IsConnected(new StoreId(member)) == true,
        };
        var regions = KeyValueGroups.CreateStore(_memory, options.Name, options.Zone);
        _logs = new GuardedLogs(logs);
        _logger = _logs.CreateLogger("sampan");
        var queue = QueueGroups.OptionsOf(options, services, new QueueLog(_logger, time));
        _queue = new QueueStore(queue, regions, files, options.DataPath, () => Host, time);
        IReadOnlyList<HostedGroup> hosted =
        [
            .. moreGroups ?? [], .. KeyValueGroups.Create(regions), .. QueueGroups.Create(_queue),
        ];
        _etcdOptions = services with
        {
            FindDiversion = isWrite => Host.Disk.FindDiversion(isWrite ? DiskState.Full : DiskState.Stopped),
            GuardRemovalAsync = (member, remove, ended) => Cluster.Removals.RunAsync(member, remove, ended),
            FindProblem = () => KeyValueGroups.ProblemOf(_host),
            MoreGroups = [.. hosted.Select(group => group.Id)],
            GroupsWithAllMembers = [.. hosted.Where(group => group.CopiesMembers).Select(group => group.Id)],
        };
        var registry = new StoreRegistry(() => _host?.Groups, time);
        _alarms = new AlarmHosting(options, () => _host?.Groups, _etcdOptions.RequestTimeout, _logs, time);
        _etcd = new EtcdHosting(
            _etcdOptions, options.HashInterval, new RevisionObservers(registry, _alarms.Changes), _logs, time);
        _groups = [_etcd.Group, .. hosted];
        _time = time;
        _users = new GrpcUsers(_etcdOptions, _etcd.Observers.Users, _etcd.Audit, time);
        var readers = new HttpReaders(
            _etcdOptions, _etcd.Observers.Users, _etcd.Audit, options.AreCertificatesUsers, time);
        _discovery = new StoreDiscovery(options, registry, readers, time, _logger);
        _consul = options.ConsulEndpoint is { } consul ? new StoreConsul(options, consul, time, _logs) : null;
        _kafka = options.KafkaEndpoint is { } kafka ? CreateKafka(kafka) : null;
        _text = new OperatorText(options.Members);
        var settings = StoreSettings.Of(options, time);
        _events = new StoreEvents(new Log(_logger, settings.Watch, _text, time));
        _host = new StoreHost(
            settings with { Store = _memory.Fit(settings.Store) },
            Declare(_groups),
            _events,
            new TimedFileSystem(files, _syncs.Add, time) { OnFullSync = _dataSyncs.Add },
            time)
        {
            EnsureGroupAsync = DemandAsync,
        };
        _jobs = _host.Jobs;
        _cluster = new HealthHosting(_host, () => regions.Replicas.State, _text.NameOf);
    }

    /// <summary>The options of the server.</summary>
    public ServerOptions Options => _options;

    /// <summary>Completes with the reason when the store failed. The caller must then stop the server.</summary>
    public Task<string> Failure => _events.Failure;

    /// <summary>
    /// Whether <see cref="Failure"/> completed because the cluster has removed this member. A restart does not help.
    /// </summary>
    public bool IsRemoved => _events.IsRemoved;

    /// <summary>Why this store may have no leader, as a sentence; null if no reason is known.</summary>
    public string? Complaint => _events.Obstacle;

    /// <summary>
    /// Whether the process runs only this server. The server then limits the growth of the heap, and logs long pauses.
    /// </summary>
    public bool OwnsProcess { get; init; }

    /// <summary>The memory of the process.</summary>
    internal IProcessMemory Memory { get; init; } = new ProcessMemory();

    /// <summary>The store.</summary>
    internal StoreHost Host => _host;

    /// <summary>The health of the cluster.</summary>
    internal HealthHosting Cluster => _cluster;

    /// <summary>The message queue.</summary>
    internal QueueStore Queue => _queue;

    /// <summary>The status of etcd's group; null if the group does not exist yet.</summary>
    public GroupStatus? Status =>
        _host.Groups?.TryGet(EtcdGroup.Id, out var group) == true ? group.Status : null;

    /// <summary>
    /// Completes when the cluster has stored this member's name and URLs, which requires a leader, or when the store
    /// stops. Completed until <see cref="StartAsync"/> returns.
    /// </summary>
    public Task Published { get; private set; } = Task.CompletedTask;

    /// <summary>
    /// Starts to listen at the ports, so that no other process can use them. It does not answer requests yet.
    /// <see cref="StartAsync"/> calls this if the caller did not.
    /// </summary>
    public void Listen()
    {
        if (_host.Transport is not null)
        {
            return;
        }

        try
        {
            _clientTls = StoreSettings.OpenClientTls(_options, _time, _logger);
            _host.Listen();
        }
        catch (InvalidDataException exception)
        {
            throw new ServerFailedException($"TLS for clients is not possible: {exception.Message}.", exception);
        }
        catch (ArgumentException exception) when (exception.InnerException is InvalidDataException cause)
        {
            throw StoreSettings.NoPeerTls(exception, cause);
        }
        catch (SocketException exception)
        {
            throw new ServerFailedException(
                ListenFailures.Explain(exception, "peer", _options.PeerEndpoint, "listen-peer-urls"), exception);
        }

        Invariant.Holds(_host.Transport is not null);
        _roundTrips = new PeerRoundTrips(_host.Transport);
        _certificates = new CertificateWarnings(_clientTls?.Certificates, _host.Transport.Certificates, _time, _logger);
        _clients.Listen(_options.ClientEndpoints, "client", "listen-client-urls");
        _clients.Listen(_options.MetricsEndpoints, "metrics client", "listen-metrics-urls");
        _discovery.Listen();
        _consul?.Listen();
        _kafka?.Listen();
    }

    /// <summary>Opens the data, starts the store, then its services.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        try
        {
            if (_options.IgnoredVariables.Count > 0)
            {
                Log.Ignored(_logger, string.Join(", ", _options.IgnoredVariables));
            }

            _alarms.Open();
            Listen();
            _host.Open();
            _clientTls?.Keep();
            Invariant.Holds(_host.Store is not null);
            var wasRemoved = _host.Store.WasRemoved(EtcdGroup.Id);
            if (wasRemoved && _host.Store.Groups.List().Count == 0)
            {
                throw new ServerFailedException(Removal.Explain(_options)) { IsRemoved = true };
            }

            _host.Store.Start();
            if (_options.IsNewCluster && !wasRemoved)
            {
                var members = StoreHost.VotersOn(_options.Members.Select(member => member.Id));
                await _host.Store.Groups.CreateAsync(EtcdGroup.Id, members, cancellation).ConfigureAwait(false);
            }

            (_web, _metricsWeb) = BuildPorts(_host.Store.Groups);
            await _web.StartAsync(cancellation).ConfigureAwait(false);
            if (_metricsWeb is not null)
            {
                await _metricsWeb.StartAsync(cancellation).ConfigureAwait(false);
            }

            if (_consul is not null)
            {
                await _consul.StartAsync(cancellation).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (FailureTexts.OfStart(exception, _text.AfterDamage, _text.Of) is { } reason)
        {
            throw new ServerFailedException(reason, exception);
        }
        catch (RaftException exception) when (_events.Failure.IsCompleted)
        {
            throw new ServerFailedException(await _events.Failure.ConfigureAwait(false), exception);
        }

        _discovery.Start();
        var path = Path.GetFullPath(_options.DataPath);
        _memory.Report(_logger, _options.QuotaBytes);
        var endpoints = _options.ClientEndpoints.Select(
            endpoint => _options.TlsClientEndpoints.Contains(endpoint) ? $"{endpoint} (TLS)" : $"{endpoint}");
        Log.Serving(_logger, string.Join(", ", endpoints), _options.Self.Id, path);
        StartJobs(_host.Store.Groups);
        _kafka?.Start(_host, _clientTls);
    }

    /// <summary>Returns the metrics in the format of Prometheus; none before the server has started.</summary>
    public Task<string> ReadMetricsAsync(CancellationToken cancellation) =>
        _metrics?.WriteAsync(cancellation) ?? Task.FromResult(string.Empty);

    /// <summary>
    /// Transfers the leadership of each group that this store leads and that has other members, so that they need no
    /// election. Returns when the transfers succeeded or failed. Call it before <see cref="StopAsync"/> if the other
    /// members continue to run.
    /// </summary>
    public Task HandOverAsync() => _host.HandOverAsync(CancellationToken.None);

    /// <summary>Stops the services, then the store. Pending requests are answered. Can be called again.</summary>
    public async Task StopAsync()
    {
        if (_isStopped)
        {
            return;
        }

        _isStopped = true;
        _health.Set(string.Empty, isServing: false);
        await _jobs.DisposeAsync().ConfigureAwait(false);
        if (_consul is not null)
        {
            // It uses the client port.
            await _consul.DisposeAsync().ConfigureAwait(false);
        }

        using var timeLimit = new CancellationTokenSource(_drainTime, _time);
        foreach (var web in new[] { _web, _metricsWeb }.OfType<WebApplication>())
        {
            await web.StopAsync(timeLimit.Token).ConfigureAwait(false);
            await web.DisposeAsync().ConfigureAwait(false);
        }

        await _discovery.DisposeAsync().ConfigureAwait(false);
        await _alarms.DisposeAsync().ConfigureAwait(false);
        _users.Dispose();
        _host.Dispose();
        _clients.Dispose();
        _kafka?.Dispose();
        if (_web is not null)
        {
            Log.Stopped(_logger);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StopAsync().ConfigureAwait(false);

    private static SampanGroups Declare(IReadOnlyList<HostedGroup> groups)
    {
        var declared = new SampanGroups();
        foreach (var group in groups)
        {
            declared.Add(group.Kind
                ?? new BytesRange(group.Id.Value, group.Last.Value, group.Machines) { Shared = group.Shared });
            if (group.StoreJob is { } job)
            {
                declared.AddJob($"serve group {group.Id}", job);
            }
        }

        return declared;
    }

    private (WebApplication Clients, WebApplication? Metrics) BuildPorts(IGroupDirectory directory)
    {
        var regions = KeyValueGroups.StoreOf(_host);
        var keyValues = regions is null ? null : new KeyValueMetrics(regions, directory);
        GrpcServiceDefinition[] services =
        [
            .. _groups.SelectMany(group => group.BuildServices(directory)),
            .. KeyValueGroups.BuildServices(
                _host, _queue, new KeyRights(_users), _etcd.Observers.Users, _etcdOptions.RequestTimeout),
        ];
        _metrics = new ServerMetrics(directory, _events, _syncs, _etcdOptions, services, _time)
        {
            Peers = _host.Transport,
            Regions = regions,
            KeyValues = keyValues,
            Kafka = _kafka?.Metrics,
            Queue = new QueueMetrics(_queue, _kafka),
            Store = _host.Store,
            RoundTrips = _roundTrips,
            DataSyncs = _dataSyncs,
            Leases = _etcd.Observers.Leases,
            Watches = _etcd.Observers.Watches,
            Changes = _etcd.Observers.Changes,
            Quota = _etcd.Observers.Quota,
            Memory = _etcd.Observers.Memory,
            Alarms = _etcd.Observers.Alarms,
            Certificates = _certificates,
            Problems = _cluster.Problems,
        };
        var health = new StoreHealth(_events, directory, _options.QuotaBytes, _time)
        {
            Quota = _etcd.Observers.Quota,
            Memory = _etcd.Observers.Memory,
            FindRefusal = () => _host.Refusal,
            FindLost = store => store.Value == _options.Self.Id || _host.Transport?.IsConnected(store) == true
                ? null
                : _text.Of(store.Value),
        };
        var http = new HttpEndpoints(
            _metrics, health, new ClusterEndpoints(_cluster, _options.Self.Id), _etcdOptions.RequestTimeout);
        var page = _options.HasPage ? new ClusterPage(new PageOrigins(_options, directory, _time)) : null;
        return (
            ClientPort.Build(
                _options, _memory, _clients, _clientTls, services, _health, page, _discovery.Before(http.AnswerAsync),
                _logs, _time),
            MetricsPort.Build(_options, _clients, _clientTls, http.AnswerAsync, _logs));
    }

    private StoreKafka CreateKafka(IPEndPoint endpoint)
    {
        var users = new KafkaUsers(_etcd.Observers.Users, _users, async cancellation =>
        {
            Invariant.Holds(_host.Groups is not null);
            await new GroupClient(EtcdGroup.Id, _host.Groups, _etcdOptions.RequestTimeout, _time)
                .ReadAsync(EtcdCodec.Encode(EtcdQueryKind.Status, []), ReadConsistency.Linearizable, cancellation)
                .ConfigureAwait(false);
        });
        return new StoreKafka(_options, endpoint, _queue, users, _memory.TotalBytes, _logger);
    }

    private Task DemandAsync(GroupId group, CancellationToken cancellation) => _host.Groups is { } groups
        ? GroupFounding.DemandAsync(
            groups,
            new GroupClient(EtcdGroup.Id, groups, _etcdOptions.RequestTimeout, _time),
            group,
            group == CatalogAccess.Id ? _etcdOptions : null,
            _text,
            cancellation)
        : throw new RaftException(RaftErrorCode.Stopped, RequestOutcome.NotApplied, "the store has not started");

    private void StartJobs(IGroupDirectory directory)
    {
        var etcd = new GroupClient(EtcdGroup.Id, directory, _etcdOptions.RequestTimeout, _time);
        var publisher = new MemberPublisher(_options, etcd, _logger);
        Published = _jobs.Start("publish the member", publisher.PublishAsync);
        var watch = new StoreWatch(_groups, directory, _events, _options.QuotaBytes, _time, _logger)
        {
            Quota = _etcd.Observers.Quota,
        };
        _jobs.StartPeriodic("watch the store", StoreWatch.Interval, watch.CheckAsync);
        StartProcessJobs(directory);
        Invariant.Holds(_host.Transport is not null);
        var members = new MemberWatch(directory, _options, _events, _text, _host.Transport, _time);
        _jobs.StartPeriodic("watch the members", MemberWatch.Interval, members.CheckAsync);
        _jobs.StartPeriodic(
            "end expired leases", LeaseExpiry.Interval, stopping => _etcd.Expiry.CheckAsync(directory, stopping));
        if (_options.Retention is { } retention)
        {
            var compaction = new AutoCompaction(retention, _etcdOptions.RequestTimeout, _time);
            _jobs.StartPeriodic(
                "compact the history",
                compaction.Interval,
                stopping => compaction.CheckAsync(directory, stopping));
        }

        if (_etcd.Observers.Hashes is { } hashes)
        {
            _jobs.StartPeriodic("compare the data of members", HashComparison.Interval, async stopping =>
            {
                if (await hashes.CheckAsync(directory, stopping).ConfigureAwait(false) is { } difference)
                {
                    _events.FailGroup(EtcdGroup.Id, difference);
                }
            });
        }

        _ = _jobs.Start("serve watches", stopping => _etcd.Observers.Watches.RunAsync(directory, _time, stopping));
        if (_roundTrips is not null)
        {
            _jobs.StartPeriodic("measure round trips", PeerRoundTrips.Interval, _roundTrips.SampleAsync);
        }

        if (_certificates is not null)
        {
            _jobs.StartPeriodic("watch certificates", CertificateWarnings.Interval, _certificates.CheckAsync);
            _cluster.Add(() => _certificates.FindProblems(_options.Name));
        }

        _cluster.Add(new MemberProblems(_host, _options.Name, _syncs).Find);
        _cluster.Add(new EtcdProblems(_etcd.Observers, _options, () => watch.DataBytes).Find);
        _cluster.Add(() => KeyValueGroups.FindProblems(_host, _options.Name));
        _cluster.Add(() => QueueLimits.FindProblems(QueueLimits.Get(_queue, _kafka)));
        _ = _jobs.Start("find problems", _cluster.RunAsync);
        _alarms.Start(_jobs, _host, _queue, _cluster);
        StartGroupJobs(directory);
    }

    private void StartProcessJobs(IGroupDirectory directory)
    {
        if (_options is { Retention: null, CompactsNearLimit: true })
        {
            var history = new HistoryWatch(directory, _options.QuotaBytes, _memory, _etcd.Observers.Memory, _logger);
            _jobs.StartPeriodic("limit the history", HistoryWatch.Interval, history.CheckAsync);
        }

        var memory = new MemoryWatch(_memory, Memory, _etcd.Observers.Memory, _time, _logger);
        _jobs.StartPeriodic("watch the memory", MemoryWatch.Interval, memory.CheckAsync);
        var idle = new IdleMemory(Memory, _options.ElectionTimeout);
        _jobs.StartPeriodic("return unused memory", IdleMemory.Interval, idle.CheckAsync);
        if (OwnsProcess)
        {
            _jobs.StartPeriodic("limit the heap", HeapPacer.Interval, new HeapPacer(Memory).CheckAsync);
            var pauses = new PauseWatch(Memory, _options.ElectionTimeout, _time, _logger);
            _jobs.StartPeriodic("report pauses", PauseWatch.Interval, pauses.CheckAsync);
        }
    }

    private void StartGroupJobs(IGroupDirectory directory)
    {
        var founding = new GroupFounding(_host, [.. _groups.Skip(1)], _etcd.Records, _time);
        _ = _jobs.Start(
            "decide on groups", stopping => _host.LeadAsync(EtcdGroup.Id, founding.DecideAsync, stopping));
        _ = _jobs.Start("create groups", founding.CreateAsync);
        var copy = new MemberCopy(
            [.. _groups.Where(group => group.Id != EtcdGroup.Id && group.CopiesMembers).Select(group => group.Id)],
            directory);
        _jobs.StartPeriodic("copy members to other groups", MemberCopy.Interval, copy.CheckAsync);
        _host.StartJobs();
        new QueueJobs(_queue, _host).Start();
        _ = _host.Jobs.Start("deliver delayed messages", new DelayJob(_queue, _logger).RunAsync);
        foreach (var group in _groups)
        {
            if (group.Problem is { } problem)
            {
                Log.PartMissing(_logger, problem);
            }

            if (group.LeaderJob is { } job)
            {
                _ = _jobs.Start(
                    $"lead group {group.Id}",
                    stopping => _host.LeadAsync(group.Id, term => job(directory, term.Ended), stopping));
            }
        }
    }
}
