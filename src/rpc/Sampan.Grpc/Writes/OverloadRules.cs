namespace Sampan.Grpc.Writes;

/// <summary>Decides when a <see cref="WriteGate"/> refuses writes. See <c>docs/internals/overload.md</c>.</summary>
internal static class OverloadRules
{
    /// <summary>The ticks after which a waiting write is refused, even if the store has finished no write.</summary>
    public const int WaitTicks = 28;

    /// <summary>The ticks without a refusal after which an overload has ended.</summary>
    public const int QuietTicks = 4;

    private const int BurstWrites = 1024;
    private const int BehindTicks = 6;

    // With three endpoints, a .NET client gives up an attempt after a third of its time limit of 10 seconds.
    private const int WorkingWaitTicks = 10;

    private const long ShareBytesMin = 8 * 1024;

    /// <summary>The time between two ticks of a gate.</summary>
    public static TimeSpan Tick => TimeSpan.FromMilliseconds(250);

    /// <summary>Whether more writes have arrived between two ticks than a working store could take.</summary>
    public static bool IsFallingBehind(GateState before, GateState now) =>
        now.Waiting > before.Waiting
        && now.Finished > before.Finished
        && now.WindowBytes < before.WindowBytes / 4 * 5;

    /// <summary>Whether the store is overloaded.</summary>
    /// <param name="waiting">The number of waiting writes.</param>
    /// <param name="behindTicks">For how many ticks in a row the store has fallen behind.</param>
    /// <param name="workingTicks">In how many ticks the store has finished writes while the oldest one waited.</param>
    public static bool IsOverloaded(int waiting, int behindTicks, long workingTicks) =>
        workingTicks >= WorkingWaitTicks || (waiting > BurstWrites && behindTicks >= BehindTicks);

    /// <summary>Returns the waiting bytes at which a connection's next write is refused during an overload.</summary>
    public static long ShareOf(long windowBytes, int connections) =>
        Math.Max(windowBytes / 2 / Math.Max(connections, 1), ShareBytesMin);
}
