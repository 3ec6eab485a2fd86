using Microsoft.Extensions.Logging;
using Sampan.Composition;
using Sampan.Io;
using Sampan.Model;
using Sampan.Server.Endpoints;
using Sampan.Server.Logging;
using Sampan.Transport.Streams;

namespace Sampan.Server;

/// <summary>The log messages of the server. Those of its store name members as operators do.</summary>
internal sealed partial class Log : IStoreLog
{
    // Workers that spend most of their time waiting for the disk.
    private static readonly string[] _diskWorkers = ["log-writer", "log-reader", "log-spares", "snapshot-worker"];

    private readonly ILogger _logger;
    private readonly OperatorText _text;
    private readonly RateLimitedLog _slowDisk;
    private readonly RateLimitedLog _slow;
    private readonly RateLimitedLog _stalledDisk;
    private readonly RateLimitedLog _stalled;

    /// <summary>Creates the log of a store, whose workers have these limits.</summary>
    public Log(ILogger logger, WorkerThreadOptions watch, OperatorText text, TimeProvider time)
    {
        _logger = logger;
        _text = text;
        var (slow, stalled) = (watch.SlowCallLimit.TotalMilliseconds, watch.StallLimit.TotalMilliseconds);
        _slowDisk = new RateLimitedLog(time, count => SlowDisk(logger, slow, count));
        _slow = new RateLimitedLog(time, count => Slow(logger, slow, count));
        _stalledDisk = new RateLimitedLog(time, count => StalledDisk(logger, stalled, count));
        _stalled = new RateLimitedLog(time, count => Stalled(logger, stalled, count));
    }

    /// <inheritdoc/>
    public string AfterDamage => _text.AfterDamage;

    /// <inheritdoc/>
    public string AfterMemory =>
        "Give it more memory and start it again; then delete keys and compact, or lower --quota-backend-bytes.";

    /// <inheritdoc/>
    public string Translate(string message) => _text.Of(message);

    /// <inheritdoc/>
    public string NameOf(StoreId store) => _text.Of(store.Value);

    /// <inheritdoc/>
    public void Connected(StoreId store, string address) => Connected(NameOf(store), address);

    /// <inheritdoc/>
    public void Lost(StoreId store, string reason) => Lost(NameOf(store), reason);

    /// <inheritdoc/>
    public void HandedOver(ulong group) => HandedOver();

    /// <summary>A member that exits during a handshake has refused nothing, so this is no error.</summary>
    public void Refused(string whom, string reason)
    {
        if (reason.StartsWith(PeerStream.Closed, StringComparison.Ordinal))
        {
            HandshakeInterrupted(whom, reason);
        }
        else
        {
            HandshakeRefused(whom, reason);
        }
    }

    /// <inheritdoc/>
    public void WaitingToJoin(string whom, string reason) => Refused(whom, reason);

    /// <inheritdoc/>
    public void Certificates(string? problem) => ClientPortTls.Tell(_logger, "members", problem);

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
    public void Slow(string worker) => (IsOfDisk(worker) ? _slowDisk : _slow).Happened();

    /// <inheritdoc/>
    public void Stalled(string worker) => (IsOfDisk(worker) ? _stalledDisk : _stalled).Happened();

    private static bool IsOfDisk(string worker) => _diskWorkers.Contains(worker, StringComparer.Ordinal);

    [LoggerMessage(8000, LogLevel.Information, "serving clients at {Endpoints} as member {Member:x}, data in {Path}")]
    public static partial void Serving(ILogger logger, string endpoints, ulong member, string path);

    [LoggerMessage(8095, LogLevel.Warning, "this member runs without one of its parts, because {Problem}")]
    public static partial void PartMissing(ILogger logger, string problem);

    [LoggerMessage(8001, LogLevel.Information, "{Warning}")]
    public partial void StoreWarning(string warning, Exception? cause = null);

    [LoggerMessage(8002, LogLevel.Information, "group {Group}: leader is {Leader} in term {Term}")]
    public partial void Leader(ulong group, string leader, ulong term);

