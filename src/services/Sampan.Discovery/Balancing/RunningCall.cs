namespace Sampan.Balancing;

/// <summary>A call that a <see cref="Balancer"/> counts.</summary>
/// <param name="Target">Its instance.</param>
/// <param name="BeganAt">When it began.</param>
/// <param name="IsTrial">Whether the instance was ejected then, so that a success readmits it.</param>
internal readonly record struct RunningCall(Target Target, TimeSpan BeganAt, bool IsTrial);
