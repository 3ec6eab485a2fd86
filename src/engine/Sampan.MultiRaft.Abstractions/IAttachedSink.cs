namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// Completes the attached files of a snapshot that is being received (<see cref="IAttachedFiles"/>). If it is disposed
/// before the end, the written bytes may stay for the next transfer.
/// </summary>
internal interface IAttachedSink : IDisposable
{
    /// <summary>
    /// Returns the next missing range, or null when all files are complete, checked and durable, with their directory.
    /// Called at the start, and whenever the previous range was written completely. A call should check or sync at most
    /// one large file: it returns <see cref="AttachedRange.NotYet"/> to be called again after the worker's other work.
    /// </summary>
    AttachedRange? NextMissing();

    /// <summary>Writes the next bytes of the range that <see cref="NextMissing"/> returned last, in order.</summary>
    void Write(string file, long offsetBytes, ReadOnlySpan<byte> bytes);
}
