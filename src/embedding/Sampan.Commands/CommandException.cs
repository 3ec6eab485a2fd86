namespace Sampan;

/// <summary>
/// Refuses a command: <see cref="ICommand{TState, TResult}.Apply"/> throws it before the first change, and the caller
/// of the proposal gets it. The state is unchanged, and the group continues. An <see cref="IAtomicState"/> also undoes
/// a command that throws it later.
/// </summary>
public sealed class CommandException : Exception
{
    /// <summary>Refuses a command without a reason.</summary>
    public CommandException()
        : base("the command was refused")
    {
    }

    /// <summary>Refuses a command with a reason for its caller.</summary>
    public CommandException(string message)
        : base(message)
    {
    }

    /// <summary>Refuses a command with a reason for its caller, who does not get the inner exception.</summary>
    public CommandException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
