using Sampan.Balancing;
using Sampan.Selection;

namespace Sampan.Endpoints;

/// <summary>The balancers of a name, which <see cref="BalancingHandler"/> finds with its endpoints.</summary>
internal sealed class ServiceRoutes(InstanceList list, IReadOnlyList<string> schemes)
{
    private readonly Lazy<Balancer?> _http = new(() => Create(list, schemes, isGrpc: false));
    private readonly Lazy<Balancer?> _grpc = new(() => Create(list, schemes, isGrpc: true));

    /// <summary>The name of the service.</summary>
    public string Service => list.Calls.Service;

    /// <inheritdoc cref="InstanceList.IsDisabled"/>
    public bool IsDisabled => list.IsDisabled;

    /// <summary>Whether a request is a gRPC call.</summary>
    public static bool IsGrpc(HttpRequestMessage request) => request.Version.Major >= 2
        && request.Content?.Headers.ContentType?.MediaType is "application/grpc" or "application/grpc+proto";

    /// <summary>Returns the balancer for a request; null if no instance has an address for it.</summary>
    public Balancer? For(HttpRequestMessage request) => IsGrpc(request) ? _grpc.Value : _http.Value;

    private static Balancer? Create(InstanceList list, IReadOnlyList<string> schemes, bool isGrpc) =>
        list.TargetsOf(schemes, isGrpc) is { Count: > 0 } targets ? new Balancer(list.Calls, targets) : null;
}
