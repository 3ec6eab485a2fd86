namespace Sampan.Guarding;

/// <summary>The result of a <see cref="Ballot"/>.</summary>
internal enum BallotResult
{
    /// <summary>Too few members have voted.</summary>
    Undecided,

    /// <summary>A majority has the state of the replica.</summary>
    Agreed,

    /// <summary>A majority has another state.</summary>
    Outvoted,

    /// <summary>The states differ, and none has a majority.</summary>
    Disputed,
}
