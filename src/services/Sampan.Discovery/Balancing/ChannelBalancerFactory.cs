using Grpc.Net.Client.Balancer;

namespace Sampan.Balancing;

/// <summary>Creates the load balancer that <see cref="ServiceResolver"/> selects.</summary>
internal sealed class ChannelBalancerFactory : LoadBalancerFactory
{
    /// <summary>The name of the policy in gRPC's service configuration.</summary>
    public const string Policy = "sampan_least_calls";

    /// <inheritdoc/>
    public override string Name => Policy;

    /// <inheritdoc/>
    public override LoadBalancer Create(LoadBalancerOptions options) => new ChannelPolicy(options);
}
