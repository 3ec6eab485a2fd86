using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Grpc;
using Sampan.Health;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Operations;
using Sampan.Server.Endpoints;
using Sampan.Server.Health;
using Sampan.Server.Options;
using Sampan.Server.Parts;
using Sampan.Server.Stores;
using Sampan.Server.WebConsole;
using Sampan.Store;
using Sampan.Transport;

namespace Sampan.Server;

/// <summary>
/// A store with its services. One caller starts it once and stops it once. If it cannot start, it throws a
/// <see cref="ServerFailedException"/> with a message for an operator. A process can run several.
/// </summary>
internal sealed class StoreServer : IAsyncDisposable
{
    private static readonly TimeSpan _drainTime = TimeSpan.FromSeconds(2);

    private readonly ServerOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly StoreEvents _events;
    private readonly StoreHost _host;
    private readonly ClusterReadings _readings;
    private readonly ServerInstruments _instruments = new();
    private readonly GrpcHealth _health = new();
    private readonly ClientSockets _clients = new();
    private NameRights? _nameRights;
    private ClientPortTls? _tls;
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
        Core = new MemberCore(options, new StoreEnvironment { Files = files, Time = time }, new(), logs);
        Member = new ServerMember(Core, moreGroups ?? []);
        _options = options;
        _time = time;
        _logger = Core.Logger;
        _host = Core.Host;
        _events = Core.Host.Events;
        _readings = new ClusterReadings(Core);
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
    /// Whether the process runs only this server. The server then limits the growth of the heap, logs long pauses, and
    /// publishes its metrics in the meter <c>Sampan.Server</c>.
    /// </summary>
    public bool OwnsProcess { get; init; }

    /// <summary>
    /// Called when a restart would repair the member and is safe. It must not wait. The owner then calls
    /// <see cref="HandOverAsync"/>, stops this server, and starts a new one. If it is null, an administrator must act.
    /// </summary>
    public Action? Restart { get => Core.Restart; init => Core.Restart = value; }

    /// <summary>What the console can show, if <see cref="ServerOptions.HasPage"/> is set.</summary>
    public ConsoleViews Views { get; init; } = ConsoleViews.Standard;

    /// <summary>The memory of the process.</summary>
    internal IProcessMemory Memory { get; init; } = new ProcessMemory();

    /// <summary>The store.</summary>
    internal StoreHost Host => _host;

    /// <summary>The connections to other members; null before <see cref="Listen"/>.</summary>
    internal PeerTransport? Sockets => (_host.Transport as SocketNetwork)?.Sockets;

    /// <summary>What the parts share.</summary>
    internal MemberCore Core { get; }

    /// <summary>The parts.</summary>
    internal ServerMember Member { get; }

    /// <summary>The status of etcd's group; null if the group does not exist yet.</summary>
    public GroupStatus? Status => _host.StatusOf(EtcdGroup.Id);

    /// <summary>
    /// Completes when the cluster has stored this member's name and URLs, which requires a leader, or when the store
    /// stops. Completed until <see cref="StartAsync"/> returns.
    /// </summary>
    public Task Published => Member.Published;

    /// <summary>
    /// Starts to listen at the ports, so that no other process can use them. It does not answer requests yet.
    /// <see cref="StartAsync"/> calls this if the caller did not.
    /// </summary>
    public void Listen()
    {
        if (Sockets is not null)
        {
            return;
        }

        try
        {
            _tls = StoreSettings.OpenClientTls(_options, _time, _logger);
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

        Invariant.Holds(Sockets is not null);
        _roundTrips = new PeerRoundTrips(Sockets);
        _clients.Listen(_options.ClientEndpoints, "client", "listen-client-urls");
        _clients.Listen(_options.MetricsEndpoints, "metrics client", "listen-metrics-urls");
        foreach (var part in Member.Parts)
        {
            part.Listen(_tls);
        }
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

            Listen();
            _host.Open();
            _tls?.Keep();
            await Member.StartStoreAsync(cancellation).ConfigureAwait(false);
            (_web, _metricsWeb) = BuildPorts(_host.Groups);
            await _web.StartAsync(cancellation).ConfigureAwait(false);
            if (_metricsWeb is not null)
            {
                await _metricsWeb.StartAsync(cancellation).ConfigureAwait(false);
            }

            await Member.StartPartsAsync(cancellation).ConfigureAwait(false);
        }
        catch (Exception exception)
            when (FailureTexts.OfStart(exception, Core.Text.AfterDamage, Core.Text.Of) is { } reason)
        {
            throw new ServerFailedException(reason, exception);
        }
        catch (RaftException exception) when (_events.Failure.IsCompleted)
        {
            throw new ServerFailedException(await _events.Failure.ConfigureAwait(false), exception);
        }

        var path = Path.GetFullPath(_options.DataPath);
        Core.Memory.Report(_logger, _options.QuotaBytes);
        var endpoints = _options.ClientEndpoints.Select(
            endpoint => _options.TlsClientEndpoints.Contains(endpoint) ? $"{endpoint} (TLS)" : $"{endpoint}");
        Log.Serving(_logger, string.Join(", ", endpoints), _options.Self.Id, path);
        Member.StartJobs();
        _host.Jobs.Start(DeclareProcessJobs());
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
        await Member.StopAsync().ConfigureAwait(false);
        using var timeLimit = new CancellationTokenSource(_drainTime, _time);
        foreach (var web in new[] { _web, _metricsWeb }.OfType<WebApplication>())
        {
            await web.StopAsync(timeLimit.Token).ConfigureAwait(false);
            await web.DisposeAsync().ConfigureAwait(false);
        }

        await Member.DisposeAsync().ConfigureAwait(false);
        _host.Dispose();
        _clients.Dispose();
        _nameRights?.Dispose();
        if (_web is not null)
        {
            Log.Stopped(_logger);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);

        // An exporter reads the last values after the stop.
        _instruments.Dispose();
    }

