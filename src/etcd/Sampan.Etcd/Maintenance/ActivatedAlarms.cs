using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Maintenance;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Maintenance;

/// <summary>
/// The alarms that requests have activated, on all members alike. As in etcd, <c>NOSPACE</c> refuses requests that add
/// data, and <c>CORRUPT</c> refuses all requests for keys and leases. Any thread.
/// </summary>
internal sealed class ActivatedAlarms : IAlarmObserver
{
    // Guards the field below.
    private readonly Lock _gate = new();
    private IReadOnlyList<AlarmMember> _active = [];

    /// <summary>The active alarms.</summary>
    public IReadOnlyList<AlarmMember> Active
    {
        get
        {
            lock (_gate)
            {
                return _active;
            }
        }
    }

    /// <inheritdoc/>
    public void OnChange(IReadOnlyList<AlarmMember> alarms)
    {
        lock (_gate)
        {
            _active = alarms;
        }
    }

    /// <summary>Whether an alarm of this type is active.</summary>
    public bool Has(AlarmType type)
    {
        foreach (var alarm in Active)
        {
            if (alarm.Alarm == type)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Throws if a request that adds data must be refused.</summary>
    public void RequireSpace()
    {
        if (Has(AlarmType.Nospace))
        {
            throw EtcdErrors.NoSpace;
        }
    }

    /// <summary>Throws if a command of a client must be refused.</summary>
    public void Check(EtcdCommandKind kind)
    {
        if (kind is EtcdCommandKind.Put or EtcdCommandKind.DeleteRange or EtcdCommandKind.BoundedTxn
            or EtcdCommandKind.Compaction or EtcdCommandKind.LeaseGrant or EtcdCommandKind.LeaseRevoke)
        {
            RequireSoundData();
        }
    }

    /// <summary>Throws if a query of a client must be refused.</summary>
    public void Check(EtcdQueryKind kind)
    {
        if (kind is EtcdQueryKind.Range or EtcdQueryKind.Txn)
        {
            RequireSoundData();
        }
    }

    private void RequireSoundData()
    {
        if (Has(AlarmType.Corrupt))
        {
            throw EtcdErrors.Corrupt;
        }
    }
}
