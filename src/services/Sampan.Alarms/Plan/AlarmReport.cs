namespace Sampan.Plan;

/// <summary>One alarm in a message.</summary>
/// <param name="Kind">Why it is in the message.</param>
/// <param name="Alarm">The alarm; one that is over has no items.</param>
/// <param name="Since">When the receiver first got it.</param>
internal sealed record AlarmReport(ReportKind Kind, Alarm Alarm, DateTimeOffset Since)
{
    /// <summary>
    /// For a receiver that holds states: when it first got the end of an alarm that is over, or when a test will end.
    /// </summary>
    public DateTimeOffset? EndsAt { get; init; }
}
