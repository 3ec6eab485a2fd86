namespace Sampan.Guarding;

/// <summary>How the members of a group have voted on the state of one replica, at one check entry.</summary>
/// <param name="Members">The number of members.</param>
/// <param name="Agreeing">The members with the same state, including the replica.</param>
/// <param name="Opposed">The members with any other state.</param>
/// <param name="Outvoting">The members with the most frequent other state, without copies of a doubtful one.</param>
/// <param name="MayWait">Whether missing votes can still arrive in time.</param>
internal readonly record struct Ballot(int Members, int Agreeing, int Opposed, int Outvoting, bool MayWait)
{
    /// <summary>What follows for the replica.</summary>
    public BallotResult Result => this switch
    {
        _ when 2 * Agreeing > Members => BallotResult.Agreed,
        _ when 2 * Outvoting > Members => BallotResult.Outvoted,
        { Opposed: 0 } => BallotResult.Undecided,
        { MayWait: true } when Agreeing + Opposed < Members => BallotResult.Undecided,
        _ => BallotResult.Disputed,
    };
}
