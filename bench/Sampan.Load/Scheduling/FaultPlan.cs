using System.Globalization;
using Quartz;

namespace Sampan.Load.Scheduling;

/// <summary>
/// The jobs and triggers of a run with faults. All kinds of jobs and all misfire policies are equally frequent.
/// </summary>
/// <param name="triggers">The number of triggers.</param>
internal sealed class FaultPlan(int triggers)
{
    private const int Jobs = 100;

    /// <summary>How late a trigger may be before its misfire policy decides.</summary>
    public static readonly TimeSpan MisfireThreshold = TimeSpan.FromSeconds(20);

    private static readonly CalendarIntervalTriggerMisfireInstruction[] _policies =
    [
        CalendarIntervalTriggerMisfireInstruction.IgnoreMisfires,
        CalendarIntervalTriggerMisfireInstruction.FireAndProceed,
        CalendarIntervalTriggerMisfireInstruction.DoNothing,
    ];

    /// <summary>The number of triggers.</summary>
    public int Triggers => triggers;

    /// <summary>The time between two due times of a trigger.</summary>
    public TimeSpan Interval { get; } = TimeSpan.FromMinutes(1);

    /// <summary>No time may be skipped earlier. The clock of an instance can be ahead by 5 seconds.</summary>
    public TimeSpan SkippedAfter { get; } = MisfireThreshold - TimeSpan.FromSeconds(5);

    /// <summary>Whether the misfire policy of a trigger skips nothing.</summary>
    public static bool MustFire(string trigger) =>
        _policies[NumberOf(trigger) % _policies.Length] == CalendarIntervalTriggerMisfireInstruction.IgnoreMisfires;

    /// <summary>Whether the job of a trigger runs again if its instance fails.</summary>
    public static bool RequestsRecovery(string trigger) => RequestsRecovery(NumberOf(trigger) % Jobs);

    /// <summary>Stores the jobs and their triggers, which are due from a time on.</summary>
    public async Task ScheduleAsync(IScheduler scheduler, DateTimeOffset begin, CancellationToken cancellation)
    {
        var all = Enumerable.Range(0, triggers).GroupBy(number => number % Jobs).ToDictionary(
            numbers => JobBuilder.Create<ReportedJob>().WithIdentity($"job{numbers.Key}").StoreDurably()
                .RequestRecovery(RequestsRecovery(numbers.Key)).DisallowConcurrentExecution(numbers.Key % 5 == 0)
                .Build(),
            IReadOnlyCollection<ITrigger> (numbers) => [.. numbers.Select(number => Trigger(number, begin))]);
        await scheduler.ScheduleJobs(all, cancellationToken: cancellation);
    }

    private static bool RequestsRecovery(int job) => job % 2 == 0;

    private static int NumberOf(string trigger) => int.Parse(trigger.AsSpan(1), CultureInfo.InvariantCulture);

    // The due times are spread over the interval, and many triggers are due at the same time.
    private ITrigger Trigger(int number, DateTimeOffset begin) => TriggerBuilder.Create()
        .WithIdentity(string.Create(CultureInfo.InvariantCulture, $"t{number}"))
        .StartAt(begin.AddSeconds(number / Jobs % (int)Interval.TotalSeconds))
        .WithSchedule(CalendarIntervalScheduleBuilder.Create()
            .WithInterval((int)Interval.TotalSeconds, IntervalUnit.Second)
            .WithMisfireInstruction(_policies[number % _policies.Length]))
        .Build();
}
