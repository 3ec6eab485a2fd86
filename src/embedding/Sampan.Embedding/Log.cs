using Microsoft.Extensions.Logging;
using Sampan.Composition;
using Sampan.Io;
using Sampan.Model;

namespace Sampan;

/// <summary>The log messages of an embedded store.</summary>
internal sealed partial class Log(ILogger logger, string cluster, WorkerThreadOptions watch) : IStoreLog
{
    /// <summary>What to do with a store that does not start because its data is damaged.</summary>
    public const string AfterDamageAtStart = "If no store has run in this directory, `dotnet publish` has copied a "
        + "part of the project's data: delete the directory, and name that of the project in the project file, as "
        + "<SampanDataFolder>. " + AfterDamageLater;

    private const string AfterDamageLater = "Unless a part of the data directory was only moved, replaced or is not "
        + "mounted, this copy of the data is lost: keep the directory as it is, and replace this store by a new one "
        + "with an empty directory (ReplaceMemberAsync).";

    private readonly ILogger _logger = logger;

    /// <inheritdoc/>
    public string AfterDamage => AfterDamageLater;

    /// <inheritdoc/>
    public string AfterMemory => "Give it more memory, and keep less in the states of its groups.";

    /// <inheritdoc/>
    public string Translate(string message) => ClusterText.Of(message, cluster);

    /// <inheritdoc/>
    public string NameOf(StoreId store) => $"store {store}";

    /// <inheritdoc/>
    public void Connected(StoreId store, string address) => Connected(store.Value, address);

    /// <inheritdoc/>
    public void Lost(StoreId store, string reason) => Lost(store.Value, reason);

    /// <inheritdoc/>
    public void DiskSpace(string? warning)
    {
        if (warning is null)
        {
            EnoughSpace();
        }
        else
        {
            LittleSpace(warning);
        }
    }

    /// <inheritdoc/>
    public void Slow(string worker) => Slow(worker, watch.SlowCallLimit.TotalMilliseconds);

    /// <inheritdoc/>
    public void Stalled(string worker) => Stalled(worker, watch.StallLimit.TotalMilliseconds);

    /// <inheritdoc/>
    public void Certificates(string? problem)
    {
        if (problem is null)
        {
            CertificatesChanged();
        }
        else
        {
            CertificatesRefused(problem);
        }
    }

    [LoggerMessage(
        10000, LogLevel.Information, "store {Store} has started; data in {Path}, other stores connect to {Address}")]
    public partial void Started(ulong store, string path, string address);

    [LoggerMessage(10001, LogLevel.Information, "store {Store} has stopped")]
    public partial void Stopped(ulong store);

    [LoggerMessage(10002, LogLevel.Information, "group {Group}: {Leader} leads in term {Term}")]
    public partial void Leader(ulong group, string leader, ulong term);

    [LoggerMessage(10003, LogLevel.Warning, "{Warning}")]
    public partial void StoreWarning(string warning, Exception? cause = null);

    [LoggerMessage(10090, LogLevel.Error, "group {Group}: {Problem}")]
    public partial void StateProblem(ulong group, string problem, Exception? cause);

    [LoggerMessage(10004, LogLevel.Warning, "{Reason}")]
    public partial void Waiting(string reason);

    [LoggerMessage(10005, LogLevel.Information, "this store is active in its groups")]
    public partial void Active();

    [LoggerMessage(10060, LogLevel.Warning, "{Warning}")]
    public partial void LittleSpace(string warning);

    [LoggerMessage(10061, LogLevel.Information, "the disk has enough free space for the key-value store again")]
    public partial void EnoughSpace();

    [LoggerMessage(10070, LogLevel.Warning, "{Reason}")]
    public partial void Diverted(string reason);

    [LoggerMessage(10071, LogLevel.Information, "This store leads groups and serves clients again")]
    public partial void DiversionEnded();

    [LoggerMessage(10006, LogLevel.Error, "{Found}")]
    public partial void Damage(string found);

    [LoggerMessage(10007, LogLevel.Information, "connected to store {Store} at {Address}")]
    public partial void Connected(ulong store, string address);

    [LoggerMessage(10008, LogLevel.Warning, "lost the connection to store {Store}: {Reason}")]
    public partial void Lost(ulong store, string reason);

    [LoggerMessage(10009, LogLevel.Warning, "the connection between {Whom} and this store was refused: {Reason}")]
    public partial void Refused(string whom, string reason);

    [LoggerMessage(10010, LogLevel.Warning, "{Count} more refusals of {Origin} in the last minute were not logged")]
    public partial void Suppressed(string origin, long count);

    [LoggerMessage(10011, LogLevel.Warning, "disconnected unknown peer {Address}: {Reason}")]
    public partial void UnknownPeer(string address, string reason);

    [LoggerMessage(10012, LogLevel.Critical, "{Reason}")]
    public partial void Failed(string reason);

    [LoggerMessage(10013, LogLevel.Critical, "{Worker} failed")]
    public partial void Trace(string worker, Exception cause);

    [LoggerMessage(10014, LogLevel.Debug, "{Worker} is slow: one step took longer than {Limit} ms")]
    public partial void Slow(string worker, double limit);

    [LoggerMessage(
        10015,
        LogLevel.Warning,
        "{Worker} is overloaded or its disk is faulty: one step took longer than {Limit} ms, after which other stores "
        + "elect a new leader")]
    public partial void Stalled(string worker, double limit);

    [LoggerMessage(10016, LogLevel.Information, "group {Group}: leadership handed over")]
    public partial void HandedOver(ulong group);

    [LoggerMessage(10017, LogLevel.Information, "new connections between stores use the changed certificates")]
    public partial void CertificatesChanged();

    [LoggerMessage(
        10018,
        LogLevel.Warning,
        "the changed certificates cannot be used, so the earlier ones remain in use: {Problem}")]
    public partial void CertificatesRefused(string problem);

    [LoggerMessage(
        10019,
        LogLevel.Information,
        "this store has no group yet and waits until a membership change adds it; {Whom} answered: {Reason}")]
    public partial void WaitingToJoin(string whom, string reason);
}
