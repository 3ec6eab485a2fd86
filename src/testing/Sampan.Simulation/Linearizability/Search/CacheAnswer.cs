namespace Sampan.Linearizability.Search;

/// <summary>The result of a cache lookup.</summary>
internal enum CacheAnswer
{
    /// <summary>The configuration was new and is now in the cache.</summary>
    New,

    /// <summary>The cache contains the configuration, or one from which at least as much is possible.</summary>
    Covered,

    /// <summary>The configuration was new, and the cache is full.</summary>
    Full,
}
