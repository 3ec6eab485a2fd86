using Sampan.Engine;
using Sampan.Io;
using Sampan.Placement;
using Sampan.RocksDb.Native;

namespace Sampan;

/// <summary>The settings of the key-value store in a store's process.</summary>
public sealed record KeyValueOptions
{
    private const long MemoryBytesMin = 16 << 20;
    private const long DefaultMax = 4L << 30;
    private const int DefaultPart = 8;

    /// <summary>
    /// The memory for keys and values that were read or written last. All others are on disk only. By default an eighth
    /// of the memory that the process may use, at most 4 GiB.
    /// </summary>
    public long MemoryBytes { get; set; } = Math.Clamp(
        GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / DefaultPart, MemoryBytesMin, DefaultMax);

    /// <summary>
    /// What fails together with this store, such as a rack or a data center. The copies of a key are in different
    /// zones, if there are enough.
    /// </summary>
    public string Zone { get; set; } = string.Empty;

    /// <summary>The name of this store in lists and messages; by default its ID.</summary>
    public string StoreName { get; set; } = string.Empty;

    /// <summary>When regions are split, merged and distributed.</summary>
    public PlacementOptions Placement { get; set; } = new();

    /// <summary>
    /// Rules that this store sets after each start, each in place of the rule with the same prefix. Other rules remain.
    /// </summary>
    public IList<KeyRule> Rules { get; } = [];

    /// <summary>Returns why RocksDB cannot be used in this process; null if it can.</summary>
    internal Func<string?> FindProblem { get; set; } = NativeRocksDb.FindProblem;

    /// <inheritdoc cref="Regions.Storage.RegionDatabase.FailsAlone"/>
    internal bool FailsAlone { get; init; }

    /// <summary>The time between two comparisons of the replicas; null for none.</summary>
    internal TimeSpan? ComparisonInterval { get; set; } = TimeSpan.FromHours(1);

    /// <summary>Opens a simulated database in a folder; null for RocksDB.</summary>
    internal Func<string, IRegionStorage>? OpenStorage { get; set; }

    /// <summary>Reads the space of the disk that has a folder.</summary>
    internal Func<string, DiskUsage> ReadUsage { get; set; } = DiskUsage.Read;

    /// <summary>
    /// Throws an <see cref="ArgumentException"/> that names the setting, its value and what is allowed.
    /// </summary>
    public void Validate()
    {
        Require(MemoryBytes >= MemoryBytesMin, nameof(MemoryBytes), MemoryBytes);
        Placement.Validate();
        foreach (var rule in Rules)
        {
            rule.ToStored(nameof(Rules));
            if (Rules.Count(other => other.Prefix == rule.Prefix) > 1)
            {
                throw Wrong(nameof(Rules), $"has the prefix \"{rule.Prefix}\" twice; a prefix can have one rule.");
            }
        }
    }

    private static void Require(bool condition, string setting, long value)
    {
        if (!condition)
        {
            throw Wrong(setting, $"is {value}; it must be {MemoryBytesMin} or more.");
        }
    }

    private static ArgumentException Wrong(string setting, string problem) => new($"{setting} {problem}", setting);
}
