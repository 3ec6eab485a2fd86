using Sampan.Etcd;
using Sampan.Protocol.Etcd;
using Sampan.Server.Options;

namespace Sampan.Server.Health;

/// <summary>Finds why this member refuses etcd keys, or soon will. Any thread.</summary>
internal sealed class EtcdProblems(EtcdObservers etcd, ServerOptions options, Func<long> getDataBytes)
{
    private const string Subject = "etcd keys";
    private const string MakeSpace = "Delete keys and run `etcdctl compact`";

    // A problem near its limit must not come and go.
    private const int BeginPercent = 80, EndPercent = 75;

    private volatile bool _isNearQuota;

    /// <summary>Returns the problems.</summary>
    public IEnumerable<Problem> Find()
    {
        var bytes = getDataBytes();
        var (percent, isFull) = (100 * bytes / options.QuotaBytes, etcd.Quota.IsActive(bytes, options.QuotaBytes));
        _isNearQuota = percent >= (_isNearQuota ? EndPercent : BeginPercent);
        if (isFull || _isNearQuota)
        {
            yield return new(
                "quota", isFull ? Severity.Critical : Severity.Warning, Subject,
                $"The data has reached {percent} % of the quota, {(isFull ? "and" : "above which")} puts are refused.",
                $"{MakeSpace}, or raise quota-backend-bytes.");
        }

        if (etcd.Memory.Reason is { } reason)
        {
            yield return new(
                "memory", Severity.Critical, options.Name, $"Member {options.Name} refuses puts: {reason}.",
                $"{MakeSpace}, or give the member more memory.");
        }

        if (etcd.Alarms.Has(AlarmType.Nospace) || etcd.Alarms.Has(AlarmType.Corrupt))
        {
            yield return new(
                "etcd_alarm", Severity.Critical, Subject, "A client has activated an etcd alarm, so puts are refused.",
                "See `etcdctl alarm list`, and run `etcdctl alarm disarm`.");
        }
    }
}
