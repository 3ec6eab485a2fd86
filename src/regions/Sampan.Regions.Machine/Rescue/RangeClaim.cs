using Sampan.Model;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Rescue;

/// <summary>The keys that a region has, by its own state.</summary>
/// <param name="Region">The region.</param>
/// <param name="Report">Its state.</param>
/// <param name="Store">The store with its most advanced replica.</param>
/// <param name="IsLost">Whether it can never have a majority again. Then the state is that of this replica.</param>
internal sealed record RangeClaim(GroupId Region, RegionReport Report, StoreId Store, bool IsLost);
