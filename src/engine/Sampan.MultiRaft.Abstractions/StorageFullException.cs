namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// The disk has no space for a snapshot or for another segment of the log. The partly written data was deleted, and
/// nothing else is affected.
/// </summary>
internal sealed class StorageFullException : Exception
{
    /// <summary>Creates an exception without a message.</summary>
    public StorageFullException()
    {
    }

    /// <summary>Creates an exception that describes what needed the space.</summary>
    public StorageFullException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an exception with its cause.</summary>
    public StorageFullException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
