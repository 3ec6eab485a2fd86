namespace Sampan.Linearizability.Transactions;

/// <summary>Why one transaction must come before another.</summary>
[Flags]
internal enum DependencyKind
{
    /// <summary>No reason.</summary>
    None = 0,

    /// <summary>The second transaction wrote the version after the first one's.</summary>
    WriteWrite = 1,

    /// <summary>The second transaction read what the first one wrote.</summary>
    WriteRead = 2,

    /// <summary>
    /// The first transaction read the version before the one that the second wrote: an anti-dependency.
    /// </summary>
    ReadWrite = 4,

    /// <summary>The same process ran the first transaction before the second one.</summary>
    Process = 8,

    /// <summary>The first transaction returned before the second one was invoked.</summary>
    RealTime = 16,
}
