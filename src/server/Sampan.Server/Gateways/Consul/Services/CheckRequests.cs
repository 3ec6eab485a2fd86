using Sampan.Server.Gateways.Consul.Probes;

namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>Reads the checks that clients register.</summary>
internal static class CheckRequests
{
    /// <summary>
    /// The beginning of a check's ID, if the client does not choose one. The ID of its service follows.
    /// </summary>
    public const string Prefix = "service:";

    private const int ResultsMax = 1_000;
    private const string Http = "HTTP";
    private const string Tcp = "TCP";

    private static readonly string[] _targets = [Http, Tcp, "GRPC"];
    private static readonly TimeSpan _max = TimeSpan.FromDays(1);
    private static readonly TimeSpan _intervalMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _timeoutDefault = TimeSpan.FromSeconds(10);

    // If the server that checks the services fails, another one continues after at most 20 seconds. Until then, the
    // services keep their states.
    private static readonly TimeSpan _probedTtlMin = TimeSpan.FromSeconds(45);

    /// <summary>Reads the checks of a service that is registered.</summary>
    public static IReadOnlyList<ConsulCheck> ReadAll(IReadOnlyList<ConsulFields> all, ConsulService service) =>
    [
        .. all.Select((fields, index) => Read(
            fields,
            service,
            all.Count > 1 ? $"{Prefix}{service.ClientId}:{index + 1}" : Prefix + service.ClientId,
            $"Service '{service.Name}' check"))

            // As in Consul, the last one with the same ID counts.
            .GroupBy(check => check.Id, StringComparer.Ordinal).Select(same => same.Last()),
    ];

    /// <summary>Reads a check of a service, with the ID and the name that it has by default.</summary>
    public static ConsulCheck Read(ConsulFields fields, ConsulService service, string id, string name)
    {
        var ttl = fields.Duration("TTL");
        var targets = (from kind in _targets let text = fields.Text(kind) where text is not null select (kind, text))
            .ToList();
        var probe = targets is [var (target, value), ..] ? ReadProbe(fields, target, value, service) : null;
        var status = fields.Text("Status") ?? CheckStatus.Critical;
        var check = new ConsulCheck
        {
            Id = fields.Text("CheckID") ?? fields.Text("ID") ?? id,
            Name = fields.Text("Name") ?? name,
            Notes = fields.Text("Notes") ?? string.Empty,
            Ttl = ttl ?? TtlOf(probe),
            Probe = probe,
            DeregisterAfter = fields.Duration("DeregisterCriticalServiceAfter"),
            Status = status,
        };
        if (targets.Count == 0 && ttl is null)
        {
            // The error must name the kind of check that is not supported.
            fields.Skip("Interval");
            fields.Skip("Timeout");
        }

        fields.End("Use a check with TTL, HTTP, TCP or GRPC, or none.");
        if (targets.Count + (ttl is null ? 0 : 1) != 1)
        {
            throw ConsulRequest.Wrong($"{fields.Path}TTL, HTTP, TCP or GRPC is needed, and only one of them.");
        }

        return ttl > _max || check.DeregisterAfter > _max
            ? throw ConsulRequest.Wrong($"{fields.Path}TTL and DeregisterCriticalServiceAfter must be at most a day.")
            : CheckStatus.Has(status) ? check
            : throw fields.Wrong("Status", status, CheckStatus.Rule);
    }

    private static TimeSpan TtlOf(Probe? probe) =>
        3 * (probe?.Interval + probe?.Timeout) is { } ttl && ttl > _probedTtlMin ? ttl : _probedTtlMin;

    private static Probe ReadProbe(ConsulFields fields, string target, string text, ConsulService service)
    {
        var own = service.Record.Uris.Values.First();
        if (AddressOf(fields, target, text) is not { Port: > 0, UserInfo: "" } address

            // Otherwise clients could let the server send requests to any computer.
            || !(string.Equals(address.DnsSafeHost, own.DnsSafeHost, StringComparison.OrdinalIgnoreCase)
                || address.IsLoopback))
        {
            var form = target switch
            {
                Http => "a URL with http or https",
                Tcp => "host:port",
                _ => "host:port or host:port/service",
            };
            throw fields.Wrong(target, text, $"{form}, with the host of the service's Address, {own.DnsSafeHost}");
        }

        // Other methods could change something on the computer of the service.
        var method = fields.Text("Method") ?? "GET";
        if (method is not ("GET" or "HEAD"))
        {
            throw fields.Wrong("Method", method, "GET or HEAD");
        }

        // It follows none.
        fields.Skip("DisableRedirects");
        var (interval, timeout) = (fields.Duration("Interval"), fields.Duration("Timeout") ?? _timeoutDefault);
        return interval > TimeSpan.Zero && interval <= _max && timeout > TimeSpan.Zero && timeout <= _max
            ? new Probe
            {
                // The client means its own computer, and the server can be on another one.
                Address = address.IsLoopback && !own.IsLoopback
                    ? new UriBuilder(address) { Host = own.DnsSafeHost }.Uri
                    : address,
                Headers = target is Http ? fields.Headers("Header") : string.Empty,
                IsHead = method is "HEAD",
                SkipsVerification = fields.Flag("TLSSkipVerify"),
                Interval = interval.Value > _intervalMin ? interval.Value : _intervalMin,
                Timeout = timeout,
                SuccessBeforePassing = fields.Number("SuccessBeforePassing", ResultsMax) ?? 0,
                FailuresBeforeCritical = fields.Number("FailuresBeforeCritical", ResultsMax) ?? 0,
            }
            : throw ConsulRequest.Wrong(
                $"{fields.Path}Interval must be given and be at most 24h, and Timeout at most 24h.");
    }
    // Returns null if the text has another form.
    private static Uri? AddressOf(ConsulFields fields, string target, string text)
    {
        var (server, service) = text.IndexOf('/', StringComparison.Ordinal) is >= 0 and var slash
            ? (text[..slash], text[(slash + 1)..])
            : (text, string.Empty);
        var url = target switch
        {
            Http => text,
            Tcp => $"{Probe.Tcp}://{text}",
            _ => Probe.GrpcAddress(server, service, fields.Flag("GRPCUseTLS")),
        };
        return Uri.TryCreate(url, UriKind.Absolute, out var address) && target switch
        {
            Http => address.Scheme is "http" or "https",
            Tcp => address.AbsolutePath is "/",
            _ => true,
        }
            ? address
            : null;
    }
}
