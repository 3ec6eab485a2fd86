using Microsoft.Extensions.Configuration;
using Sampan.Following;

namespace Sampan;

/// <summary>Adds configuration that is stored in a cluster, and changes while the program runs.</summary>
public static class SampanConfigurationExtensions
{
    /// <summary>
    /// Adds documents, which <c>sampan config</c> changes. The program waits for them, for 5 seconds at most. Then it
    /// starts with the values of its last run. A first start has none: it waits for up to 30 seconds more.
    /// </summary>
    /// <example>
    /// <code>
    /// builder.Configuration.AddSampanConfiguration(
    ///     "http://10.0.0.1:2379,http://10.0.0.2:2379,http://10.0.0.3:2379", ["shared", "orders"]);
    /// </code>
    /// </example>
    /// <param name="builder">The configuration. Sources that are added later override this one.</param>
    /// <param name="endpoints">All members of the cluster, separated by commas.</param>
    /// <param name="documents">The documents. Later ones override earlier ones.</param>
    /// <param name="configure">Changes further settings.</param>
    /// <exception cref="EtcdException">
    /// The cluster denies access, or it is unavailable and there are no values of an earlier run.
    /// </exception>
    public static IConfigurationBuilder AddSampanConfiguration(
        this IConfigurationBuilder builder,
        string endpoints,
        IReadOnlyList<string> documents,
        Action<SampanConfigurationOptions>? configure = null) =>
        Add(builder, endpoints, options => options.Documents = [.. documents], configure);

    /// <summary>
    /// Adds existing keys below a prefix: with <c>/myapp/</c>, the key <c>/myapp/Payments/Timeout</c> is the value of
    /// <c>Payments:Timeout</c>.
    /// </summary>
    /// <example>
    /// <code>
    /// builder.Configuration.AddEtcdKeys(
    ///     "http://10.0.0.1:2379,http://10.0.0.2:2379,http://10.0.0.3:2379", "/myapp/");
    /// </code>
    /// </example>
    /// <param name="builder">The configuration. Sources that are added later override this one.</param>
    /// <param name="endpoints">All members of the cluster, separated by commas.</param>
    /// <param name="prefix">The beginning of the keys.</param>
    /// <param name="configure">Changes further settings.</param>
    /// <exception cref="EtcdException">
    /// The cluster denies access, or it is unavailable and there are no values of an earlier run.
    /// </exception>
    public static IConfigurationBuilder AddEtcdKeys(
        this IConfigurationBuilder builder,
        string endpoints,
        string prefix,
        Action<SampanConfigurationOptions>? configure = null) =>
        Add(builder, endpoints, options => options.KeyPrefixes = [prefix], configure);

    private static IConfigurationBuilder Add(
        IConfigurationBuilder builder,
        string endpoints,
        Action<SampanConfigurationOptions> select,
        Action<SampanConfigurationOptions>? configure)
    {
        var options = new SampanConfigurationOptions { Cluster = new EtcdClientOptions { Endpoints = [endpoints] } };
        select(options);
        configure?.Invoke(options);
        options.Validate();
        return builder.Add(new SampanConfigurationSource(options));
    }
}
