using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sampan.Registry;

/// <summary>The record of an instance in the registry. It is deleted with the session of the instance.</summary>
internal sealed record InstanceRecord
{
    /// <summary>The name of the port that gRPC calls use.</summary>
    public const string GrpcPort = "grpc";

    private const int HostLengthMax = 253, LabelLengthMax = 63;

    /// <summary>The addresses by their schemes, such as <c>http</c>.</summary>
    public SortedDictionary<string, Uri> Uris { get; init; } = new(StringComparer.Ordinal);

    /// <summary>Further addresses by their names, such as <c>grpc</c>; null if there are none.</summary>
    public SortedDictionary<string, Uri>? Ports { get; init; }

    /// <summary>The weight that the instance asks for; null: <see cref="Weighting.Default"/>.</summary>
    public int? Weight { get; init; }

    /// <summary>The zone, if the instance has one.</summary>
    public string? Zone { get; init; }

    /// <summary>The version of the program.</summary>
    public string? Version { get; init; }

    /// <summary>What the instance says about itself.</summary>
    public InstanceState State { get; init; }

    /// <summary>What a client of Consul has registered with it; null for a .NET program.</summary>
    public ConsulLabels? Consul { get; init; }

    /// <summary>Host and port of the first address. No other running instance has the same.</summary>
    [JsonIgnore]
    public string Name => Uris.Values.Select(uri => $"{uri.Host}:{uri.Port}").First();

    /// <summary>The address for clients that can get only one. The first address may accept only gRPC.</summary>
    [JsonIgnore]
    public Uri Address => Uris.Values.Select(uri => FindPort(uri.Scheme, uri.Scheme) ?? uri).First();

    /// <summary>Reads the value of a key. Returns null and warns if it is not a record with an address.</summary>
    public static InstanceRecord? Read(EtcdKeyValue key) =>
        RecordReader.Read(key, InstanceJson.Readable.InstanceRecord, ProblemOf);

    /// <summary>Returns either the record in a value or what is wrong with the value.</summary>
    public static (InstanceRecord? Record, string? Problem) Parse(ReadOnlySpan<byte> value) =>
        RecordReader.Parse(value, InstanceJson.Readable.InstanceRecord, ProblemOf);

    /// <summary>The value of the key.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, InstanceJson.Readable.InstanceRecord);

    /// <summary>Returns the address of a named port; null if the instance lacks it, or it has another scheme.</summary>
    public Uri? FindPort(string name, string scheme) =>
        Ports?.GetValueOrDefault(name) is { } uri && string.Equals(uri.Scheme, scheme, StringComparison.Ordinal)
            ? uri
            : null;

    /// <summary>Returns the address for requests that name no port; null if the instance lacks the scheme.</summary>
    public Uri? FindAddress(string scheme, bool isGrpc) =>
        FindPort(isGrpc ? GrpcPort : scheme, scheme) ?? Uris.GetValueOrDefault(scheme);

    private static string? ProblemOf(InstanceRecord record)
    {
        if (record.Uris.Count == 0 || !record.Uris.Values.All(IsAddress))
        {
            return "it has no address with a host and a port";
        }

        if (record.Ports?.Values.All(IsAddress) == false)
        {
            return "one of its ports has no address";
        }

        return Weighting.ProblemOf(record.Weight ?? Weighting.Default);
    }

    // A host that does not fit into a DNS message would spoil the answer with all other instances.
    private static bool IsAddress(Uri uri)
    {
        try
        {
            return uri is { IsAbsoluteUri: true, Port: >= 0, IdnHost: { Length: > 0 and <= HostLengthMax } host }
                && (host.Length <= LabelLengthMax || host.Split('.').All(label => label.Length <= LabelLengthMax));
        }
        catch (UriFormatException)
        {
            // The host has characters that no international domain name can have.
            return false;
        }
    }
}
