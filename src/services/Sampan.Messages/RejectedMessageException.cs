namespace Sampan;

/// <summary>Thrown by a handler if a retry cannot help. The message becomes a dead letter at once.</summary>
public sealed class RejectedMessageException : Exception
{
    /// <summary>Rejects a message without a reason.</summary>
    public RejectedMessageException()
        : this("The handler rejected the message.")
    {
    }

    /// <summary>Rejects a message. The reason is stored with the dead letter.</summary>
    public RejectedMessageException(string message)
        : base(message)
    {
    }

    /// <summary>Rejects a message because of another exception.</summary>
    public RejectedMessageException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
