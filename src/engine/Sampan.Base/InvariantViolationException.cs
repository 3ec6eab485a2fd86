namespace Sampan.Base;

/// <summary>
/// The store is in a state that must not exist. No code continues after this exception: the store stops, so that it
/// cannot give wrong answers.
/// </summary>
internal sealed class InvariantViolationException : Exception
{
    /// <summary>Creates an exception without a message.</summary>
    public InvariantViolationException()
    {
    }

    /// <summary>Creates an exception with a message that names the invariant and its position in the code.</summary>
    public InvariantViolationException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an exception with the failure that caused it.</summary>
    public InvariantViolationException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
