namespace Sampan.Sessions;

/// <summary>
/// The results that a group remembers for the IDs of callers. They are a part of the replicated state, and their clock
/// is the time stamps of the log.
/// </summary>
internal interface ICommandIds
{
    /// <summary>Forgets the IDs whose retention has ended.</summary>
    void EndOld(long timeTicks);

    /// <summary>Returns the result of a command that must not run; null if it runs.</summary>
    byte[]? FindResult(IdClaim claim);

    /// <summary>Remembers a command that has run.</summary>
    void Add(KeptId kept);
}
