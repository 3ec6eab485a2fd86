namespace Aspire.Hosting.ApplicationModel;

/// <summary>A member of a <see cref="SampanResource"/>: a process, which can be stopped and started.</summary>
public sealed class SampanMemberResource : ExecutableResource
{
    internal const string ClientEndpointName = "http";
    internal const string PeerEndpointName = "peer";
    internal const string KafkaEndpointName = "kafka";
    internal const string ContainerEndpointName = "kafka-containers";

    internal SampanMemberResource(string name, string command, string workingDirectory)
        : base(name, command, workingDirectory)
    {
        ClientEndpoint = new EndpointReference(this, ClientEndpointName);
        PeerEndpoint = new EndpointReference(this, PeerEndpointName);
        KafkaEndpoint = new EndpointReference(this, KafkaEndpointName);
        ContainerEndpoint = new EndpointReference(this, ContainerEndpointName);
    }

    /// <summary>Where clients connect: gRPC, etcd's JSON API, health, metrics and the web page.</summary>
    public EndpointReference ClientEndpoint { get; }

    /// <summary>Where Kafka clients connect.</summary>
    public EndpointReference KafkaEndpoint { get; }

    /// <summary>Where the other members connect.</summary>
    public EndpointReference PeerEndpoint { get; }

    /// <summary>The listener for Kafka clients in containers. It exists only if one refers to the cluster.</summary>
    internal EndpointReference ContainerEndpoint { get; }

    /// <summary>Its address in the container network, from which Aspire forwards to this computer.</summary>
    internal EndpointReferenceExpression ContainerAddress =>
        new EndpointReference(this, ContainerEndpointName, KnownNetworkIdentifiers.DefaultAspireContainerNetwork)
            .Property(EndpointProperty.HostAndPort);
}
