namespace Sampan.Balancing;

/// <summary>An address that a <see cref="Balancer"/> can select.</summary>
/// <param name="Calls">The calls of this application to the address.</param>
/// <param name="Tier">What the registry says about the instance.</param>
/// <param name="Weight">How many calls it gets, compared with the others.</param>
/// <param name="IsRegistered">Whether it has a record. Otherwise, another service can have the address.</param>
internal sealed record Target(InstanceCalls Calls, Tier Tier, int Weight, bool IsRegistered)
{
    /// <summary>The address.</summary>
    public Uri Address => Calls.Address;
}