    [LoggerMessage(8003, LogLevel.Information, "connected to member {Member} at {Address}")]
    public partial void Connected(string member, string address);

    [LoggerMessage(8004, LogLevel.Warning, "lost member {Member}: {Reason}")]
    public partial void Lost(string member, string reason);

    [LoggerMessage(8005, LogLevel.Error, "the connection between {Whom} and this store was refused: {Reason}")]
    public partial void HandshakeRefused(string whom, string reason);

    [LoggerMessage(8142, LogLevel.Warning, "the handshake between {Whom} and this store did not complete: {Reason}")]
    public partial void HandshakeInterrupted(string whom, string reason);

    [LoggerMessage(8022, LogLevel.Warning, "{Count} more refusals of {Origin} in the last minute were not logged")]
    public partial void Suppressed(string origin, long count);

    [LoggerMessage(8006, LogLevel.Warning, "disconnected unknown peer {Address}: {Reason}")]
    public partial void UnknownPeer(string address, string reason);

    [LoggerMessage(8140, LogLevel.Warning, "{Warning}")]
    public partial void LittleSpace(string warning);

    [LoggerMessage(8141, LogLevel.Information, "the disk has enough free space for the key-value store again")]
    public partial void EnoughSpace();

    [LoggerMessage(8143, LogLevel.Warning, "{Reason}")]
    public partial void Diverted(string reason);

    [LoggerMessage(8144, LogLevel.Information, "this member leads groups and serves clients again")]
    public partial void DiversionEnded();

    [LoggerMessage(8007, LogLevel.Critical, "{Reason}")]
    public partial void Failed(string reason);

    [LoggerMessage(
        8008,
        LogLevel.Warning,
        "the disk is slow: {Count} calls took longer than {Limit} ms since the last report. Too little CPU time has "
        + "the same effect")]
    public static partial void SlowDisk(ILogger logger, double limit, long count);

    [LoggerMessage(
        8009,
        LogLevel.Error,
        "the disk may be faulty: {Count} calls took longer than {Limit} ms since the last report, which is the time "
        + "after which other members elect a new leader")]
    public static partial void StalledDisk(ILogger logger, double limit, long count);

    [LoggerMessage(8010, LogLevel.Information, "published as {Name} with {Urls}")]
    public static partial void Published(ILogger logger, string name, string urls);

    [LoggerMessage(
        8055, LogLevel.Information, "ready to serve client requests, with enabled capabilities for version {Version}")]
    public static partial void Ready(ILogger logger, string version);

    [LoggerMessage(8011, LogLevel.Information, "stopped")]
    public static partial void Stopped(ILogger logger);

    [LoggerMessage(8012, LogLevel.Critical, "{Worker} failed")]
    public partial void Trace(string worker, Exception cause);

    [LoggerMessage(8013, LogLevel.Information, "leadership handed over")]
    private partial void HandedOver();

    [LoggerMessage(
        8014,
        LogLevel.Information,
        "the machine is busy, or requests are large: {Count} steps took longer than {Limit} ms since the last report")]
    public static partial void Slow(ILogger logger, double limit, long count);

    [LoggerMessage(
        8015,
        LogLevel.Warning,
        "the machine is overloaded, or a request is very large: {Count} steps took longer than {Limit} ms since the "
        + "last report, which is the time after which other members elect a new leader")]
    public static partial void Stalled(ILogger logger, double limit, long count);

    [LoggerMessage(
        8170,
        LogLevel.Information,
        "compacted the history of etcd keys up to revision {Revision}, because the quota or the memory limit is near: "
        + "old versions took {HistoryBytes} of {DataBytes} bytes (--auto-compaction-retention)")]
    public static partial void HistoryCompacted(ILogger logger, long revision, long historyBytes, long dataBytes);

    [LoggerMessage(
        8150,
        LogLevel.Warning,
        "garbage collection paused this member for {Pause} ms, and the election timeout is {Timeout} ms. A collection "
        + "usually takes this long because the member gets too little CPU time; reserve a core for it")]
    public static partial void CollectionPause(ILogger logger, long pause, long timeout);

