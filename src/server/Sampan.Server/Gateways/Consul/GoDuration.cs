using System.Globalization;

namespace Sampan.Server.Gateways.Consul;

/// <summary>Reads durations as Go writes them, such as <c>10s</c>, <c>1m30s</c> or <c>0.5h</c>.</summary>
internal static class GoDuration
{
    /// <summary>What a duration must be, for messages.</summary>
    public const string Rule = "a duration, such as 10s or 1m30s";

    private const int NanosecondsPerTick = 100;

    private static readonly (string Name, double Ticks)[] _units =
    [
        ("ns", 1.0 / NanosecondsPerTick), ("us", TimeSpan.TicksPerMicrosecond), ("µs", TimeSpan.TicksPerMicrosecond),
        ("ms", TimeSpan.TicksPerMillisecond), ("s", TimeSpan.TicksPerSecond), ("m", TimeSpan.TicksPerMinute),
        ("h", TimeSpan.TicksPerHour),
    ];

    /// <summary>Reads a duration. Returns null if the text is not one, or if it is longer than a year.</summary>
    public static TimeSpan? Read(string text)
    {
        if (text is "0")
        {
            return TimeSpan.Zero;
        }

        var (ticks, index) = (0.0, 0);
        while (index < text.Length)
        {
            var number = Take(text, ref index, isNumber: true);
            var unit = Take(text, ref index, isNumber: false);
            var factor = _units.FirstOrDefault(known => string.Equals(known.Name, unit, StringComparison.Ordinal));
            if (factor.Name is null || !double.TryParse(
                number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var value))
            {
                return null;
            }

            ticks += value * factor.Ticks;
        }

        return text.Length > 0 && ticks <= TimeSpan.FromDays(365).Ticks ? TimeSpan.FromTicks((long)ticks) : null;
    }

    /// <summary>Writes a duration with its seconds, as in <c>10s</c>.</summary>
    public static string Write(TimeSpan duration) =>
        string.Create(CultureInfo.InvariantCulture, $"{duration.TotalSeconds:0.###}s");

    /// <summary>The duration in nanoseconds, as Consul's answers have it.</summary>
    public static long NanosecondsOf(TimeSpan duration) => duration.Ticks * NanosecondsPerTick;

    // Takes the longest part with digits and points, or the longest one without them.
    private static string Take(string text, ref int index, bool isNumber)
    {
        var begin = index;
        while (index < text.Length && (char.IsAsciiDigit(text[index]) || text[index] == '.') == isNumber)
        {
            index++;
        }

        return text[begin..index];
    }
}
