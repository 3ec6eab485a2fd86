namespace Sampan.Placement.Queries;

/// <summary>The routes that changed since a version.</summary>
/// <param name="Version">The version to ask for next.</param>
/// <param name="Routes">The changed routes.</param>
/// <param name="IsComplete">Whether there are no others; otherwise ask again at once.</param>
internal sealed record RoutingTable(ulong Version, Route[] Routes, bool IsComplete);
