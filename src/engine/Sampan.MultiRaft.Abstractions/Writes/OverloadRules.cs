namespace Sampan.MultiRaft.Abstractions.Writes;

/// <summary>Decides when a <see cref="WriteGate"/> refuses writes. See <c>docs/internals/rpc.md</c>.</summary>
internal static class OverloadRules
{
    /// <summary>The ticks without a refusal after which an overload has ended.</summary>
    public const int QuietTicks = 4;

    /// <summary>The ticks after the last refusal during which a growing queue is not taken for a burst.</summary>
    public const int WaryTicks = 40;

    private const int BurstWrites = 1024;
    private const int GrowingTicks = 6;
    private const int GrowingWaitTicks = 3;
    private const int WaryGrowingTicks = 2;
    private const int WaryWaitTicks = 2;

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

    /// <summary>Continues or ends a period in which more writes arrive than a working store takes.</summary>
    public static QueueGrowth Follow(QueueGrowth growth, GateState before, GateState now)
    {
        // The running writes count too, because a shrinking window moves a fixed number of callers into the queue.
        var gained = now.Waiting + now.Running - before.Waiting - before.Running;
        var hasWorked = now.Finished > before.Finished;
        if (now.Waiting == 0 || (hasWorked && gained <= 0))
        {
            return default;
        }

        // A stopped store or a growing window may still catch up, so such a tick says nothing.
        var counts = hasWorked && now.WindowBytes < before.WindowBytes / 4 * 5;
        return new(growth.Ticks + (counts ? 1 : 0), growth.Writes + gained);
    }

    /// <summary>Whether a growing queue shows that the store is overloaded.</summary>
    /// <param name="waiting">The number of waiting writes.</param>
    /// <param name="growth">The result of <see cref="Follow"/>.</param>
    /// <param name="workingTicks">In how many ticks the store has finished writes while the oldest one waited.</param>
    /// <param name="isWary">Whether the gate has refused a write within <see cref="WaryTicks"/>.</param>
    public static bool IsOverloaded(int waiting, QueueGrowth growth, long workingTicks, bool isWary)
    {
        // The queue of a fixed number of callers also varies a little.
        if (growth.Writes <= waiting / 4)
        {
            return false;
        }

        if (isWary)
        {
            return growth.Ticks >= WaryGrowingTicks && workingTicks >= WaryWaitTicks;
        }

        var isLong = waiting > BurstWrites || workingTicks >= GrowingWaitTicks;
        return growth.Ticks >= GrowingTicks && isLong;
    }

    /// <summary>Whether the next write of a connection is refused during an overload.</summary>
    /// <param name="waitingBytes">The waiting writes of the connection.</param>
    /// <param name="shareBytes">The result of <see cref="ShareOf"/>.</param>
    /// <param name="isFlooding">Whether one of its writes was refused in this tick or the previous one.</param>
    /// <param name="isLagging">Whether the replica has a long <see cref="ApplyLag"/>.</param>
    public static bool Refuses(long waitingBytes, long shareBytes, bool isFlooding, bool isLagging) =>
        waitingBytes >= shareBytes || (isFlooding && isLagging);

    /// <summary>Returns the waiting bytes at which a connection's next write is refused during an overload.</summary>
    public static long ShareOf(long windowBytes, int connections) =>
        Math.Max(windowBytes / 2 / Math.Max(connections, 1), ShareBytesMin);
}
