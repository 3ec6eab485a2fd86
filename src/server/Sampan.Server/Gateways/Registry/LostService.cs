namespace Sampan.Server.Gateways.Registry;

/// <summary>A service without instances.</summary>
/// <param name="Name">The service.</param>
/// <param name="Instance">Its last instance.</param>
/// <param name="Timestamp">When the instance disappeared, by the monotonic clock.</param>
internal readonly record struct LostService(string Name, string Instance, long Timestamp);
