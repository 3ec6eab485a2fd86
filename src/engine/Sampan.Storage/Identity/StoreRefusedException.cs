namespace Sampan.Storage.Identity;

/// <summary>A data directory was not opened. The message tells the operator why, and what to do.</summary>
internal sealed class StoreRefusedException : Exception
{
    /// <summary>Creates an exception without a message.</summary>
    public StoreRefusedException()
    {
    }

    /// <summary>Creates an exception with a message.</summary>
    public StoreRefusedException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an exception with its cause.</summary>
    public StoreRefusedException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>Creates an exception with its reason.</summary>
    public StoreRefusedException(StoreRefusal reason, string message)
        : base(message)
    {
        Reason = reason;
    }

    /// <summary>The reason.</summary>
    public StoreRefusal Reason { get; }
}
