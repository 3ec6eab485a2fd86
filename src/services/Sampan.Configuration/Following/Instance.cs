using System.Globalization;
using System.Reflection;
using Microsoft.Extensions.Configuration;

namespace Sampan.Following;

/// <summary>This process among the instances of its service.</summary>
/// <param name="Name">Its name, which no other instance of the service has.</param>
/// <param name="Labels">What a rollout can select it by.</param>
internal sealed record Instance(string Name, IReadOnlyDictionary<string, string> Labels)
{
    // The settings with which a web program chooses its ports, in the order of their priority.
    private static readonly string[] _portSettings = ["urls", "http_ports", "https_ports"];

    /// <summary>The instance that the options describe.</summary>
    public static Instance Of(SampanConfigurationOptions options, string service, IConfiguration? host)
    {
        var name = options.Instance ?? DefaultName(host);
        var labels = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["service"] = service,
            ["instance"] = name,
        };
        if (VersionOf(Assembly.GetEntryAssembly()) is { } version)
        {
            labels["version"] = version;
        }

        foreach (var label in options.Labels)
        {
            labels[label.Key] = label.Value;
        }

        return new Instance(name, labels);
    }

    /// <summary>
    /// The host name and the port at which the program listens. Several instances on one computer differ in the port.
    /// </summary>
    internal static string DefaultName(IConfiguration? host)
    {
        var machine = Environment.MachineName.ToLowerInvariant();
        var endpoints = host?.GetSection("Kestrel:Endpoints").GetChildren() ?? [];
        var port = _portSettings.Select(name => host?[name]).Concat(endpoints.Select(endpoint => endpoint["Url"]))
            .SelectMany(value => (value ?? string.Empty).Split(';', StringSplitOptions.TrimEntries))
            .Select(PortOf).FirstOrDefault(port => port is not null);
        return port is null ? machine : $"{machine}:{port}";
    }

    private static string? PortOf(string address)
    {
        var port = address.TrimEnd('/')[(address.LastIndexOf(':') + 1)..];
        return int.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0
            ? port
            : null;
    }

    // The SDK appends the commit to the version.
    private static string? VersionOf(Assembly? program) =>
        program?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0];
}
