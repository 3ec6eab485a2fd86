namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// Whether a replica can serve: it has applied what was committed, and trusts its state. Stores exchange the values.
/// The later ones are worse.
/// </summary>
internal enum Serving : byte
{
    /// <summary>It has answered a linearizable read.</summary>
    Serves = 1,

    /// <summary>It is loading a snapshot or applying entries.</summary>
    CatchesUp = 2,

    /// <summary>It waits for something else, or its store does not answer.</summary>
    Waits = 3,

    /// <summary>It does not serve until an operator acts.</summary>
    Stopped = 4,
}
