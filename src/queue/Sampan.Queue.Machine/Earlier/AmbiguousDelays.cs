using System.Globalization;
using Sampan.Base;

namespace Sampan.Queue.Machine.Earlier;

/// <summary>
/// Reads the delays that only version 0.4 accepts from a producer. Such a message is acknowledged, so it must arrive.
/// </summary>
internal static class AmbiguousDelays
{
    /// <summary>Reads <c>6M</c> as six minutes, and <c>24:00:00</c> as 24 days.</summary>
    public static TimeSpan? Parse(string text)
    {
        if (!text.Contains(':', StringComparison.Ordinal))
        {
            return Quantities.ParseDuration(text.Replace('M', 'm'));
        }

        return TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var time) ? time : null;
    }
}
