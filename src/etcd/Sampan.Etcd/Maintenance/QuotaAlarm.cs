namespace Sampan.Etcd.Maintenance;

/// <summary>
/// Says whether the quota refuses requests. Such requests leave the data below the quota. So the alarm also lasts from
/// a refusal until the store has less data than then, or until an administrator ends it. Any thread.
/// </summary>
internal sealed class QuotaAlarm
{
    // Guards the field below.
    private readonly Lock _gate = new();
    private long _fullBytes = long.MaxValue;

    /// <summary>Reports that a request was refused while the store had this much data.</summary>
    public void Activate(long dataBytes)
    {
        lock (_gate)
        {
            _fullBytes = dataBytes;
        }
    }

    /// <summary>Ends the alarm until the next refusal, or until the data reaches the quota.</summary>
    public void End() => Activate(long.MaxValue);

    /// <summary>Whether the alarm is active while the store has this much data.</summary>
    public bool IsActive(long dataBytes, long quotaBytes)
    {
        lock (_gate)
        {
            if (dataBytes < _fullBytes)
            {
                _fullBytes = long.MaxValue;
            }

            return dataBytes >= Math.Min(_fullBytes, quotaBytes);
        }
    }
}
