namespace Sampan.Sessions;

/// <summary>Identifies a command, however often it arrives.</summary>
/// <param name="Session">The ID of the session, which one process run of a caller opened.</param>
/// <param name="Sequence">The number of the command in its session, above 0.</param>
/// <param name="Unanswered">
/// The lowest number whose answer the caller did not have when it sent the command. Results below it are not needed.
/// </param>
internal readonly record struct SessionPosition(ulong Session, ulong Sequence, ulong Unanswered);
