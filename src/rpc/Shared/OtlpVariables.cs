using Microsoft.Extensions.Configuration;
using OpenTelemetry.Exporter;

namespace Sampan;

/// <summary>
/// OpenTelemetry's variables for the export of one signal. Its own variables override the common ones, but an exporter
/// that is added alone reads only the common ones.
/// </summary>
/// <param name="all">The variables of the process.</param>
/// <param name="signal">One of <see cref="Traces"/>, <see cref="Metrics"/> and <see cref="Logs"/>.</param>
internal sealed class OtlpVariables(IConfiguration all, string signal)
{
    /// <summary>The names of the signals.</summary>
    public const string Traces = "TRACES", Metrics = "METRICS", Logs = "LOGS";

    private const string Common = "OTEL_EXPORTER_OTLP_";

    private readonly string _own = $"{Common}{signal}_";

    /// <summary>Whether the signal has a receiver.</summary>
    public bool HasEndpoint => Find("ENDPOINT") is not null;

    /// <summary>Returns a setting of the signal, such as <c>PROTOCOL</c>; null if no variable has it.</summary>
    public string? Find(string setting) => Read(_own + setting) ?? Read(Common + setting);

    /// <summary>Returns all variables, where the common ones have the values for this signal.</summary>
    public IConfiguration Merge() => new ConfigurationBuilder().AddConfiguration(all).AddInMemoryCollection(
        from one in all.GetChildren()
        where one.Key.StartsWith(_own, StringComparison.OrdinalIgnoreCase) && !string.IsNullOrEmpty(one.Value)
        select KeyValuePair.Create(Common + one.Key[_own.Length..], one.Value)).Build();

    /// <summary>Assigns the signal's own endpoint, so that the exporter appends no path such as v1/traces.</summary>
    /// <exception cref="InvalidOperationException">It is no URL.</exception>
    public void AssignEndpoint(OtlpExporterOptions options)
    {
        if (Read($"{_own}ENDPOINT") is { } endpoint)
        {
            // The message omits the value, which can contain a token.
            options.Endpoint = Uri.TryCreate(endpoint, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
                ? url
                : throw new InvalidOperationException($"{_own}ENDPOINT must be a URL that begins with http or https.");
        }
    }

    private string? Read(string name) => all[name] is { Length: > 0 } value ? value : null;
}
