namespace Sampan.Base;

/// <summary>
/// A request whose outcome is known. Its caller must still be notified, on a thread that may run the caller's code.
/// </summary>
public interface ICompletion : IThreadPoolWorkItem
{
    /// <summary>Notifies the caller. An <see cref="ICompletionQueue"/> calls this once; a worker never does.</summary>
    void Complete();

    /// <inheritdoc/>
    void IThreadPoolWorkItem.Execute() => Complete();
}
