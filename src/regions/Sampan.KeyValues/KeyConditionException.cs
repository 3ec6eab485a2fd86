namespace Sampan;

/// <summary>A condition of a <see cref="KeyTransaction"/> did not hold, so the transaction wrote nothing.</summary>
public sealed class KeyConditionException : Exception
{
    /// <summary>Creates an exception without a message.</summary>
    public KeyConditionException()
    {
    }

    /// <summary>Creates an exception with a message.</summary>
    public KeyConditionException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an exception that another one has caused.</summary>
    public KeyConditionException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>The key of the first condition that did not hold.</summary>
    public Bytes Key { get; init; }
}
