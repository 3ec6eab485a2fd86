namespace Sampan.Testing.Files;

/// <summary>
/// The simulated process crashed, and the call never returns to it. It is not an <see cref="IOException"/>, so code
/// that handles disk failures does not catch it.
/// </summary>
internal sealed class SimulatedCrashException : Exception
{
    /// <summary>Creates an exception without a message.</summary>
    public SimulatedCrashException()
    {
    }

    /// <summary>Creates an exception with a message.</summary>
    public SimulatedCrashException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an exception with its cause.</summary>
    public SimulatedCrashException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
