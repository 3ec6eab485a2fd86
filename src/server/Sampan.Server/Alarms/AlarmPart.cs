using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Watches;
using Sampan.Persistence;
using Sampan.Receivers;
using Sampan.Server.Discovery;
using Sampan.Server.Endpoints;
using Sampan.Server.Health;
using Sampan.Server.Options;
using Sampan.Server.Parts;

namespace Sampan.Server.Alarms;

/// <summary>
/// The alarms of a store: their keys, the receivers, and the job that sends them while the store leads.
/// </summary>
internal sealed class AlarmPart : ServerPart, IAsyncDisposable
{
    // The first root is the default, which also has the alarms about the cluster itself.
    private readonly WatchedRoots _roots;
    private readonly ServiceRoots? _services;
    private readonly UnwatchedRoots _unwatched;
    private readonly AlarmFile? _file;
    private readonly MemberCore _member;
    private readonly long _startTimestamp;

    /// <summary>Creates it for the groups of a store, which can be built later.</summary>
    public AlarmPart(MemberCore member)
    {
        (_member, var options, var time) = (member, member.Options, member.Time);
        var requestTimeout = member.Services.RequestTimeout;
        var logger = member.Logs.CreateLogger("Sampan.Alarms");
        _startTimestamp = time.GetTimestamp();
        var sagas = new ClusterStorage(member.Keys);
        _roots = new WatchedRoots(
            root => new RootAlarms(root, OriginOf(options), member.Host, sagas, requestTimeout, logger));
        var listed = options.MoreAlarmRoots ?? [];
        foreach (var root in listed.Prepend(StoreRegistry.Root).Distinct(StringComparer.Ordinal))
        {
            _roots.Add(root);
        }

        _services = options.MoreAlarmRoots is null ? new ServiceRoots(_roots, member.Host) : null;
        _unwatched = new UnwatchedRoots(_roots, _services, logger);
        _file = options.AlarmFilePath.Length > 0 ? new AlarmFile(options.AlarmFilePath, _roots, logger) : null;
        Changes = _services is null
            ? new RevisionObservers(_unwatched, _roots)
            : new RevisionObservers(_unwatched, _roots, _services);
    }

    /// <summary>Reads etcd keys on this member.</summary>
    public StoreAlarms Keys => _roots.All[0].Store;

    /// <summary>Must get all changes of etcd's group.</summary>
    public IRevisionObserver Changes { get; }

    /// <summary>Reads the receivers. Throws a <see cref="ServerFailedException"/> if their file is wrong.</summary>
    public override void Listen(ClientPortTls? tls) => _file?.Open();

    /// <inheritdoc/>
    public override IEnumerable<StoreJob> DeclareJobs()
    {
        var (host, queue, health) = (_member.Host, _member.Queue, _member.Cluster);
        yield return _roots.All[0].DeclareJob(host, () =>
        [
            new ProblemAlarms(health.Problems, health.IsUnreported, host.Time), new DeadLetterChecks(queue),
            new BackupChecks(Keys.ReadAsync, host.Time)
            {
                FirstWithin = _member.Options.FirstBackupWithin ?? TimeSpan.Zero,
                ExpectedFor = FindTimeOfExpectedBackups,
            },
            new LossChecks(() => queue.Regions.Replicas.State, Keys.ReadAsync),
        ]);
        foreach (var root in _roots.All.Skip(1))
        {
            yield return root.DeclareJob(host, () => []);
        }

        if (_services is not null)
        {
            yield return _services.DeclareJob();
        }

        if (_file is not null)
        {
            yield return StoreJob.Every(AlarmFile.Interval, "read the receivers of alarms", _file.CheckAsync);
        }
    }

    /// <inheritdoc/>
    public override IEnumerable<Problem> FindProblems() =>
        [.. _unwatched.FindProblems(_member.Options.Name), .. _file?.FindProblems(_member.Options.Name) ?? []];

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _roots.DisposeAsync();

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

    // A single member is often a developer's.
    private TimeSpan? FindTimeOfExpectedBackups()
    {
        var hasSeveralMembers = _member.Host.StatusOf(EtcdGroup.Id) is { Configuration.Members.Length: > 1 };
        return hasSeveralMembers && _member.Options.FirstBackupWithin is null
            ? _member.Time.GetElapsedTime(_startTimestamp)
            : null;
    }
}