    [LoggerMessage(
        8151,
        LogLevel.Warning,
        "this member did not run for {Pause} ms, and the election timeout is {Timeout} ms. It got too little CPU time, "
        + "or its process or machine was suspended")]
    public static partial void ProcessPause(ILogger logger, long pause, long timeout);

    [LoggerMessage(8016, LogLevel.Warning, "{Reason}")]
    public partial void Waiting(string reason);

    [LoggerMessage(8017, LogLevel.Error, "{Found}")]
    public partial void Damage(string found);

    [LoggerMessage(
        8018,
        LogLevel.Error,
        "NOSPACE: {Bytes} bytes of data, the quota is {Quota}: puts that would reach the quota are refused; delete "
        + "keys and compact")]
    public static partial void NoSpace(ILogger logger, long bytes, long quota);

    [LoggerMessage(8019, LogLevel.Information, "NOSPACE is over: {Bytes} bytes of data, the quota is {Quota}")]
    public static partial void SpaceAgain(ILogger logger, long bytes, long quota);

    [LoggerMessage(
        8023,
        LogLevel.Error,
        "NOSPACE: the disk is full: all writes, also deletes and compactions, are refused until the disk has free "
        + "space")]
    public static partial void DiskFull(ILogger logger);

    [LoggerMessage(8025, LogLevel.Information, "NOSPACE is over: the disk has free space again")]
    public static partial void DiskHasRoom(ILogger logger);

    [LoggerMessage(8160, LogLevel.Warning, "{Path} is damaged: {Problem}. See `sampan status`")]
    public static partial void FileDamaged(ILogger logger, string path, string problem);

    [LoggerMessage(8162, LogLevel.Warning, "this member restarts, to replace its damaged keys with intact copies")]
    public static partial void RestartsForKeys(ILogger logger);

    [LoggerMessage(8161, LogLevel.Warning, "{Damage}. The member tries to repair the file")]
    public static partial void QueueFileDamaged(ILogger logger, string damage);

    [LoggerMessage(
        8024, LogLevel.Warning, "these settings have no effect in this version: {Settings}")]
    public static partial void Ignored(ILogger logger, string settings);

    [LoggerMessage(8040, LogLevel.Information, "quota of data: {Quota}; memory: {Memory} bytes")]
    public static partial void Quota(ILogger logger, string quota, long memory);

    [LoggerMessage(
        8041,
        LogLevel.Warning,
        "quota of data: {Quota}; memory: {Memory} bytes, which suffice for {Allowed} bytes of data: puts may be "
        + "refused for lack of memory before the quota is reached (--quota-backend-bytes)")]
    public static partial void QuotaAboveMemory(ILogger logger, string quota, long memory, long allowed);

    [LoggerMessage(
        8042,
        LogLevel.Error,
        "NOSPACE: {Reason}: puts are refused until it uses less; delete keys and compact, or give it more memory")]
    public static partial void MemoryShort(ILogger logger, string reason);

    [LoggerMessage(8043, LogLevel.Information, "NOSPACE is over: {Reason}")]
    public static partial void MemoryAgain(ILogger logger, string reason);

    [LoggerMessage(8020, LogLevel.Information, "this store is active in its group", EventName = "TakesPart")]
    public partial void Active();

    [LoggerMessage(8050, LogLevel.Information, "new connections of {Whose} use the new certificates")]
    public static partial void CertificatesChanged(ILogger logger, string whose);

    [LoggerMessage(
        8051,
        LogLevel.Error,
        "the new certificate files for {Whose} cannot be used, the earlier ones remain in use: {Problem}")]
    public static partial void CertificatesRefused(ILogger logger, string whose, string problem);

    [LoggerMessage(
        8052, LogLevel.Warning, "clients refused since the last report: {Count}; the last one is {Refusal}")]
    public static partial void ClientsRefused(ILogger logger, long count, string refusal);

    [LoggerMessage(8053, LogLevel.Warning, "the next start will create another certificate: {Problem}")]
    public static partial void CertificateNotKept(ILogger logger, string problem);

