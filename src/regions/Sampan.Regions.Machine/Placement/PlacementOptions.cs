namespace Sampan.Placement;

/// <summary>The thresholds of the schedulers.</summary>
public sealed record PlacementOptions
{
    /// <summary>A larger region is split; while lost copies are replaced, one of twice the size.</summary>
    public long SplitBytes { get; init; } = 128L << 20;

    /// <summary>Two neighbors that are smaller together are merged.</summary>
    public long MergeBytes { get; init; } = 32L << 20;

    /// <summary>Regions are merged only so long after their last split.</summary>
    public TimeSpan MergeDelay { get; init; } = TimeSpan.FromHours(1);

    /// <summary>A region with more requests per second is split.</summary>
    public long SplitRequests { get; init; } = 10_000;

    /// <summary>The replicas of a store that is silent for so long are replaced.</summary>
    public TimeSpan ReplaceAfter { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>A store that is silent for so long gets no new replicas or leaders, and creates no regions.</summary>
    public TimeSpan SilentAfter { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>After a goal failed, the region gets no other one for so long.</summary>
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Stores are balanced if they differ by more than this percentage of the mean.</summary>
    public int ImbalancePercent { get; init; } = 10;

    /// <summary>The percentage of each disk that stays free when a store gets replicas.</summary>
    public int FreePercent { get; init; } = 10;

    /// <summary>
    /// How many regions at a time get new members on a store. Twice as many replace a lost copy. Regions with the same
    /// voters split or merge at the same time up to this number for each voter.
    /// </summary>
    public int ChangesPerStoreMax { get; init; } = 2;

    /// <summary>
    /// Throws an <see cref="ArgumentException"/> that names the first value that is not possible, and what is.
    /// </summary>
    public void Validate()
    {
        Require(SplitBytes >= 1 << 20, nameof(SplitBytes), SplitBytes, "at least 1 MiB (1048576)");
        Require(
            MergeBytes >= 0 && MergeBytes <= SplitBytes / 2,
            nameof(MergeBytes),
            MergeBytes,
            $"at most half of SplitBytes ({SplitBytes / 2}), or merged regions would be split again");
        Require(SplitRequests > 0, nameof(SplitRequests), SplitRequests, "positive");
        Require(MergeDelay >= TimeSpan.Zero, nameof(MergeDelay), MergeDelay, "zero or positive");
        Require(SilentAfter > TimeSpan.Zero, nameof(SilentAfter), SilentAfter, "positive");
        Require(
            ReplaceAfter >= SilentAfter, nameof(ReplaceAfter), ReplaceAfter, $"at least SilentAfter ({SilentAfter})");
        Require(RetryDelay >= TimeSpan.Zero, nameof(RetryDelay), RetryDelay, "zero or positive");
        Require(ImbalancePercent is >= 1 and <= 100, nameof(ImbalancePercent), ImbalancePercent, "1 to 100");
        Require(FreePercent is >= 0 and <= 90, nameof(FreePercent), FreePercent, "0 to 90");
        Require(ChangesPerStoreMax > 0, nameof(ChangesPerStoreMax), ChangesPerStoreMax, "positive");
    }

    private static void Require<TValue>(bool isPossible, string name, TValue value, string allowed)
    {
        if (!isPossible)
        {
            throw new ArgumentException($"{name} is {value}; it must be {allowed}", name);
        }
    }
}
