namespace Sampan.MultiRaft.Abstractions.Writes;

/// <summary>Decides when a <see cref="WriteGate"/> refuses writes. See <c>docs/internals/overload.md</c>.</summary>
internal static class OverloadRules
{
    /// <summary>The ticks without a refusal after which an overload has ended.</summary>
    public const int QuietTicks = 4;

    private const int BurstWrites = 1024;
    private const int BehindTicks = 6;

    private const int GrowingWaitTicks = 3;
    private const int PatienceTicksMin = 2;

    // For clients that state no time limit.
    private const int UsualPatienceTicks = 10;
    private const int UsualWaitTicks = 28;

    private const long ShareBytesMin = 8 * 1024;

    /// <summary>The time between two ticks of a gate.</summary>
    public static TimeSpan Tick => TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Returns for how many ticks a write may wait in front of a working store. It must still have time to commit
    /// before its client gives up, and then knows no outcome.
    /// </summary>
    public static double PatienceOf(TimeSpan? timeLimit) =>
        timeLimit is { } limit ? Math.Max(Math.Floor(limit / Tick / 2), PatienceTicksMin) : UsualPatienceTicks;

    /// <summary>Returns after how many ticks a write is refused, even if the store has finished no write.</summary>
    public static double WaitTicksOf(TimeSpan? timeLimit) => timeLimit is { } limit ? limit / Tick : UsualWaitTicks;

    /// <summary>
    /// Counts the ticks in a row in which more writes have arrived than a working store could take. A tick without a
    /// finished write says nothing.
    /// </summary>
    public static int CountBehind(int behindTicks, GateState before, GateState now)
    {
        if (now.Waiting > 0 && now.Finished == before.Finished)
        {
            return behindTicks;
        }

        return now.Waiting > before.Waiting && now.WindowBytes < before.WindowBytes / 4 * 5 ? behindTicks + 1 : 0;
    }

    /// <summary>Whether the store is overloaded.</summary>
    /// <param name="waiting">The number of waiting writes.</param>
    /// <param name="behindTicks">The result of <see cref="CountBehind"/>.</param>
    /// <param name="workingTicks">In how many ticks the store has finished writes while the oldest one waited.</param>
    /// <param name="isOneLate">Whether a write has used up its <see cref="PatienceOf"/>.</param>
    public static bool IsOverloaded(int waiting, int behindTicks, long workingTicks, bool isOneLate) =>
        isOneLate || (behindTicks >= BehindTicks && (waiting > BurstWrites || workingTicks >= GrowingWaitTicks));

    /// <summary>Returns the waiting bytes at which a connection's next write is refused during an overload.</summary>
    public static long ShareOf(long windowBytes, int connections) =>
        Math.Max(windowBytes / 2 / Math.Max(connections, 1), ShareBytesMin);
}
