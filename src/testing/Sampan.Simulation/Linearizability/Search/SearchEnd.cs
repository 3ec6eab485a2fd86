namespace Sampan.Linearizability.Search;

/// <summary>How a search ended.</summary>
internal enum SearchEnd
{
    /// <summary>The search has not ended.</summary>
    None,

    /// <summary>All required operations are placed.</summary>
    Found,

    /// <summary>All configurations were tried.</summary>
    Exhausted,

    /// <summary>The steps of this round are used up. More steps may help.</summary>
    OutOfSteps,

    /// <summary>The cache is full.</summary>
    OutOfMemory,

    /// <summary>The caller ended the check.</summary>
    GivenUp,
}
