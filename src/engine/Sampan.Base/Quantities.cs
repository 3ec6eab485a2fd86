using System.Globalization;

namespace Sampan.Base;

/// <summary>Parses the durations and sizes of all settings, options and headers. Callers check the range.</summary>
internal static class Quantities
{
    /// <summary>
    /// Parses a duration such as <c>500ms</c>, <c>1.5s</c>, <c>1d12h</c> or <c>00:00:05</c>; null if the text is none.
    /// Only 0 needs no unit. The form with colons is that of .NET, and can be negative.
    /// </summary>
    /// <remarks>
    /// Durations decide when data is deleted, so a text with two meanings is refused: <c>6M</c> can mean months, and
    /// .NET reads <c>24:00:00</c> as 24 days.
    /// </remarks>
    public static TimeSpan? ParseDuration(ReadOnlySpan<char> text)
    {
        if (text.Contains(':'))
        {
            var isTime = TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var time);
            return isTime && !HasHoursAsDays(text, time) ? time : null;
        }

        if (ParseInteger(text) == 0)
        {
            return TimeSpan.Zero;
        }

        return Sum(text, TicksOf) is { } ticks ? TimeSpan.FromTicks(ticks) : null;
    }

    /// <summary>
    /// Parses a setting that counts a unit of time, such as milliseconds: an integer, or a duration that is a multiple
    /// of the unit. Returns the count; null if the text is neither.
    /// </summary>
    public static long? ParseCount(ReadOnlySpan<char> text, TimeSpan unit) => ParseInteger(text)
        ?? (ParseDuration(text) is { } time && time.Ticks % unit.Ticks == 0 ? time.Ticks / unit.Ticks : null);

    /// <summary>Parses an integer, or a size such as <c>500MB</c> or <c>1.5GiB</c>; null if it is neither.</summary>
    public static long? ParseBytes(ReadOnlySpan<char> text) => ParseInteger(text) ?? Sum(text, BytesOf);

    // Whether .NET has read the first number of a text like 24:00:00 as days.
    private static bool HasHoursAsDays(ReadOnlySpan<char> text, TimeSpan parsed) =>
        parsed.Days != 0 && text.Count(':') == 2 && !text[..text.IndexOf(':')].Contains('.');

    private static long? ParseInteger(ReadOnlySpan<char> text) =>
        long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number) ? number : null;

    // Rounds up, because 0 turns many settings off.
    private static long? Sum(ReadOnlySpan<char> text, Func<string, decimal> factorOf)
    {
        var sum = 0m;
        var rest = text.Trim() is ['+', .. var unsigned] ? unsigned : text.Trim();
        do
        {
            var digits = Take(ref rest, isNumber: true);
            var factor = factorOf(Take(ref rest, isNumber: false).Trim().ToString());
            if (factor == 0
                || !decimal.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var part)
                || part > (long.MaxValue - 1 - sum) / factor)
            {
                return null;
            }

            sum += part * factor;
        }
        while (!rest.IsEmpty);
        return (long)Math.Ceiling(sum);
    }

    private static ReadOnlySpan<char> Take(scoped ref ReadOnlySpan<char> rest, bool isNumber)
    {
        var length = 0;
        while (length < rest.Length && (char.IsAsciiDigit(rest[length]) || rest[length] == '.') == isNumber)
        {
            length++;
        }

        var taken = rest[..length];
        rest = rest[length..];
        return taken;
    }

    // Whether the micro sign becomes a Greek capital letter depends on the globalization mode.
    private static decimal TicksOf(string unit) => unit.ToUpperInvariant() switch
    {
        "NS" => 1m / TimeSpan.NanosecondsPerTick,
        "US" or "\u00B5S" or "\u039CS" => TimeSpan.TicksPerMicrosecond,
        "MS" => TimeSpan.TicksPerMillisecond,
        "S" => TimeSpan.TicksPerSecond,
        "M" when unit is "m" => TimeSpan.TicksPerMinute,
        "H" => TimeSpan.TicksPerHour,
        "D" => TimeSpan.TicksPerDay,
        _ => 0,
    };

    private static decimal BytesOf(string unit) => unit.ToUpperInvariant() switch
    {
        "B" => 1,
        "KB" => 1e3m,
        "MB" => 1e6m,
        "GB" => 1e9m,
        "TB" => 1e12m,
        "KIB" => 1L << 10,
        "MIB" => 1L << 20,
        "GIB" => 1L << 30,
        "TIB" => 1L << 40,
        _ => 0,
    };
}
