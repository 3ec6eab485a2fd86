namespace Sampan;

/// <summary>The settings of <see cref="SampanJobStoreExtensions.UseSampanStore"/>.</summary>
public sealed record SampanJobStoreOptions
{
    private static readonly TimeSpan _takeOverDelayMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan _misfireThresholdMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _misfireThresholdMax = TimeSpan.FromDays(1);

    /// <summary>
    /// Each trigger prefers one of the instances. Others fire it when it is late by this time: 0 to 1 minute. The
    /// default is 500 ms.
    /// </summary>
    public TimeSpan TakeOverDelay { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// How late a trigger may fire before its misfire policy decides what happens: from 1 second to 1 day, and longer
    /// than <see cref="TakeOverDelay"/>. The default is 1 minute. A trigger can have its own limit.
    /// </summary>
    public TimeSpan MisfireThreshold { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Whether a failed or lost run raises the alarm <c>jobs.SCHEDULER</c>, which the job's next success ends, and
    /// whether an overdue trigger that no instance declares does. The default is <c>true</c>. With users, the program
    /// needs the right to write <c>/sampan/alarms/jobs.SCHEDULER/</c>.
    /// </summary>
    public bool RaiseAlarms { get; set; } = true;

    /// <summary>
    /// Throws an <see cref="ArgumentException"/> that names the setting, its value and what is allowed.
    /// </summary>
    public void Validate()
    {
        Check(nameof(TakeOverDelay), TakeOverDelay, TimeSpan.Zero, _takeOverDelayMax);
        Check(nameof(MisfireThreshold), MisfireThreshold, _misfireThresholdMin, _misfireThresholdMax);
        if (MisfireThreshold <= TakeOverDelay)
        {
            throw Wrong(
                nameof(MisfireThreshold),
                $"\"{MisfireThreshold}\"; it must be longer than {nameof(TakeOverDelay)}, which is {TakeOverDelay}.");
        }
    }

    private static void Check(string setting, TimeSpan value, TimeSpan min, TimeSpan max)
    {
        if (value < min || value > max)
        {
            throw Wrong(setting, $"\"{value}\"; it must be from {min} to {max}.");
        }
    }

    private static ArgumentException Wrong(string setting, string problem) => new($"{setting} is {problem}", setting);
}
