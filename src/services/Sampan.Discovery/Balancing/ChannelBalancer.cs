using Grpc.Net.Client.Balancer;
using Microsoft.Extensions.Logging;

namespace Sampan.Balancing;

/// <summary>Lets a <see cref="Balancer"/> select among the instances to which a gRPC channel is connected.</summary>
internal sealed class ChannelBalancer(IChannelControlHelper controller, ILoggerFactory logs)
    : SubchannelsLoadBalancer(controller, logs)
{
    /// <summary>The attribute of an address that describes its instance.</summary>
    public static readonly BalancerAttributesKey<Target> TargetKey = new("Sampan.Target");

    /// <summary>The attribute of an address that has the calls to its service.</summary>
    public static readonly BalancerAttributesKey<ServiceCalls> ServiceKey = new("Sampan.Service");

    /// <inheritdoc/>
    protected override SubchannelPicker CreatePicker(IReadOnlyList<Subchannel> readySubchannels)
    {
        var connected = new Dictionary<Target, Subchannel>();
        ServiceCalls? service = null;
        foreach (var subchannel in readySubchannels)
        {
            var attributes = subchannel.GetAddresses()[0].Attributes;
            if (attributes.TryGetValue(TargetKey, out var target) && target is not null
                && attributes.TryGetValue(ServiceKey, out service))
            {
                connected[target] = subchannel;
            }
        }

        return new Picker(
            new Balancer(
                service ?? throw new InvalidOperationException("This policy needs an address like sampan:///payments."),
                [.. connected.Keys]),
            connected);
    }

    private sealed class Picker(Balancer balancer, Dictionary<Target, Subchannel> connected) : SubchannelPicker
    {
        public override PickResult Pick(PickContext context)
        {
            var target = balancer.Choose();
            context.Request?.Options.Set(Attempt.OfChannel, new Attempt(balancer, target, isGrpc: true));
            return PickResult.ForSubchannel(connected[target]);
        }
    }
}
