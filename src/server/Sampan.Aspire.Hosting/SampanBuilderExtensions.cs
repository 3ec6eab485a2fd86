using System.Globalization;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Clusters;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Aspire.Hosting;

/// <summary>Adds clusters of Sampan to an AppHost.</summary>
public static class SampanBuilderExtensions
{
    private const string Host = "127.0.0.1";

    /// <summary>
    /// Adds a cluster that runs on this computer, without containers. It is healthy when it accepts writes. Its data is
    /// deleted when the AppHost ends, unless <see cref="WithDataPath"/> names a folder. A published application uses
    /// the cluster whose URLs are in the parameter <c>NAME-endpoints</c>.
    /// </summary>
    /// <example>
    /// <code>
    /// var cluster = builder.AddSampan("cluster");
    /// builder.AddProject&lt;Projects.Orders&gt;("orders").WithReference(cluster).WaitFor(cluster);
    /// </code>
    /// </example>
    /// <param name="builder">The builder of the AppHost.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="members">1, or 3 to see how programs behave when a member fails.</param>
    /// <exception cref="ArgumentException">The name or the number of members is wrong.</exception>
    public static IResourceBuilder<SampanResource> AddSampan(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int members = 1)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (members is not (1 or 3))
        {
            throw new ArgumentOutOfRangeException(
                nameof(members), members, $"The cluster \"{name}\" can have 1 or 3 members.");
        }

        var cluster = new SampanResource(name);
        var result = builder.AddResource(cluster)
            .WithIconName("DatabaseMultiple")
            .WithInitialState(new CustomResourceSnapshot { ResourceType = "Sampan", Properties = [] })
            .OnInitializeResource(ClusterState.FollowAsync)
            .WithManifestPublishingCallback(manifest =>
            {
                manifest.Writer.WriteString("type", "value.v0");
                manifest.WriteConnectionString(cluster);
            });
        if (builder.ExecutionContext.IsPublishMode)
        {
            cluster.Published = builder.AddParameter($"{name}-endpoints").Resource;
        }

        cluster.Members = [.. Enumerable.Range(1, members).Select(number => AddMember(result, number))];

