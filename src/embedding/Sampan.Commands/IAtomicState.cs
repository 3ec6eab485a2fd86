namespace Sampan;

/// <summary>
/// A state on disk that can undo one command, for example with a savepoint. A command can then throw a
/// <see cref="CommandException"/> at any time, and changes nothing.
/// </summary>
/// <remarks>
/// After any other exception, the store calls neither <see cref="KeepCommand"/> nor <see cref="UndoCommand"/>, and
/// commits nothing.
/// </remarks>
public interface IAtomicState : IDurableState
{
    /// <summary>Marks the place in the open transaction at which a command begins.</summary>
    void BeginCommand();

    /// <summary>
    /// Keeps the changes of the command in the open transaction. It can still refuse the command with a
    /// <see cref="CommandException"/>, which <see cref="UndoCommand"/> follows.
    /// </summary>
    void KeepCommand();

    /// <summary>Discards the changes of the command.</summary>
    void UndoCommand();
}
