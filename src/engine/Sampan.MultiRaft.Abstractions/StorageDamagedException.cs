namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// Data on disk differs from what was written. The message names the file, the position and the affected groups.
/// </summary>
internal sealed class StorageDamagedException : Exception
{
    /// <summary>Creates an exception without a message.</summary>
    public StorageDamagedException()
    {
    }

    /// <summary>Creates an exception that describes the damage.</summary>
    public StorageDamagedException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an exception with its cause.</summary>
    public StorageDamagedException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
