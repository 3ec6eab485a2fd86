namespace Sampan.Members;

/// <summary>What the stores have answered about a group that is to be created.</summary>
/// <param name="IsStarted">Whether a store has a replica of a group that has had a leader.</param>
/// <param name="WasRemoved">Whether a store has deleted a replica.</param>
/// <param name="HasSilent">Whether a store that must answer has not done so, or is unprepared.</param>
/// <param name="IsNamedVoter">Whether the caller has named the voters, and this store is one of them.</param>
internal readonly record struct FoundingFacts(bool IsStarted, bool WasRemoved, bool HasSilent, bool IsNamedVoter)
{
    /// <summary>Decides on the next step.</summary>
    public FoundingStep Decide() => this switch
    {
        { IsStarted: true } => FoundingStep.Use,
        { WasRemoved: true, HasSilent: true } => FoundingStep.Wait,
        { WasRemoved: true } => FoundingStep.Refuse,

        // Each voter may make the same call, also before the others have started.
        { HasSilent: true, IsNamedVoter: false } => FoundingStep.Wait,
        _ => FoundingStep.Found,
    };
}
