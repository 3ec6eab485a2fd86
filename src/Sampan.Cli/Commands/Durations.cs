using System.CommandLine;
using System.Globalization;
using Sampan.Io;

namespace Sampan.Cli.Commands;

/// <summary>Durations of arguments, such as <c>2h</c>.</summary>
internal static class Durations
{
    private static readonly TimeProvider _time = new BootTimeProvider();

    /// <summary>The present time.</summary>
    public static DateTimeOffset Now => _time.GetUtcNow();

    /// <summary>Parses a number with the unit s, m, h or d; null if it is something else.</summary>
    public static TimeSpan? TryParse(string text) =>
        text.Length > 1 && uint.TryParse(text[..^1], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number <= (text[^1] == 's' ? uint.MaxValue : ushort.MaxValue)
            ? text[^1] switch
            {
                's' => TimeSpan.FromSeconds(number),
                'm' => TimeSpan.FromMinutes(number),
                'h' => TimeSpan.FromHours(number),
                'd' => TimeSpan.FromDays(number),
                _ => null,
            }
            : null;

    /// <summary>Creates an option for a time of up to 36,500 days, or also for <c>never</c>, which is 0.</summary>
    public static Option<TimeSpan?> Option(string name, string description, bool allowsNever = false) => new(name)
    {
        Description = description,
        HelpName = "time",
        CustomParser = parsed =>
        {
            var text = parsed.Tokens[^1].Value;
            var time = allowsNever && text is "never" ? TimeSpan.Zero
                : TryParse(text) is { TotalDays: > 0 and <= 36_500 } given ? given
                : default(TimeSpan?);
            if (time is null)
            {
                parsed.AddError($"{name} is '{text}'; it must be a time such as 90s, 30m or 26h, from 1s to 36500d.");
            }

            return time;
        },
    };
}
