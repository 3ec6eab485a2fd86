namespace Sampan.Server.Queue;

/// <summary>How much of a limit the clients use.</summary>
/// <param name="Name">The name of the limit, which is also the label of its gauges.</param>
/// <param name="Used">The present use.</param>
/// <param name="Max">The limit, above 0.</param>
/// <param name="LargestUser">Who uses most, such as "topic orders"; null while little is used.</param>
/// <param name="Remedy">What makes room, as an instruction without a final period.</param>
internal sealed record LimitUse(string Name, long Used, long Max, string? LargestUser, string Remedy);
