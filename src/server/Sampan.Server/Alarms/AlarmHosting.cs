using Sampan.Discovery.Server.Registry;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Watches;
using Sampan.Receivers;
using Sampan.Sending;
using Sampan.Server.Discovery;
using Sampan.Server.Options;
using Sampan.Server.Parts;

namespace Sampan.Server.Alarms;

/// <summary>
/// The alarms of a store: their keys, the receivers, and the job that sends them while the store leads.
/// </summary>
internal sealed class AlarmHosting : ServerPart, IAsyncDisposable
{
    private readonly ServerMember _member;
    private readonly ReceiverList _receivers;
    private readonly AlarmFile? _file;
    private readonly AlarmSender _sender;
    private readonly LostServices _lost;
    private readonly ServiceChecks _services;
    private readonly TimeProvider _time;

    /// <summary>Creates it for the groups of a store, which can be built later.</summary>
    public AlarmHosting(ServerMember member, TimeSpan requestTimeout)
    {
        (_member, var options, var logs, var time) = (member, member.Options, member.Logs, member.Time);
        var groups = () => member.Host.Groups;
        _time = time;
        var logger = logs.CreateLogger("Sampan.Alarms");
        _receivers = new ReceiverList(OriginOf(options), logger, time);
        _file = options.AlarmFilePath.Length > 0 ? new AlarmFile(options.AlarmFilePath, _receivers, logger) : null;
        Keys = new StoreAlarms(groups, requestTimeout, time);
        _sender = new AlarmSender(StoreAlarms.Keys, Keys, () => _receivers.All, time, logger) { IsOfCluster = true };
        var registry = new StoreRegistry(groups, time);
        _lost = new LostServices(registry, StoreRegistry.Root, time, logger);
        _services = new ServiceChecks(_lost);
        Changes = new RevisionObservers(Keys, registry, _services);
    }

    /// <summary>The keys of alarms.</summary>
    public StoreAlarms Keys { get; }

    /// <summary>Must get all changes of etcd's group.</summary>
    public IRevisionObserver Changes { get; }

    /// <summary>Reads the receivers. Throws a <see cref="ServerFailedException"/> if their file is wrong.</summary>
    public override void Listen() => _file?.Open();

    /// <summary>Starts the jobs.</summary>
    public override Task StartAsync(CancellationToken cancellation)
    {
        var (jobs, host, queue, health) = (_member.Host.Jobs, _member.Host, _member.Queue.Store, _member.Cluster);
        _lost.Start();
        _ = jobs.Start(
            "send alarms",
            stopping => host.LeadAsync(
                EtcdGroup.Id,
                term => _sender.RunAsync(
                    [
                        new ProblemAlarms(health.Problems, health.IsUnreported, _time),
                        _services, new SagaChecks(Keys.ReadViewAsync, _time),
                        new ConfigurationChecks(Keys.ReadViewAsync, _time), new DeadLetterChecks(queue),
                        new BackupChecks(Keys.ReadAsync, _time),
                    ],
                    term.Ended),
                stopping));
        if (_file is not null)
        {
            jobs.StartPeriodic("read the receivers of alarms", AlarmFile.Interval, _file.CheckAsync);
        }

        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _lost.DisposeAsync().ConfigureAwait(false);
        _receivers.Dispose();
    }

    private static AlarmOrigin OriginOf(ServerOptions options)
    {
        var name = options.ClusterName.Length > 0 ? options.ClusterName : $"{options.ClusterId:x}";
        return options.ClientUrls is [var first, ..] && Uri.TryCreate(first, UriKind.Absolute, out var url)
            ? new AlarmOrigin(
                name,
                AlarmOrigin.OptionsOf(url),
                options.HasPage ? $"{url.Scheme}://{url.Authority}/ui/" : string.Empty)
            : new AlarmOrigin(name, Options: string.Empty);
    }
}
