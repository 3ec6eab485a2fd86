using Sampan.Etcd.Machine.Watches;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Machine.Maintenance;

/// <summary>
/// Receives the alarms that requests have activated, after each change. The rules are those of
/// <see cref="IRevisionObserver"/>.
/// </summary>
internal interface IAlarmObserver
{
    /// <summary>These alarms are active now.</summary>
    void OnChange(IReadOnlyList<AlarmMember> alarms);
}
