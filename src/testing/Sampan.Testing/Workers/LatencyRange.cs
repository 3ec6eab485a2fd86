using Sampan.Base;

namespace Sampan.Testing.Workers;

/// <summary>A range of durations, both ends included.</summary>
internal readonly record struct LatencyRange(TimeSpan Least, TimeSpan Most)
{
    /// <summary>Creates a range in microseconds.</summary>
    public static LatencyRange Microseconds(int least, int most)
    {
        Invariant.Holds(least >= 0 && least <= most);
        return new LatencyRange(TimeSpan.FromMicroseconds(least), TimeSpan.FromMicroseconds(most));
    }

    /// <summary>Returns a random duration in the range.</summary>
    public TimeSpan Draw(Prng prng) => Least + prng.NextBelow(Most - Least + TimeSpan.FromTicks(1));
}