    private (WebApplication Clients, WebApplication? Metrics) BuildPorts(IGroupDirectory directory)
    {
        Invariant.Holds(_roundTrips is not null);
        var sessions = new ConsoleSessions(Core, Member.Etcd.Observers.Users);
        GrpcServiceDefinition[] console =
            _options.HasPage ? [new ConsoleService(Core, Member.Etcd, Views, sessions, _readings).Build()] : [];
        GrpcServiceDefinition[] services = [.. Member.BuildServices(), .. console];
        _metrics = new ServerMetrics(Member, services, _roundTrips);
        _readings.Metrics = _metrics;
        var health = new StoreHealth(_events, directory, _options.QuotaBytes, _time)
        {
            Quota = Member.Etcd.Observers.Quota,
            Memory = Member.Etcd.Observers.Memory,
            FindRefusal = () => _host.Refusal,
            FindDiversion = () => _host.Disk.FindDiversion(DiskState.Full)
                ?? (Member.Etcd.Observers.Users.IsAwaited ? "this member waits for its users" : null),
            FindLost = store => _host.CanReach(store) ? null : Core.Text.Of(store.Value),
        };
        var cluster = new ClusterEndpoints(Core.Cluster, Core.Regions, _options.Self.Id)
        {
            Process = _host.NextRandom(),
            HasAlarmFile = _options.AlarmFilePath.Length > 0,
        };
        var http = new HttpEndpoints(_metrics, health, cluster, Member.Etcd.Options.RequestTimeout);
        var rights = _nameRights = new NameRights(Core, Member.Etcd);
        RequestDelegate guarded = request => http.AnswerAsync(request, rights);
        var requests = new ConsoleRequests(Core, Member.Etcd, sessions, _readings, rights);
        var page = _options.HasPage ? new ClusterPage(new PageOrigins(_options, _readings), requests) : null;
        var answer = Member.Parts.Aggregate(guarded, (next, part) => part.Before(next));
        return (
            ClientPort.Build(Core, _clients, _tls, services, _health, page, answer),
            MetricsPort.Build(_options, _clients, _tls, request => http.AnswerAsync(request, rights: null), Core.Logs));
    }

    private IEnumerable<StoreJob> DeclareProcessJobs()
    {
        Invariant.Holds(_roundTrips is not null && _metrics is not null);
        var memory = new MemoryWatch(Core.Memory, Memory, Member.Etcd.Observers.Memory, _time, _logger)
        {
            TakeResponseBytes = Core.Responses.TakePeakBytes,
        };
        var idle = new IdleMemory(Memory, _options.ElectionTimeout);
        yield return StoreJob.Every(PeerRoundTrips.Interval, "measure round trips", _roundTrips.SampleAsync);
        yield return StoreJob.Every(MemoryWatch.Interval, "watch the memory", memory.CheckAsync);
        yield return StoreJob.Every(IdleMemory.Interval, "return unused memory", idle.CheckAsync);
        yield return StoreJob.Every(
            MemberResources.Interval,
            "count inodes",
            _ => Core.Resources.NoteAsync(DiskUsage.ReadInodes(_options.DataPath)));
        if (OwnsProcess)
        {
            var pauses = new PauseWatch(Memory, _options.ElectionTimeout, _time, _logger);
            yield return StoreJob.Every(HeapPacer.Interval, "limit the heap", new HeapPacer(Memory).CheckAsync);
            yield return StoreJob.Every(PauseWatch.Interval, "report pauses", pauses.CheckAsync);
            yield return StoreJob.Every(ServerInstruments.Interval, "publish metrics", stopping =>
                _instruments.UpdateAsync(text => _metrics.WriteAsync(text, stopping)));
        }
    }
}
