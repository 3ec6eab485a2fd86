using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Documents;
using Sampan.Following;
using Sampan.Sections;

namespace Sampan;

/// <summary>The settings of a configuration source in a cluster.</summary>
public sealed record SampanConfigurationOptions
{
    private static readonly TimeSpan _startTimeoutMax = TimeSpan.FromMinutes(5);

    /// <summary>The connection to the cluster: endpoints, user, certificates.</summary>
    public EtcdClientOptions Cluster { get; set; } = new();

    /// <summary>The documents. Values of later ones override those of earlier ones.</summary>
    public IList<string> Documents { get; set; } = [];

    /// <summary>
    /// Prefixes of existing keys. With <c>/myapp/</c>, the key <c>/myapp/Payments/Timeout</c> is the value of
    /// <c>Payments:Timeout</c>. They override the documents.
    /// </summary>
    public IList<string> KeyPrefixes { get; set; } = [];

    /// <summary>The name of the service in the status of its documents. The default is the last document.</summary>
    public string? Service { get; set; }

    /// <summary>
    /// The name of this process, which no other instance of the service may have. It decides about rollouts by
    /// percentage. The default is the host name, and the port at which a web program listens.
    /// </summary>
    public string? Instance { get; set; }

    /// <summary>
    /// Labels by which a rollout can select this instance. <c>service</c>, <c>instance</c> and <c>version</c> exist
    /// already.
    /// </summary>
    public IDictionary<string, string> Labels { get; set; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>
    /// How long the start of the program waits for the cluster. Then it uses the last-good file. The default is 5
    /// seconds.
    /// </summary>
    public TimeSpan StartTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The file with the values of the last run. By default it is in the state directory of the systemd unit, or in the
    /// user's application data; if it is missing there, the newest file of another instance of the service is used.
    /// With an empty path, there is none, and each start needs the cluster.
    /// </summary>
    public string? LastGoodFile { get; set; }

    /// <summary>
    /// The PEM file with the RSA private key that decrypts the values of <c>sampan config set --secret</c>. It is read
    /// at the start, which fails with an <see cref="ArgumentException"/> if the service's document has secrets and the
    /// key belongs to none of its readers.
    /// </summary>
    public string? SecretKeyFile { get; set; }

    /// <summary>
    /// Receives the log messages. By default, they go to the log of the host that uses this configuration. Messages
    /// from before the host is built are logged when it is built.
    /// </summary>
    public ILoggerFactory LoggerFactory { get; set; } = NullLoggerFactory.Instance;

    /// <summary>
    /// The session of the program, if it exists before the configuration. Otherwise the source has one of its own.
    /// </summary>
    internal EtcdSharedSession? Session { get; set; }

    /// <summary>The checks, in the order of their calls.</summary>
    internal List<SectionCheck> Checks { get; } = [];

    /// <summary>Returns what is wrong with the values of this source alone, or null.</summary>
    internal Func<IReadOnlyDictionary<string, string?>, string?>? FindMistake { get; set; }

    /// <summary>The name in the cluster.</summary>
    internal string ServiceName => Service ?? Documents.LastOrDefault() ?? "keys";

    /// <summary>
    /// Requires that a section can be bound to a type and that its data annotations are satisfied, also those of
    /// nested classes. A release that violates this is not used, and <c>sampan config status</c> shows the reason.
    /// </summary>
    /// <remarks>
    /// With the builders of hosts, the section also contains the values of the program's other sources. With a plain
    /// <c>ConfigurationBuilder</c>, it contains only the values of this source.
    /// </remarks>
    /// <typeparam name="T">The type that the program binds the section to.</typeparam>
    [RequiresDynamicCode("Binding to a type needs code that is generated at run time.")]
    [RequiresUnreferencedCode("Binding to a type uses members that trimming can remove.")]
    public SampanConfigurationOptions Check<T>(string section)
        where T : class, new() => Check<T>(section, configureBinder: null);

    /// <summary>
    /// The same with settings of the binder. With <see cref="BinderOptions.ErrorOnUnknownConfiguration"/>, a name that
    /// the type does not have is wrong too.
    /// </summary>
    /// <typeparam name="T">The type that the program binds the section to.</typeparam>
    [RequiresDynamicCode("Binding to a type needs code that is generated at run time.")]
    [RequiresUnreferencedCode("Binding to a type uses members that trimming can remove.")]
    public SampanConfigurationOptions Check<T>(string section, Action<BinderOptions>? configureBinder)
        where T : class, new()
    {
        Checks.Add(SectionCheck.Of<T>(section, configureBinder));
        return this;
    }

    /// <summary>
    /// Throws an <see cref="ArgumentException"/> that names the setting, its value and what is allowed.
    /// </summary>
    public void Validate()
    {
        Cluster.Validate();
        if (Documents.Count + KeyPrefixes.Count == 0)
        {
            throw Wrong(nameof(Documents), "empty; name at least one document or prefix of keys.");
        }

        foreach (var name in Documents.Append(ServiceName).Where(name => !ConfigurationKeys.IsName(name)))
        {
            throw Wrong(
                Documents.Contains(name) ? nameof(Documents) : nameof(Service),
                $"\"{name}\"; a name has only a to z, 0 to 9 and hyphens, and at most 63 characters.");
        }

        if (Documents.Concat(KeyPrefixes).GroupBy(name => name, StringComparer.Ordinal)
            .FirstOrDefault(same => same.Count() > 1) is { } twice)
        {
            throw Wrong(
                Documents.Contains(twice.Key) ? nameof(Documents) : nameof(KeyPrefixes),
                $"wrong: \"{twice.Key}\" is in it twice.");
        }

        if (KeyPrefixes.Contains(string.Empty))
        {
            throw Wrong(nameof(KeyPrefixes), "\"\"; it must be the beginning of keys, such as /myapp/.");
        }

        if (Instance is { } instance && (instance.Length == 0 || instance.Contains('/', StringComparison.Ordinal)))
        {
            throw Wrong(nameof(Instance), $"\"{instance}\"; it must be a name without slashes.");
        }

        if (StartTimeout <= TimeSpan.Zero || StartTimeout > _startTimeoutMax)
        {
            throw Wrong(
                nameof(StartTimeout), $"\"{StartTimeout}\"; it must be above 0 and at most {_startTimeoutMax}.");
        }
    }

    private static ArgumentException Wrong(string setting, string problem) => new($"{setting} is {problem}", setting);
}
