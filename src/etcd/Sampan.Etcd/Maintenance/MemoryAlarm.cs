namespace Sampan.Etcd.Maintenance;

/// <summary>
/// Says that the process has too little memory for more data. The server sets it. While it is active, the services
/// refuse requests that add data, as if the quota were exceeded. Any thread.
/// </summary>
internal sealed class MemoryAlarm
{
    // Guards the field below.
    private readonly Lock _gate = new();
    private string? _reason;

    /// <summary>Whether requests that add data are refused.</summary>
    public bool IsActive => Reason is not null;

    /// <summary>How much memory the process uses, for the operator; null while the alarm is not active.</summary>
    public string? Reason
    {
        get
        {
            lock (_gate)
            {
                return _reason;
            }
        }

        set
        {
            lock (_gate)
            {
                _reason = value;
            }
        }
    }
}
