using System.ComponentModel;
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
using Sampan.Server.Endpoints;
using Sampan.Server.Health;
using Sampan.Server.Members;
using Sampan.Server.Options;
using Sampan.Server.Page;
using Sampan.Server.Parts;
using Sampan.Server.Stores;
using Sampan.Store;
using Sampan.Transport;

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
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly StoreEvents _events;
    private readonly StoreHost _host;
    private readonly StoreJobs _jobs;
    private readonly ServerInstruments _instruments = new();
    private readonly GrpcHealth _health = new();
    private readonly ClientSockets _clients = new();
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
        Member = new ServerMember(options, files, new StoreClock(time), logs, moreGroups ?? []);
        (_options, _time, _logger) = (options, time, Member.Logger);
        (_host, _events, _jobs) = (Member.Host, Member.Host.Events, Member.Host.Jobs);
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
    public Action? Restart { get => Member.Restart; init => Member.Restart = value; }

    /// <summary>The memory of the process.</summary>
    internal IProcessMemory Memory { get; init; } = new ProcessMemory();

    /// <summary>The store.</summary>
    internal StoreHost Host => _host;

    /// <summary>The connections to other members; null before <see cref="Listen"/>.</summary>
    internal PeerTransport? Sockets => (_host.Transport as SocketNetwork)?.Sockets;

    /// <summary>The parts, and what they share.</summary>
    internal ServerMember Member { get; }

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
        if (Sockets is not null)
        {
            return;
        }

        try
        {
            Member.Tls = StoreSettings.OpenClientTls(_options, _time, _logger);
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
        _certificates = new CertificateWarnings(Member.Tls?.Certificates, Sockets.Certificates, _time, _logger);
        _clients.Listen(_options.ClientEndpoints, "client", "listen-client-urls");
        _clients.Listen(_options.MetricsEndpoints, "metrics client", "listen-metrics-urls");
        foreach (var part in Member.Parts)
        {
            part.Listen();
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
            Member.Tls?.Keep();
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

            _host.StartJobs();
            foreach (var part in Member.Parts)
            {
                await part.StartAsync(cancellation).ConfigureAwait(false);
                Member.Cluster.Add(part.FindProblems);
            }
        }
        catch (Exception exception)
            when (FailureTexts.OfStart(exception, Member.Text.AfterDamage, Member.Text.Of) is { } reason)
        {
            throw new ServerFailedException(reason, exception);
        }
        catch (RaftException exception) when (_events.Failure.IsCompleted)
        {
            throw new ServerFailedException(await _events.Failure.ConfigureAwait(false), exception);
        }

        var path = Path.GetFullPath(_options.DataPath);
        Member.Memory.Report(_logger, _options.QuotaBytes);
        var endpoints = _options.ClientEndpoints.Select(
            endpoint => _options.TlsClientEndpoints.Contains(endpoint) ? $"{endpoint} (TLS)" : $"{endpoint}");
        Log.Serving(_logger, string.Join(", ", endpoints), _options.Self.Id, path);
        StartJobs(_host.Store.Groups);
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
        await Task.WhenAll(Member.Parts.Select(part => part.StopAsync())).ConfigureAwait(false);
        using var timeLimit = new CancellationTokenSource(_drainTime, _time);
        foreach (var web in new[] { _web, _metricsWeb }.OfType<WebApplication>())
        {
            await web.StopAsync(timeLimit.Token).ConfigureAwait(false);
            await web.DisposeAsync().ConfigureAwait(false);
        }

        foreach (var part in Member.Parts)
        {
            (part as IDisposable)?.Dispose();
            if (part is IAsyncDisposable owner)
            {
                await owner.DisposeAsync().ConfigureAwait(false);
            }
        }

        _host.Dispose();
        _clients.Dispose();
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
        Invariant.Holds(_roundTrips is not null && _certificates is not null);
        GrpcServiceDefinition[] services =
        [
            .. Member.Groups.SelectMany(group => group.BuildServices(directory)),
            .. Member.Parts.SelectMany(part => part.BuildServices()),
        ];
        _metrics = new ServerMetrics(Member, services, _roundTrips, _certificates);
        var health = new StoreHealth(_events, directory, _options.QuotaBytes, _time)
        {
            Quota = Member.Etcd.Observers.Quota,
            Memory = Member.Etcd.Observers.Memory,
            FindRefusal = () => _host.Refusal,
            FindDiversion = () => _host.Disk.FindDiversion(DiskState.Full),
            FindLost = store => store.Value == _options.Self.Id || _host.Transport?.IsConnected(store) == true
                ? null
                : Member.Text.Of(store.Value),
        };
        var cluster = new ClusterEndpoints(Member.Cluster, _options.Self.Id);
        var http = new HttpEndpoints(_metrics, health, cluster, Member.Etcd.Options.RequestTimeout);
        var page = _options.HasPage ? new ClusterPage(new PageOrigins(_options, directory, _time)) : null;
        var answer = Member.Parts.Aggregate((RequestDelegate)http.AnswerAsync, (next, part) => part.Before(next));
        return (
            ClientPort.Build(
                _options, Member.Memory, _clients, Member.Tls, services, _health, page, answer, Member.Logs, _time),
            MetricsPort.Build(_options, _clients, Member.Tls, http.AnswerAsync, Member.Logs));
    }

    private void StartJobs(IGroupDirectory directory)
    {
        Invariant.Holds(Sockets is not null && _roundTrips is not null && _certificates is not null);
        var publisher = new MemberPublisher(_options, Member.Etcd.CreateClient(), _logger);
        Published = _jobs.Start("publish the member", publisher.PublishAsync);
        var members = new MemberWatch(directory, _options, _events, Member.Text, Sockets, _time);
        _jobs.StartPeriodic("watch the members", MemberWatch.Interval, members.CheckAsync);
        _jobs.StartPeriodic("measure round trips", PeerRoundTrips.Interval, _roundTrips.SampleAsync);
        _jobs.StartPeriodic("watch certificates", CertificateWarnings.Interval, _certificates.CheckAsync);
        Member.Cluster.Add(() => _certificates.FindProblems(_options.Name));
        Member.Cluster.Add(new MemberProblems(_host, _options.Name, Member.Syncs).Find);
        _ = _jobs.Start("find problems", Member.Cluster.RunAsync);
        StartProcessJobs();
        StartGroupJobs(directory);
    }

    private void StartProcessJobs()
    {
        var memory = new MemoryWatch(Member.Memory, Memory, Member.Etcd.Observers.Memory, _time, _logger);
        _jobs.StartPeriodic("watch the memory", MemoryWatch.Interval, memory.CheckAsync);
        var idle = new IdleMemory(Memory, _options.ElectionTimeout);
        _jobs.StartPeriodic("return unused memory", IdleMemory.Interval, idle.CheckAsync);
        if (OwnsProcess)
        {
            _jobs.StartPeriodic("limit the heap", HeapPacer.Interval, new HeapPacer(Memory).CheckAsync);
            var pauses = new PauseWatch(Memory, _options.ElectionTimeout, _time, _logger);
            _jobs.StartPeriodic("report pauses", PauseWatch.Interval, pauses.CheckAsync);
            Invariant.Holds(_metrics is not null);
            _jobs.StartPeriodic(
                "publish metrics",
                ServerInstruments.Interval,
                stopping => _instruments.UpdateAsync(text => _metrics.WriteAsync(text, stopping)));
        }
    }

    private void StartGroupJobs(IGroupDirectory directory)
    {
        var founding = new GroupFounding(_host, [.. Member.Groups.Skip(1)], Member.Etcd.Records, _time);
        _ = _jobs.Start(
            "decide on groups", stopping => _host.LeadAsync(EtcdGroup.Id, founding.DecideAsync, stopping));
        _ = _jobs.Start("create groups", founding.CreateAsync);
        var copy = new MemberCopy([.. Member.Etcd.Options.GroupsWithAllMembers], directory);
        _jobs.StartPeriodic("copy members to other groups", MemberCopy.Interval, copy.CheckAsync);
        foreach (var group in Member.Groups)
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
