namespace Sampan;

/// <summary>The settings of leader services.</summary>
public sealed record SampanLockOptions
{
    private static readonly TimeSpan _handOverMax = TimeSpan.FromDays(1);

    /// <summary>
    /// How long an object of a leader service may need to stop when another instance shall continue its work: because
    /// the program stops, or because a shard moves. After this time, the instance raises the alarm
    /// <c>leaders.NAME</c>. It keeps the lock until the object has stopped. The default is 30 seconds.
    /// </summary>
    public TimeSpan HandOverTime { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Throws an <see cref="ArgumentException"/> that names the setting, its value and what is allowed.
    /// </summary>
    public void Validate()
    {
        if (HandOverTime < TimeSpan.Zero || HandOverTime > _handOverMax)
        {
            throw Wrong(
                nameof(HandOverTime), $"\"{HandOverTime}\"; it must be from 0 to {_handOverMax.TotalHours:0} hours.");
        }
    }

    private static ArgumentException Wrong(string setting, string problem) => new($"{setting} is {problem}", setting);
}
