using System.Text.Json.Serialization;

namespace Sampan.Documents;

/// <summary>What an instance uses. The record is deleted when the instance ends.</summary>
internal sealed record ReleasesInUse
{
    /// <summary>The releases in use, by document. An empty document has the release 0.</summary>
    [JsonRequired]
    public SortedDictionary<string, int> Releases { get; init; } = new(StringComparer.Ordinal);

    /// <summary>The releases that the instance has refused, by document.</summary>
    public SortedDictionary<string, Rejection> Rejected
    {
        get;
        init => field = value ?? new(StringComparer.Ordinal);
    } = new(StringComparer.Ordinal);

    /// <summary>The labels by which a rollout can select the instance. Version 0.4 does not report them.</summary>
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <summary>
    /// The newest format of releases that the instance can read. While an instance lacks it, a publisher of version 0.4
    /// stores all values of a large map of tenants in each release.
    /// </summary>
    public int FormatMax { get; init; }
}
