namespace Sampan;

/// <summary>The outcome of an atomic write.</summary>
public sealed class KeyWriteResult
{
    internal KeyWriteResult(ulong revision, int? failed, IReadOnlyList<KeyValue?> previous)
    {
        Revision = revision;
        FailedCondition = failed;
        Previous = previous;
    }

    /// <summary>Whether all conditions were met, so that all operations took effect. Otherwise none did.</summary>
    public bool Succeeded => FailedCondition is null;

    /// <summary>The revision that the written keys have now; after a failure, that of the last write before.</summary>
    public ulong Revision { get; }

    /// <summary>The position of the first operation whose condition was not met; null if all were.</summary>
    public int? FailedCondition { get; }

    /// <summary>
    /// For each operation with <see cref="KeyWrite.ReturnPrevious"/>, the key before it; null if the key was absent.
    /// Other operations have null. After a failure, only the one whose condition was not met has its key here.
    /// </summary>
    public IReadOnlyList<KeyValue?> Previous { get; }

    /// <summary>Whether the key of <see cref="FailedCondition"/> was absent.</summary>
    internal bool IsFailedKeyAbsent { get; init; }
}
