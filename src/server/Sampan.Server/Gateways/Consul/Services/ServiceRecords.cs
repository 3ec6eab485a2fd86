using System.Text.Json;
using System.Text.Json.Nodes;
using Sampan.Registry;
using Sampan.Server.Gateways.Consul.Probes;

namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>
/// Reads and writes the two keys of a service. One has its ID and remains when the service fails. The other one is the
/// record of an instance that all programs use, with the service as a further field.
/// </summary>
internal static class ServiceRecords
{
    private const string Field = "consul";

    // The longest TTL is three times an interval and a timeout of a day each.
    private static readonly TimeSpan _timeMax = TimeSpan.FromDays(6);

    /// <summary>The value of the key with the ID.</summary>
    public static string Write(ConsulService service) =>
        JsonSerializer.Serialize(service, ConsulJson.Readable.ConsulService);

    /// <summary>The value of the key for all programs.</summary>
    public static string WriteInstance(ConsulService service, InstanceState state)
    {
        var record = JsonNode.Parse((service.Record with { State = state }).ToJson())?.AsObject() ?? [];
        record[Field] = JsonSerializer.SerializeToNode(service, ConsulJson.Readable.ConsulService);
        return record.ToJsonString(ConsulJson.Readable.Options);
    }

    /// <summary>Reads the key with the ID. Returns null and warns if its value is not a service with this ID.</summary>
    public static ConsulService? Read(EtcdKeyValue key) => RecordReader.Read(
        key,
        ConsulJson.Readable.ConsulService,
        service => key.Key.EndsWith($"/consul/services/{service.Id}", StringComparison.Ordinal)
            ? ProblemOf(service)
            : "its name does not end with the ID of the service");

    /// <summary>
    /// Reads the service from the record of an instance. Returns null if a .NET program has written it.
    /// </summary>
    public static ConsulService? ReadInstance(EtcdKeyValue key) =>
        RecordReader.Parse(key.Value.Span, ConsulJson.Readable.ConsulInstance, one => ProblemOf(one.Consul))
            .Record?.Consul;

    /// <summary>Reads why an instance was disabled. Returns null if the administrator has not said so.</summary>
    public static string? ReadReason(EtcdKeyValue key) =>
        RecordReader.Parse(key.Value.Span, InstanceJson.Readable.Disabling).Record?.Reason;

    // Each registration satisfies these rules, so only another client of the cluster can have broken one.
    private static string? ProblemOf(ConsulService? service) => service is null ? null
        : Uri.CheckHostName(service.Address) == UriHostNameType.Unknown || service.Port is < 0 or > ushort.MaxValue
            ? "it has no address with a host and a port"
        : service.Node is { } node && !service.Id.EndsWith(ConsulService.IdOn(node, ""), StringComparison.Ordinal)
            ? "its ID does not end with its node"
        : !service.Checks.All(IsRight) ? "one of its checks is wrong"
        : null;

    private static bool IsRight(ConsulCheck? check) =>
        check is not null && IsRight(check.Ttl) && CheckStatus.Has(check.Status)
        && (check.Probe is null || IsRight(check.Probe));

    private static bool IsRight(Probe probe) =>
        probe.Address is { IsAbsoluteUri: true, Scheme: "http" or "https" or Probe.Tcp, Port: > 0 }
        && IsRight(probe.Interval) && IsRight(probe.Timeout)
        && probe.Headers.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .All(line => line.IndexOf(':', StringComparison.Ordinal) > 0);

    private static bool IsRight(TimeSpan time) => time > TimeSpan.Zero && time <= _timeMax;
}
