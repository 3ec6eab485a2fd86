namespace Sampan.Balancing;

/// <summary>
/// Observes the calls whose instance a gRPC channel has selected. gRPC reports to a load balancer only when the
/// response begins, and not its status.
/// </summary>
internal sealed class CallObserver : DelegatingHandler
{
    /// <inheritdoc/>
    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken) =>
        request.Options.TryGetValue(Attempt.OfChannel, out var attempt)
            ? attempt.SendAsync(base.SendAsync, request, cancellationToken)
            : base.SendAsync(request, cancellationToken);
}
