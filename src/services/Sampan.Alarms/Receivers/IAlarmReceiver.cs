using Sampan.Plan;

namespace Sampan.Receivers;

/// <summary>Where alarms are sent.</summary>
internal interface IAlarmReceiver
{
    /// <summary>The name, which distinguishes it from other receivers, also after a restart.</summary>
    string Name { get; }

    /// <summary>
    /// How often a receiver that holds states gets them all again, so that no single message matters. Null for a
    /// receiver that passes each message on.
    /// </summary>
    TimeSpan? RenewalInterval => null;

    /// <summary>
    /// Divides reports into the messages that it can get now, at least one. Reports that are left out stay due.
    /// </summary>
    IReadOnlyList<IReadOnlyList<AlarmReport>> Divide(IReadOnlyList<AlarmReport> reports) => [reports];

    /// <summary>
    /// Delivers a message. Throws <see cref="DeliveryException"/> if the receiver did not accept it.
    /// </summary>
    Task SendAsync(IReadOnlyList<AlarmReport> reports, CancellationToken cancellation);
}
