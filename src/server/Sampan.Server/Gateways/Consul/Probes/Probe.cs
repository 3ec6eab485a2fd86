using System.Text.Json.Serialization;

namespace Sampan.Server.Gateways.Consul.Probes;

/// <summary>A request by which a server finds out whether a service works.</summary>
internal sealed record Probe
{
    /// <summary>The scheme of addresses to which the server only connects, unless they have a path for gRPC.</summary>
    public const string Tcp = "tcp";

    /// <summary>The type of a request for the health of a gRPC server.</summary>
    public const string Grpc = "grpc";

    // The first parts of paths for gRPC.
    private const string Plain = "grpc/";
    private const string Tls = "grpcs/";

    /// <summary>What is requested, with http, https or <see cref="Tcp"/>.</summary>
    public required Uri Address { get; init; }

    /// <summary>
    /// The headers of an HTTP request, a line each, as in <c>Accept: text/plain</c>. One text, so that probes can be
    /// compared.
    /// </summary>
    public string Headers { get; init => field = value ?? string.Empty; } = string.Empty;

    /// <summary>Whether an HTTP request has the method HEAD, and not GET.</summary>
    public bool IsHead { get; init; }

    /// <summary>Whether any certificate is accepted.</summary>
    public bool SkipsVerification { get; init; }

    /// <summary>The time between the end of a request and the next one.</summary>
    public required TimeSpan Interval { get; init; }

    /// <summary>How long the service has for its answer.</summary>
    public required TimeSpan Timeout { get; init; }

    /// <summary>After how many successes in a row the service works again; 0 is the same as 1.</summary>
    public int SuccessBeforePassing { get; init; }

    /// <summary>After how many failures in a row the service counts as failed; 0 is the same as 1.</summary>
    public int FailuresBeforeCritical { get; init; }

    /// <summary>The type, as Consul writes it.</summary>
    [JsonIgnore]
    public string Type => Address.Scheme is not Tcp ? "http" : Address.Segments is [_, Plain or Tls, ..] ? Grpc : Tcp;

    /// <summary>The URL of a gRPC server.</summary>
    [JsonIgnore]
    public string GrpcServer => $"{(Address.Segments[1] is Tls ? "https" : "http")}://{Address.Authority}";

    /// <summary>The service whose health a gRPC server reports; empty for the whole server.</summary>
    [JsonIgnore]
    public string GrpcService => Uri.UnescapeDataString(string.Concat(Address.Segments[2..]));

    /// <summary>The address for the health of a gRPC server, as in <c>tcp://10.0.0.7:81/grpc/orders</c>.</summary>
    public static string GrpcAddress(string server, string service, bool hasTls) =>
        $"{Tcp}://{server}/{(hasTls ? Tls : Plain)}{Uri.EscapeDataString(service)}";
}
