using Grpc.Core;
using Grpc.Net.Client.Balancer;

namespace Sampan.Balancing;

/// <summary>
/// Replaces the <see cref="ChannelBalancer"/> when no instance may get calls. gRPC's base class would keep using its
/// last connections, also those to a disabled instance. The channel serializes the calls of this class.
/// </summary>
internal sealed class ChannelPolicy(LoadBalancerOptions options) : LoadBalancer
{
    private ChannelBalancer _balancer = new(options.Controller, options.LoggerFactory);

    /// <inheritdoc/>
    public override void UpdateChannelState(ChannelState state)
    {
        if (state.Status.StatusCode != StatusCode.OK)
        {
            _balancer.Dispose();
            _balancer = new ChannelBalancer(options.Controller, options.LoggerFactory);
        }

        _balancer.UpdateChannelState(state);
    }

    /// <inheritdoc/>
    public override void RequestConnection() => _balancer.RequestConnection();

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _balancer.Dispose();
        }

        base.Dispose(disposing);
    }
}
