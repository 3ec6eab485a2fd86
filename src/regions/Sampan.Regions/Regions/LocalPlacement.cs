using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Placement;
using Sampan.Routing;
using Sampan.Sessions;

namespace Sampan.Regions;

/// <summary>Reaches the placement group from a store.</summary>
internal static class LocalPlacement
{
    /// <summary>Returns a client whose requests enter the group at this store.</summary>
    public static CommandClient<PlacementState> Connect(StoreHost host, TimeSpan requestTimeout) =>
        PlacementClient.Create(new LocalChannel(RegionNumber.Placement, host), requestTimeout, host.Time);
}
