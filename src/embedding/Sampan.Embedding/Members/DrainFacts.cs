namespace Sampan.Members;

/// <summary>What the current members of a group say about a store that is to leave it.</summary>
/// <param name="IsMember">Whether the store is a member.</param>
/// <param name="IsVoter">Whether it is a voter.</param>
/// <param name="HasSuccessor">Whether another store can take its role.</param>
/// <param name="OtherVoters">The number of the other voters.</param>
internal readonly record struct DrainFacts(bool IsMember, bool IsVoter, bool HasSuccessor, int OtherVoters)
{
    /// <summary>Decides on the change.</summary>
    public DrainStep Decide() => this switch
    {
        { IsMember: false } => DrainStep.None,
        { HasSuccessor: true } => DrainStep.Replace,
        { IsVoter: true, OtherVoters: < StoreSurvey.Voters } => DrainStep.Refuse,
        _ => DrainStep.Remove,
    };
}
