namespace Sampan.Quotas;

/// <summary>The keys of a quota with shares, below its prefix.</summary>
internal static class ShareKeys
{
    /// <summary>The table of all shares.</summary>
    public const string Table = "shares";

    /// <summary>The beginning of the keys that each instance writes for itself.</summary>
    public const string Instances = "instances/";
}
