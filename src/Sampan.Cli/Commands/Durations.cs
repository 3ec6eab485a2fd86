using System.CommandLine;
using Sampan.Base;
using Sampan.Io;

namespace Sampan.Cli.Commands;

/// <summary>Durations of arguments, such as <c>2h</c>.</summary>
internal static class Durations
{
    private static readonly TimeProvider _time = new BootTimeProvider();

    /// <summary>The present time.</summary>
    public static DateTimeOffset Now => _time.GetUtcNow();

    /// <summary>
    /// Parses a duration that can be added to or subtracted from the present time; null if it is something else.
    /// </summary>
    public static TimeSpan? TryParse(string text) =>
        Quantities.ParseDuration(text) is { TotalDays: >= 0 and <= 100_000 } time ? time : null;

    /// <summary>Creates an option for a time of up to 36,500 days, or also for <c>never</c>, which is 0.</summary>
    public static Option<TimeSpan?> Option(string name, string description, bool allowsNever = false) => new(name)
    {
        Description = description,
        HelpName = "time",
        CustomParser = parsed =>
        {
            var text = parsed.Tokens[^1].Value;
            var time = allowsNever && text.Equals("never", StringComparison.OrdinalIgnoreCase) ? TimeSpan.Zero
                : TryParse(text) is { TotalMilliseconds: >= 1, TotalDays: <= 36_500 } given ? given
                : default(TimeSpan?);
            if (time is null)
            {
                parsed.AddError($"{name} is '{text}'; it must be a time such as 90s, 30m or 26h, from 1ms to 36500d.");
            }

            return time;
        },
    };
}
