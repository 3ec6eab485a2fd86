using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Sampan.Registry;
using Sampan.Server.Gateways.Consul.Services;
using Sampan.Server.Gateways.Registry;

namespace Sampan.Server.Gateways.Dns;

/// <summary>
/// The names below <c>service.sampan</c> and <c>service.consul</c>, with the records that the registry has now.
/// </summary>
internal sealed class DnsZone(RegistryFollower registry)
{
    /// <summary>The name of the zone.</summary>
    public const string Name = "service.sampan";

    /// <summary>The label with which the zone begins, in each of its domains.</summary>
    public const string ZoneLabel = "service";

    // Programs that were written for Consul use its domain, perhaps with the data center.
    private const string ConsulDomain = "consul";

    // The names of addresses end with it. A service can have this name too, because its own names are shorter or begin
    // with an underscore.
    private const string Addresses = "addr";

    private const string Tcp = "_tcp";

    private static readonly DnsAnswer _unknown = DnsAnswer.Of(DnsCode.NameError);

    /// <summary>Answers a query with at most this many records.</summary>
    public DnsAnswer Answer(DnsQuery query, int recordsMax)
    {
        if (query.Problem != DnsCode.NoError)
        {
            return DnsAnswer.Of(query.Problem);
        }

        if (NamesOf(query.Labels) is not { } labels)
        {
            return DnsAnswer.Of(DnsCode.Refused);
        }

        if (registry.Current is not { } services)
        {
            // Resolvers keep what they have.
            return DnsAnswer.Of(DnsCode.ServerFailure);
        }

        var domain = query.Labels[^1];
        if (labels is [])
        {
            return Only([new DnsRecord { Type = DnsType.Soa }]);
        }

        if (labels is [var address, Addresses] && AddressOf(address) is { } found)
        {
            return Only([DnsRecord.Of(found)]);
        }

        return labels switch
        {
            [Tcp, var service] when services.ContainsKey(service) => DnsAnswer.Of(DnsCode.NoError),
            ["_http" or "_https" or "_grpc", Tcp, var service] when services.TryGetValue(service, out var all) => Only(
                TargetsOf(all, instance => UriOf(instance, labels[0]), domain)),
            [['_', .. var service], Tcp] => Find(service, tag: null),
            [['_', .. var service], ['_', .. var tag]] => Find(service, tag),
            [var service] => Find(service, tag: null),
            _ => Find(labels[^1], string.Join('.', labels[..^1])),
        };

        DnsAnswer Find(string service, string? tag)
        {
            var wanted = services.GetValueOrDefault(service)?.Where(instance => tag is null || HasTag(instance, tag));
            if (wanted is null || (tag is not null && !wanted.Any()))
            {
                return _unknown;
            }

            if (query.Type == DnsType.Srv)
            {
                return Only(TargetsOf(wanted, instance => instance.Record.Address, domain));
            }

            return Only(wanted.Select(AddressOf).OfType<IPAddress>().Distinct().Select(DnsRecord.Of));
        }

        DnsAnswer Only(IEnumerable<DnsRecord> records) => new(
            DnsCode.NoError,
            [.. records.Where(record => query.Type == DnsType.Any || record.Type == query.Type).Take(recordsMax)]);
    }

    // The labels before the zone; null if the name does not belong to it.
    private static string[]? NamesOf(string[] labels) => labels switch
    {
        [.. var names, ZoneLabel, "sampan" or ConsulDomain] => names,
        [.. var names, ZoneLabel, ConsulCatalogJson.Datacenter, ConsulDomain] => names,
        _ => null,
    };

    private static bool HasTag(KnownInstance instance, string tag) =>
        instance.Record.Consul?.Tags?.Contains(tag, StringComparer.OrdinalIgnoreCase) == true;

    private static IPAddress? AddressOf(KnownInstance instance) =>
        IPAddress.TryParse(instance.Record.Uris.Values.First().DnsSafeHost, out var address) ? address : null;

    // Without TLS, a server accepts gRPC only if its port has no HTTP/1.1. With TLS, each port has both.
    private static Uri? UriOf(KnownInstance instance, string protocol)
    {
        var record = instance.Record;
        return protocol switch
        {
            "_http" => record.FindAddress(Uri.UriSchemeHttp, isGrpc: false),
            "_https" => record.FindAddress(Uri.UriSchemeHttps, isGrpc: false),
            _ => record.Ports?.GetValueOrDefault(InstanceRecord.GrpcPort)
                ?? record.Uris.GetValueOrDefault(Uri.UriSchemeHttps)
                ?? record.Uris.GetValueOrDefault(Uri.UriSchemeHttp),
        };
    }

    // The weights of Consul's clients keep their values unless the service also has weights of Sampan.
    private static IEnumerable<DnsRecord> TargetsOf(
        IEnumerable<KnownInstance> instances, Func<KnownInstance, Uri?> uriOf, string domain)
    {
        var isWeighted = instances.Any(instance => instance.Weight != Weighting.Default);
        foreach (var instance in instances)
        {
            if (uriOf(instance) is { } uri)
            {
                var weight = (instance.Record.Consul?.Weight ?? 1L) * (isWeighted ? instance.Weight : 1);
                yield return TargetOf(uri, (int)Math.Min(weight, ServiceWeights.Max), domain);
            }
        }
    }

    private static DnsRecord TargetOf(Uri uri, int weight, string domain)
    {
        var isAddress = IPAddress.TryParse(uri.DnsSafeHost, out var address);
        return new DnsRecord
        {
            Type = DnsType.Srv,
            Port = uri.Port,
            Weight = weight,
            Target = isAddress && address is not null
                ? $"{LabelOf(address)}.{Addresses}.{ZoneLabel}.{domain}"
                : uri.IdnHost,
            Address = address,
        };
    }

    // 10.0.0.7 is 10-0-0-7, and ::1 is 0-0-0-0-0-0-0-1, because a label must not begin with a hyphen.
    private static string LabelOf(IPAddress address)
    {
        var bytes = address.GetAddressBytes();
        return address.AddressFamily == AddressFamily.InterNetwork
            ? string.Join('-', bytes)
            : string.Join('-', bytes.Chunk(2).Select(pair =>
                ((pair[0] << 8) | pair[1]).ToString("x", CultureInfo.InvariantCulture)));
    }

    private static IPAddress? AddressOf(string label)
    {
        var separator = label.Count(character => character == '-') == 3 ? '.' : ':';
        return IPAddress.TryParse(label.Replace('-', separator), out var address)
            && string.Equals(LabelOf(address), label, StringComparison.Ordinal)
            ? address
            : null;
    }
}
