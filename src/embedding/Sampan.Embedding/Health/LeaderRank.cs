namespace Sampan.Health;

/// <summary>
/// How well a voter can lead a group. No job moves a leader to a lower rank, so jobs cannot undo each other's moves.
/// Priorities and load decide only between equal ranks.
/// </summary>
internal static class LeaderRank
{
    /// <summary>Returns a number that is higher for a better leader.</summary>
    /// <param name="isConnected">Whether the voter's store answers.</param>
    /// <param name="disk">The state of its disk.</param>
    /// <param name="servesClients">Whether the clients of the group can connect to it.</param>
    public static int Of(bool isConnected, DiskState disk, bool servesClients) => (disk, servesClients) switch
    {
        _ when !isConnected => 0,
        (DiskState.Healthy, true) => 6,
        (DiskState.Impaired, true) => 5,
        (DiskState.Healthy, false) => 4,
        (DiskState.Impaired, false) => 3,
        (DiskState.Full, _) => 2,
        _ => 1,
    };
}
