using Sampan.Base;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Identity;

namespace Sampan.Store;

/// <summary>Explains failures of a store to an operator, in one sentence that also says what to do.</summary>
internal static class FailureTexts
{
    /// <summary>Returns why a store cannot start; null if the exception is a bug of the program.</summary>
    /// <param name="exception">The exception of the start.</param>
    /// <param name="afterDamage">What to do with a store whose data is damaged.</param>
    /// <param name="translate">Adds what an operator knows to messages about this and other stores.</param>
    public static string? OfStart(
        Exception exception, string afterDamage, Func<string, string> translate) => exception switch
        {
            StoreRefusedException { Reason: StoreRefusal.AnotherCluster or StoreRefusal.AnotherStore } =>
                $"{Sentence(exception.Message)} Use the right directory, or restore the settings of its first start. "
                + "If those were wrong and the cluster was never used, stop all members, delete their data "
                + "directories, and start them again.",
            StoreRefusedException => Sentence(translate(exception.Message)),
            StorageDamagedException => $"{Sentence(exception.Message)} {afterDamage}",
            RaftException { InnerException: FileSystemException cause } => OfStart(cause, afterDamage, translate),
            RaftException { Code: RaftErrorCode.InvalidChange } =>
                $"The first group cannot be created: {Sentence(exception.Message)}",
            StorageFullException or FileSystemException { Failure: FileFailure.NoSpace } =>
                $"The disk is full: {Sentence(exception.Message)}",
            FileSystemException { Failure: FileFailure.TooManyOpen } =>
                $"Too many files are open (raise the limit, ulimit -n): {Sentence(exception.Message)}",
            FileSystemException { Failure: FileFailure.Denied } =>
                $"The data directory cannot be used: {Sentence(exception.Message)} It must belong to the user that "
                + "runs the store, on a file system that is not read-only.",
            FileSystemException => $"The data directory cannot be used: {Sentence(exception.Message)}",
            IOException or UnauthorizedAccessException => Sentence(exception.Message),
            _ => null,
        };

    /// <summary>Returns why a running store stops after a worker failed.</summary>
    /// <param name="worker">The worker.</param>
    /// <param name="cause">Its exception.</param>
    /// <param name="afterDamage">What to do with a store whose data is damaged.</param>
    /// <param name="afterMemory">What to do when there is too little memory.</param>
    public static string OfWorker(string worker, Exception cause, string afterDamage, string afterMemory)
    {
        var message = cause.Message.TrimEnd('.');
        return cause switch
        {
            FileSystemException { Failure: FileFailure.NoSpace } =>
                $"The store stops because its disk is full: {message}.",
            FileSystemException { Failure: FileFailure.TooManyOpen } =>
                $"The store stops because too many files are open (raise the limit, ulimit -n): {message}.",
            FileSystemException =>
                $"The store stops because its disk can no longer be trusted: {message}.",
            StorageDamagedException =>
                $"The store stops because its disk returned other data than was written: {message}. {afterDamage}",
            OutOfMemoryException => $"The store stops because the process has no memory left. {afterMemory}",
            InvariantViolationException =>
                $"The store stops because {worker} detected an inconsistent state (please report this bug): "
                + $"{cause.Message}",
            _ => $"The store stops because {worker} failed: {cause.Message}",
        };
    }

    private static string Sentence(string text) => text.EndsWith('.') ? text : text + '.';
}
