namespace Sampan.Regions.Storage;

/// <summary>What a lack of disk space means, and what an operator can do.</summary>
internal sealed record SpaceWarning(string Text, string Advice)
{
    /// <summary>Returns both in one sentence.</summary>
    public override string ToString() => $"{Text}: {Advice}";
}
