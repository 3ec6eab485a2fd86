using Microsoft.Extensions.Logging;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Watches;
using Sampan.Persistence;
using Sampan.Receivers;
using Sampan.Sending;
using Sampan.Server.Discovery;
using Sampan.Server.Gateways.Registry;

namespace Sampan.Server.Alarms;

/// <summary>Checks the applications under one root, and sends their alarms while this store leads.</summary>
internal sealed class RootAlarms : IAsyncDisposable
{
    private readonly AlarmKeys _keys;
    private readonly AlarmSender _sender;
    private readonly LostServices _lost;
    private readonly ServiceChecks _services;
    private readonly ISagaStorage _sagas;
    private readonly TimeProvider _time;

    /// <summary>Creates it for the groups of a store, which can be built later.</summary>
    public RootAlarms(
        string root,
        AlarmOrigin origin,
        StoreHost host,
        ISagaStorage sagas,
        TimeSpan requestTimeout,
        ILogger logger)
    {
        var time = _time = host.Time;
        (_keys, _sagas) = (new AlarmKeys(root), sagas);
        Root = root;

        // Two roots can have alarms with the same name.
        if (root is not StoreRegistry.Root)
        {
            origin = new(origin.Cluster + root, origin.Options + _keys.RootOption, origin.Page) { Root = root };
        }

        Receivers = new ReceiverList(origin, logger, time);
        Store = new StoreAlarms(_keys, host, requestTimeout, time);
        _sender = new AlarmSender(_keys, Store, () => Receivers.All, time, logger) { IsOfCluster = true };
        var registry = new StoreRegistry(host, time, root);
        _lost = new LostServices(registry, root, time, logger);
        _services = new ServiceChecks(_keys, _lost);
        Changes = new RevisionObservers(Store, registry, _services);
    }

    /// <summary>The beginning of the keys.</summary>
    public string Root { get; }

    /// <summary>The receivers.</summary>
    public ReceiverList Receivers { get; }

    /// <summary>The keys of alarms.</summary>
    public StoreAlarms Store { get; }

    /// <summary>Must get all changes of etcd's group.</summary>
    public IRevisionObserver Changes { get; }

    /// <summary>Begins to watch, and declares the job. The function creates further checks for each term.</summary>
    public StoreJob DeclareJob(StoreHost host, Func<IAlarmChecks[]> createChecks)
    {
        _lost.Start();
        return StoreJob.AsLeader(host, EtcdGroup.Id, "send alarms", term => _sender.RunAsync(
            [
                .. createChecks(), _services, new SagaChecks(_keys, Store.ReadViewAsync, _sagas, _time),
                new ConfigurationChecks(_keys, Store.ReadViewAsync, _time),
                new JobChecks(_keys, Store.ReadViewAsync, _time),
            ],
            term.Ended));
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _lost.DisposeAsync().ConfigureAwait(false);
        Receivers.Dispose();
    }
}
