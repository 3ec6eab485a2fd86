namespace Sampan.Streams;

/// <summary>Why a run is restricted to a term.</summary>
internal enum RunKind
{
    /// <summary>No other run was in flight, so any leader may append it.</summary>
    First = 0,

    /// <summary>It must follow a run in flight, in the term in which that run was appended.</summary>
    Following = 1,

    /// <summary>Its callers have named a term.</summary>
    OfTerm = 2,
}
