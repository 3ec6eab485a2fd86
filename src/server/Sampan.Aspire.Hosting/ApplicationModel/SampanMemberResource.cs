namespace Aspire.Hosting.ApplicationModel;

/// <summary>A member of a <see cref="SampanResource"/>: a process, which can be stopped and started.</summary>
public sealed class SampanMemberResource : ExecutableResource
{
    internal const string ClientEndpointName = "http";
    internal const string PeerEndpointName = "peer";
    internal const string KafkaEndpointName = "kafka";

    internal SampanMemberResource(string name, string command, string workingDirectory)
        : base(name, command, workingDirectory)
    {
        ClientEndpoint = new EndpointReference(this, ClientEndpointName);
        PeerEndpoint = new EndpointReference(this, PeerEndpointName);
        KafkaEndpoint = new EndpointReference(this, KafkaEndpointName);
    }

    /// <summary>Where clients connect: gRPC, etcd's JSON API, health, metrics and the web page.</summary>
    public EndpointReference ClientEndpoint { get; }

    /// <summary>Where Kafka clients connect.</summary>
    public EndpointReference KafkaEndpoint { get; }

    /// <summary>Where the other members connect.</summary>
    public EndpointReference PeerEndpoint { get; }
}
