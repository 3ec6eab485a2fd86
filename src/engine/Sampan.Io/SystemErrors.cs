namespace Sampan.Io;

/// <summary>Converts exceptions of the runtime's file calls.</summary>
internal static class SystemErrors
{
    /// <summary>Creates the exception for an <see cref="IOException"/> of the runtime.</summary>
    public static FileSystemException Wrapped(IOException thrown, string operation, string path) =>
        // Except for missing files, the runtime stores the system's error number in HResult.
        thrown is FileNotFoundException or DirectoryNotFoundException
            ? new FileSystemException(FileFailure.NotFound, operation, path, thrown.Message)
            : new FileSystemException(
                SystemFiles.Current.FailureOf(thrown.HResult), operation, path, thrown.Message);

    /// <summary>Creates the exception for missing permissions, or for a directory that was opened as a file.</summary>
    public static FileSystemException Wrapped(UnauthorizedAccessException thrown, string operation, string path) =>
        new(FileFailure.Denied, operation, path, thrown.Message);

    /// <summary>
    /// Creates the exception for a file that does not support seeking. The runtime checks this once, and mistakes the
    /// error of a failed disk for the property of a pipe.
    /// </summary>
    public static FileSystemException Wrapped(NotSupportedException thrown, string operation, string path) =>
        new(FileFailure.Device, operation, path, thrown.Message);

    /// <summary>Creates the exception for EFBIG, which the runtime reports as a wrong argument.</summary>
    public static FileSystemException TooLarge(string operation, string path) => new(
        FileFailure.Device, operation, path, "the file would exceed the size limit of the file system or the process");
}
