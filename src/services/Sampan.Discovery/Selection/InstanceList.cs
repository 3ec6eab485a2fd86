using Sampan.Balancing;
using Sampan.Registry;

namespace Sampan.Selection;

/// <summary>The instances that can get requests. The list never changes, but a newer one can replace it.</summary>
/// <param name="Ranked">The instances, each with what the registry says about it.</param>
/// <param name="Port">The port that the requests name, as in <c>http://_admin.cart</c>; null if they name none.</param>
/// <param name="Calls">The calls of this program to the instances.</param>
/// <param name="Replaced">Is canceled when there is a newer list.</param>
internal sealed record InstanceList(
    IReadOnlyList<(KnownInstance Instance, Tier Tier)> Ranked,
    string? Port,
    ServiceCalls Calls,
    CancellationToken Replaced)
{
    private static readonly string[] _allSchemes = [Uri.UriSchemeHttp, Uri.UriSchemeHttps];

    /// <summary>Whether the list is empty because administrators have stopped the requests to its instances.</summary>
    public bool IsDisabled { get; init; }

    /// <summary>The instances that get the requests while they work.</summary>
    public IEnumerable<KnownInstance> Selected =>
        Ranked.Where(one => one.Tier == Tier.Selected).Select(one => one.Instance);

    /// <summary>Returns the addresses for requests. With <c>https+http://cart</c>, https has priority.</summary>
    public List<Target> TargetsOf(IReadOnlyList<string> schemes, bool isGrpc)
    {
        var targets = new List<Target>(Ranked.Count);
        foreach (var (instance, tier) in Ranked)
        {
            if (AddressOf(instance.Record, schemes, isGrpc) is { } address)
            {
                targets.Add(new Target(Calls.Of(instance, address), tier, instance.Weight, instance.IsRegistered));
            }
        }

        return targets;
    }

    /// <summary>Returns the addresses with the best tier, for code that selects one itself and judges none.</summary>
    public List<Uri> BestAddressesOf(IReadOnlyList<string> schemes)
    {
        var best = Tier.Reserve;
        var addresses = new List<Uri>(Ranked.Count);
        foreach (var (instance, tier) in Ranked)
        {
            if (tier <= best && AddressOf(instance.Record, schemes, isGrpc: false) is { } address)
            {
                if (tier < best)
                {
                    best = tier;
                    addresses.Clear();
                }

                addresses.Add(address);
            }
        }

        return addresses;
    }

    // It runs for each instance after each change, so it allocates nothing.
    private Uri? AddressOf(InstanceRecord record, IReadOnlyList<string> schemes, bool isGrpc)
    {
        schemes = schemes.Count > 0 ? schemes : _allSchemes;
        Uri? address = null;
        for (var index = 0; address is null && index < schemes.Count; index++)
        {
            address = Port is null ? record.FindAddress(schemes[index], isGrpc) : record.FindPort(Port, schemes[index]);
        }

        return address;
    }
}
