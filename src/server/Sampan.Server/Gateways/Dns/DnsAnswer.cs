namespace Sampan.Server.Gateways.Dns;

/// <summary>The answer to a query.</summary>
/// <param name="Code">The outcome.</param>
/// <param name="Records">The records with the name and type of the query.</param>
internal sealed record DnsAnswer(DnsCode Code, IReadOnlyList<DnsRecord> Records)
{
    /// <summary>An answer without records.</summary>
    public static DnsAnswer Of(DnsCode code) => new(code, []);

    /// <summary>The same records, beginning with another one. The number can be above theirs.</summary>
    public DnsAnswer BeginningAt(int first)
    {
        var count = Math.Max(Records.Count, 1);
        return new DnsAnswer(Code, [.. Records.Skip(first % count), .. Records.Take(first % count)]);
    }
}
