namespace Sampan;

/// <summary>A step refuses to run. Its changes are rolled back, and the saga undoes its earlier steps.</summary>
public sealed class SagaRefusedException : Exception
{
    /// <summary>Refuses without a reason.</summary>
    public SagaRefusedException()
    {
    }

    /// <summary>Refuses for a reason that the result of the saga contains.</summary>
    public SagaRefusedException(string message)
        : base(message)
    {
    }

    /// <summary>Refuses because of another exception.</summary>
    public SagaRefusedException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>Whether an inbox has refused the call, so that its transaction is known to have no effect.</summary>
    internal bool IsOfInbox { get; init; }
}