    [LoggerMessage(8054, LogLevel.Warning, "the certificate for {Whose} expires at {End:u}; replace its files")]
    public static partial void CertificateEnds(ILogger logger, string whose, DateTimeOffset end);

    [LoggerMessage(8070, LogLevel.Information, "alarms are sent to: {Receivers}")]
    public static partial void AlarmFileUsed(ILogger logger, string receivers);

    [LoggerMessage(8071, LogLevel.Error, "{Path} is refused, the earlier receivers of alarms remain: {Problem}")]
    public static partial void AlarmFileRefused(ILogger logger, string path, string problem);

    [LoggerMessage(8182, LogLevel.Error, "the files in {Path} are refused, and the users stay as they are: {Problem}")]
    public static partial void UserFilesRefused(ILogger logger, string path, string problem);

    [LoggerMessage(8183, LogLevel.Warning, "--initial-cluster names {Member}, which is no member of the cluster")]
    public static partial void NoMember(ILogger logger, string member);

    [LoggerMessage(8060, LogLevel.Information, "answers clients of Consul at {Url}")]
    public static partial void ServesConsul(ILogger logger, string url);

    [LoggerMessage(8061, LogLevel.Information, "answers Kafka clients at {Address}")]
    public static partial void ServesKafka(ILogger logger, string address);

    [LoggerMessage(
        8062, LogLevel.Warning, "Kafka connections closed since the last report: {Count}; the last one is {Refusal}")]
    public static partial void KafkaClientsRefused(ILogger logger, long count, string refusal);

    [LoggerMessage(
        8063, LogLevel.Warning, "Kafka clients got no metadata {Count} times since the last report: {Reason}")]
    public static partial void KafkaRequestsFailed(ILogger logger, long count, string reason);

    [LoggerMessage(8064, LogLevel.Information, "consumer group {Group} rebalances, because {Consumer} {Reason}")]
    public static partial void RebalanceBegan(ILogger logger, string group, string consumer, string reason);

    [LoggerMessage(8065, LogLevel.Information, "consumer group {Group} has rebalanced: {Result}")]
    public static partial void RebalanceEnded(ILogger logger, string group, string result);

    [LoggerMessage(8066, LogLevel.Warning, "consumer group {Group} expelled {Consumer}, which {Reason}")]
    public static partial void ConsumerExpelled(ILogger logger, string group, string consumer, string reason);

    [LoggerMessage(8067, LogLevel.Warning, "consumer group {Group} refused {Consumer}: {Error}")]
    public static partial void ConsumerRefused(ILogger logger, string group, string consumer, string error);

    [LoggerMessage(
        8125,
        LogLevel.Warning,
        "consumer group {Group} cannot commit offsets: {Reason}. Delete unused groups with `sampan consumers delete`")]
    public static partial void CommitRefused(ILogger logger, string group, string reason);

    [LoggerMessage(8126, LogLevel.Warning, "topic {Topic}: {Risk}")]
    public static partial void TopicAtRisk(ILogger logger, string topic, string risk);

    [LoggerMessage(8181, LogLevel.Warning, "a client has changed {Setting}, which only tunes Kafka and has no effect")]
    public static partial void KafkaSettingIgnored(ILogger logger, string setting);

    [LoggerMessage(EventId = 8068, Message = "partition {Topic}/{Partition} refused a batch of {Client}: {Reason}")]
    public static partial void BatchRefused(
        ILogger logger, LogLevel level, string topic, int partition, string client, string reason);

    [LoggerMessage(8180, LogLevel.Warning, "the alarms under {Root} are not sent: add this root to --alarm-roots")]
    public static partial void RootUnwatched(ILogger logger, string root);

    [LoggerMessage(8069, LogLevel.Information, "events of the queue that were too frequent to log: {Count}")]
    public static partial void QueueEventsOmitted(ILogger logger, long count);

    [LoggerMessage(
        8080,
        LogLevel.Information,
        "a cluster for development runs in this process; its page is {Endpoint}/ui/")]
    public static partial void LocalServerRuns(ILogger logger, string endpoint);
}
