using Aspire.Hosting.Clusters;

namespace Aspire.Hosting.ApplicationModel;

/// <summary>
/// A cluster of Sampan on this computer. Its connection string lists the URLs of all members, separated by commas, as
/// <c>AddEtcdClient</c> and other clients of etcd expect it.
/// </summary>
public sealed class SampanResource : Resource, IResourceWithConnectionString
{
    internal SampanResource(string name)
        : base(name)
    {
    }

    /// <summary>The members, each of which is a process.</summary>
    public IReadOnlyList<SampanMemberResource> Members { get; internal set; } = [];

    /// <summary>
    /// The URLs of the cluster that a published application uses; null while the AppHost runs the application.
    /// </summary>
    internal ParameterResource? Published { get; set; }

    /// <summary>Its addresses for Kafka clients, if a resource of a published application needs them.</summary>
    internal IResourceBuilder<ParameterResource>? PublishedKafka { get; set; }

    /// <summary>The topics that must exist before the cluster is healthy.</summary>
    internal ClusterTopics Topics { get; } = new();

    /// <summary>The addresses of the members for Kafka clients, separated by commas.</summary>
    internal ReferenceExpression KafkaAddresses =>
        Join(member => member.KafkaEndpoint.Property(EndpointProperty.HostAndPort));

    /// <summary>The same for clients in containers.</summary>
    internal ReferenceExpression ContainerAddresses => Join(member => member.ContainerAddress);

    /// <summary>The folder with the data.</summary>
    internal ClusterFolder Folder { get; } = new();

    // An AppHost has no setting for the clock.
#pragma warning disable RS0030
    /// <summary>The clock, which tests replace.</summary>
    internal TimeProvider Time { get; set; } = TimeProvider.System;
#pragma warning restore RS0030

    /// <inheritdoc/>
    public ReferenceExpression ConnectionStringExpression
    {
        get
        {
            if (Published is not null)
            {
                return ReferenceExpression.Create($"{Published}");
            }

            var urls = new ReferenceExpressionBuilder();
            foreach (var member in Members)
            {
                urls.AppendLiteral(urls.IsEmpty ? string.Empty : ",");
                urls.Append($"{member.ClientEndpoint}");
            }

            return urls.Build();
        }
    }

    /// <summary>Returns <c>Endpoints</c>, which has the value of the connection string.</summary>
    IEnumerable<KeyValuePair<string, ReferenceExpression>> IResourceWithConnectionString.GetConnectionProperties() =>
        [new("Endpoints", ConnectionStringExpression)];

    private ReferenceExpression Join(Func<SampanMemberResource, EndpointReferenceExpression> addressOf)
    {
        var addresses = new ReferenceExpressionBuilder();
        foreach (var member in Members)
        {
            addresses.AppendLiteral(addresses.IsEmpty ? string.Empty : ",");
            addresses.Append($"{addressOf(member)}");
        }

        return addresses.Build();
    }
}
