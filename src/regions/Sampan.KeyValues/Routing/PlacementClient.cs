using Sampan.Placement;
using Sampan.Sessions;

namespace Sampan.Routing;

/// <summary>Creates the clients of the placement group. Any thread.</summary>
internal static class PlacementClient
{
    /// <summary>The commands and queries. All clients of a process share them.</summary>
    public static CommandSet<PlacementState> Commands { get; } = PlacementCommands.CreateSet();

    /// <summary>Returns a client with its own session.</summary>
    /// <param name="channel">A channel to <see cref="RegionNumber.Placement"/>.</param>
    /// <param name="requestTimeout">The time limit of each request, with all its retries.</param>
    /// <param name="time">The clock.</param>
    public static CommandClient<PlacementState> Create(
        IGroupChannel channel, TimeSpan requestTimeout, TimeProvider time) =>
        new(Commands, channel, requestTimeout, time);
}
