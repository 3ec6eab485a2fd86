using Grpc.Core;
using Grpc.Net.Client.Balancer;
using Grpc.Net.Client.Configuration;
using Sampan.Selection;

namespace Sampan.Balancing;

/// <summary>Gives a gRPC channel the addresses of a service's instances, and each change of them.</summary>
internal sealed class ServiceResolver(ServiceRegistry registry, string service, string scheme, int connectionsMax)
    : Resolver
{
    private readonly CancellationTokenSource _stop = new();

    /// <inheritdoc/>
    public override void Start(Action<ResolverResult> listener) =>
        _ = registry.CreateLoops(_stop.Token).Start($"resolver of {service}", stop => FollowAsync(listener, stop));

    /// <summary>Does nothing, because the registry reports each change.</summary>
    public override void Refresh()
    {
    }

    /// <summary>
    /// Selects the instances to which this program connects. A change of the list changes as few of them as possible,
    /// and each program selects others: the hash of a text differs between processes.
    /// </summary>
    internal static IEnumerable<Target> Connected(IReadOnlyList<Target> targets, int connectionsMax) =>
        targets.Count <= connectionsMax
            ? targets
            : targets.OrderBy(target => target.Tier)
                .ThenBy(target => target.Address.Authority.GetHashCode(StringComparison.Ordinal)).Take(connectionsMax);

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _stop.Cancel();
        }

        base.Dispose(disposing);
    }

    private async Task FollowAsync(Action<ResolverResult> listener, CancellationToken stop)
    {
        var hasList = false;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var list = await registry.GetAsync(service, stop).ConfigureAwait(false);
                listener(ResultOf(list));
                hasList = true;
                var replaced = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                using var registration = list.Replaced.Register(replaced.SetResult);
                await replaced.Task.WaitAsync(stop).ConfigureAwait(false);
            }
            catch (EtcdException exception)
            {
                Report(exception);
            }
            catch (InvalidOperationException exception)
            {
                // The program stops, or it calls too many services.
                Report(exception);
                return;
            }
            catch (OperationCanceledException)
            {
                // The channel was closed.
            }
        }

        // A failure closes the connections of the channel, so the last list is better than none.
        void Report(Exception exception)
        {
            if (!hasList)
            {
                listener(ResolverResult.ForFailure(new Status(StatusCode.Unavailable, exception.Message)));
            }
        }
    }

    private ResolverResult ResultOf(InstanceList list)
    {
        var usable = list.TargetsOf([scheme], isGrpc: true);
        if (usable.Count == 0)
        {
            return ResolverResult.ForFailure(new Status(
                StatusCode.Unavailable, $"No instance of {service} with an {scheme} address is registered and ready."));
        }

        var policy = new ServiceConfig
        {
            LoadBalancingConfigs = { new LoadBalancingConfig(ChannelBalancerFactory.Policy) },
        };
        return ResolverResult.ForResult(
            [.. Connected(usable, connectionsMax).Select(target => AddressOf(target, list.Calls))],
            policy,
            serviceConfigStatus: null);
    }

    private static BalancerAddress AddressOf(Target target, ServiceCalls calls)
    {
        var address = new BalancerAddress(target.Address.DnsSafeHost, target.Address.Port);
        address.Attributes.Set(ChannelBalancer.TargetKey, target);
        address.Attributes.Set(ChannelBalancer.ServiceKey, calls);
        return address;
    }
}
