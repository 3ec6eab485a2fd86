using Microsoft.Extensions.Logging;
using Sampan.Limits.Counts;
using Sampan.Quotas;

namespace Sampan.Limits;

/// <summary>What a quota uses of the cluster.</summary>
internal sealed class QuotaCluster(
    string name,
    EtcdConnection connection,
    EtcdSharedSession session,
    EtcdLockProvider locks,
    QuotaClock clock,
    KeyValueCounts keyValues,
    ILogger logger)
{
    private static readonly TimeSpan _warningInterval = TimeSpan.FromSeconds(10);

    // Guards the field below.
    private readonly Lock _gate = new();
    private long? _warnedTimestamp;

    /// <summary>The name of the quota.</summary>
    public string Name => name;

    /// <summary>The beginning of all keys of the quota.</summary>
    public string Prefix => Keys.Prefix;

    /// <summary>The keys of the quota.</summary>
    public QuotaKeys Keys { get; } = new(connection.Root, name);

    /// <summary>The time by which permits end.</summary>
    public QuotaClock Clock => clock;

    /// <summary>The connection.</summary>
    public EtcdConnection Connection => connection;

    /// <summary>The records in the key-value store.</summary>
    public KeyValueCounts KeyValues => keyValues;

    /// <summary>The session of the process.</summary>
    public EtcdSharedSession Session => session;

    /// <summary>The locks.</summary>
    public EtcdLockProvider Locks => locks;

    /// <summary>The clock.</summary>
    public TimeProvider Time => connection.Time;

    /// <summary>The log.</summary>
    public ILogger Logger => logger;

    /// <summary>Logs that a permit could not be stored, but not for each request of an outage.</summary>
    public void ReportFailure(string reason)
    {
        lock (_gate)
        {
            if (_warnedTimestamp is { } warned && Time.GetElapsedTime(warned) < _warningInterval)
            {
                return;
            }

            _warnedTimestamp = Time.GetTimestamp();
        }

        Log.PermitFailed(logger, name, reason);
    }
}