        var check = $"{name}_check";
        // Members that are still starting would fill the log of the AppHost.
        builder.Services.AddHttpClient(check).RemoveAllLoggers();
        builder.Services.AddHealthChecks().Add(new HealthCheckRegistration(
            check,
            services => new ClusterHealthCheck(cluster, services.GetRequiredService<IHttpClientFactory>()),
            failureStatus: null,
            tags: null));
        return result.WithHealthCheck(check);
    }

    /// <summary>Keeps the data of the cluster between runs of the AppHost.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="path">The folder, relative to that of the AppHost. It is created if it does not exist.</param>
    /// <exception cref="ArgumentException">
    /// The path is a file, or has the data of a cluster with another number of members.
    /// </exception>
    public static IResourceBuilder<SampanResource> WithDataPath(
        this IResourceBuilder<SampanResource> cluster, string path)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentException.ThrowIfNullOrEmpty(path);
        var folder = Path.GetFullPath(path, cluster.ApplicationBuilder.AppHostDirectory);
        if (File.Exists(folder))
        {
            throw new ArgumentException($"\"{folder}\" is a file; the data of a cluster needs a folder.", nameof(path));
        }

        var members = cluster.Resource.Members;
        var ports = ClusterFolder.ReadPorts(folder);
        if (ports.Count > 0 && ports.Count != members.Count)
        {
            throw new ArgumentException(
                $"\"{folder}\" has the data of a cluster with {ports.Count} members, and "
                + $"\"{cluster.Resource.Name}\" has {members.Count}; use another folder, or delete this one.",
                nameof(path));
        }

        cluster.Resource.Folder.Chosen = folder;
        foreach (var (member, port) in members.Zip(ports))
        {
            var endpoint = member.PeerEndpoint.EndpointAnnotation;
            (endpoint.Port, endpoint.TargetPort) = (port, port);
        }

        if (cluster.ApplicationBuilder.ExecutionContext.IsRunMode)
        {
            cluster.ApplicationBuilder.Eventing.Subscribe<BeforeStartEvent>(
                (_, cancellation) => PeerPorts.WaitAsync(cluster.Resource, ports, cancellation));
        }

        return cluster;
    }

    /// <summary>
    /// Creates a topic of the message queue when the cluster starts, unless it exists. The cluster is healthy only
    /// afterward, so a project that waits for the cluster finds the topic. It has no effect on a published application.
    /// </summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="name">The name of the topic.</param>
    /// <param name="partitions">The number of its partitions.</param>
    /// <exception cref="ArgumentException">The name or the number is wrong, or the topic was added before.</exception>
    public static IResourceBuilder<SampanResource> WithTopic(
        this IResourceBuilder<SampanResource> cluster, string name, int partitions = 3)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentNullException.ThrowIfNull(name);
        cluster.Resource.Topics.Add(name, partitions);
        return cluster;
    }

    /// <summary>
    /// Tells a project where the cluster is: <c>AddSampanServices</c> finds it without settings, and other clients of
    /// etcd by the connection string, which lists the URLs of all members. While the AppHost runs, the setting
    /// <c>SampanServices:Kafka</c> has the addresses for Kafka clients.
    /// </summary>
    /// <param name="builder">The project, or another resource.</param>
    /// <param name="cluster">The cluster.</param>
    /// <param name="connectionName">The name of the connection string, if it is not that of the cluster.</param>
    public static IResourceBuilder<T> WithReference<T>(
        this IResourceBuilder<T> builder, IResourceBuilder<SampanResource> cluster, string? connectionName = null)
        where T : IResourceWithEnvironment
    {
        ArgumentNullException.ThrowIfNull(cluster);
        IResourceBuilder<IResourceWithConnectionString> source = cluster;
        builder.WithReference(source, connectionName)
            .WithEnvironment("SampanServices__Endpoints", cluster.Resource.ConnectionStringExpression);
        return cluster.Resource.Published is null
            ? builder.WithKafkaAddresses(cluster, "SampanServices__Kafka")
            : builder;
    }

    /// <summary>
    /// Sets an environment variable to the addresses for Kafka clients, such as that of a tool for Kafka. For a
    /// container, the members get a second listener, whose addresses are valid in the container network.
    /// </summary>
    /// <param name="builder">The container, or another resource.</param>
    /// <param name="cluster">The cluster. A published application gets the parameter <c>NAME-kafka</c>.</param>
    /// <param name="variable">The name of the environment variable.</param>
    public static IResourceBuilder<T> WithKafkaAddresses<T>(
        this IResourceBuilder<T> builder, IResourceBuilder<SampanResource> cluster, string variable)
        where T : IResourceWithEnvironment
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentException.ThrowIfNullOrEmpty(variable);
        var (application, sampan) = (cluster.ApplicationBuilder, cluster.Resource);
        if (sampan.Published is not null)
        {
            sampan.PublishedKafka ??= application.AddParameter($"{sampan.Name}-kafka");
            return builder.WithEnvironment(variable, sampan.PublishedKafka);
        }

        if (!builder.Resource.IsContainer())
        {
            return builder.WithEnvironment(variable, sampan.KafkaAddresses);
        }

        foreach (var member in sampan.Members)
        {
            application.CreateResourceBuilder(member).WithEndpoint(SampanMemberResource.ContainerEndpointName, UseTcp);
        }

        return builder.WithEnvironment(variable, sampan.ContainerAddresses);
    }

    private static void UseTcp(EndpointAnnotation endpoint) =>
        (endpoint.UriScheme, endpoint.TargetHost, endpoint.IsProxied) = ("tcp", Host, false);

    private static SampanMemberResource AddMember(IResourceBuilder<SampanResource> cluster, int number)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"{cluster.Resource.Name}-{number}");
        var builder = cluster.ApplicationBuilder;
        var member = new SampanMemberResource(name, "dotnet", builder.AppHostDirectory);
        // Without Aspire's proxies: clients notice at once that a member has ended, and the others know its address.
        builder.AddResource(member)
            .WithEndpoint(SampanMemberResource.ClientEndpointName, Configure)
            .WithEndpoint(SampanMemberResource.PeerEndpointName, Configure)
            .WithEndpoint(SampanMemberResource.KafkaEndpointName, UseTcp)
            .WithUrls(context => ShowPage(context, member))
            .WithArgs(context => MemberArguments.Add(context.Args, cluster.Resource, member))
            .WithHttpHealthCheck("/health")
            .WithOtlpExporter()
            .WithIconName("Database")
            .WithParentRelationship(cluster)
            .ExcludeFromManifest();
        return member;

        static void Configure(EndpointAnnotation endpoint)
        {
            (endpoint.UriScheme, endpoint.TargetHost, endpoint.IsProxied) = ("http", Host, false);
        }
    }

    // The page refuses host names that the member does not know, which Aspire would show.
    private static void ShowPage(ResourceUrlsCallbackContext context, SampanMemberResource member)
    {
        context.Urls.Clear();
        context.Urls.Add(new ResourceUrlAnnotation
        {
            Url = $"{member.ClientEndpoint.Url}/ui/",
            DisplayText = "Dashboard",
            Endpoint = member.ClientEndpoint,
        });
    }
}
