namespace Sampan.MultiRaft;

/// <summary>The numbers of workers of a store.</summary>
public sealed record StoreThreads
{
    /// <summary>Number of group workers. Groups are distributed over them by ID.</summary>
    public int GroupWorkers { get; init; } = 1;

    /// <summary>
    /// Number of apply workers. Groups are distributed over them by ID. The groups of one worker alternate after one
    /// call each. During a slow call, the other groups of its worker continue on another thread.
    /// </summary>
    public int ApplyWorkers { get; init; } = 1;

    /// <summary>
    /// Number of further apply workers, for each <see cref="Abstractions.IDurableStateMachine"/>: it can wait for the
    /// disk, and must not delay the others. They share one thread while it keeps up, and get up to one each when it is
    /// busy or a call is slow. 0: such groups use the <see cref="ApplyWorkers"/>.
    /// </summary>
    /// <remarks>
    /// Waiting threads need no processor. On 2 processors, with 48 groups in which each tenth command waits 1 ms, 16
    /// workers apply seven times as much as one.
    /// </remarks>
    public int DiskApplyWorkers { get; init; } = 16;

    /// <summary>How long the apply worker runs before it returns to other workers on its thread.</summary>
    public TimeSpan ApplySlice { get; init; } = TimeSpan.FromMicroseconds(100);

    /// <summary>
    /// Returns the numbers for a machine. Each kind of worker gets a quarter of the processors, because callers,
    /// connections and the database need the others.
    /// </summary>
    internal static StoreThreads For(int processors)
    {
        var workers = Math.Clamp(processors / 4, 1, 8);
        return new StoreThreads { GroupWorkers = workers, ApplyWorkers = workers };
    }

    /// <summary>Throws <see cref="ArgumentException"/> naming the setting, its value and what is allowed.</summary>
    public void Validate()
    {
        Require(GroupWorkers is >= 1 and <= 64, nameof(GroupWorkers), $"{GroupWorkers}", "from 1 to 64");
        Require(ApplyWorkers is >= 1 and <= 64, nameof(ApplyWorkers), $"{ApplyWorkers}", "from 1 to 64");
        Require(DiskApplyWorkers is >= 0 and <= 64, nameof(DiskApplyWorkers), $"{DiskApplyWorkers}", "from 0 to 64");
        Require(ApplySlice > TimeSpan.Zero, nameof(ApplySlice), $"{ApplySlice}", "above 0");
    }

    private static void Require(bool condition, string setting, string value, string allowed)
    {
        if (!condition)
        {
            throw new ArgumentException($"{setting} is {value}; it must be {allowed}.", setting);
        }
    }
}
