using Sampan.Base;
using Sampan.Model;

namespace Sampan.Regions.Protocol;

/// <summary>What a client knows of a region.</summary>
/// <param name="Region">The region.</param>
/// <param name="Range">Its range; null if it is empty.</param>
/// <param name="Version">The version at which it had this range.</param>
internal readonly record struct RegionRoute(GroupId Region, KeyRange? Range, ulong Version);
