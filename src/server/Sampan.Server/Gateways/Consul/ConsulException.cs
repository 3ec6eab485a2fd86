namespace Sampan.Server.Gateways.Consul;

/// <summary>A request that is refused, with the status and the text that Consul's clients get.</summary>
internal sealed class ConsulException(int status, string message) : Exception(message)
{
    /// <summary>The status of the response.</summary>
    public int Status { get; } = status;
}
