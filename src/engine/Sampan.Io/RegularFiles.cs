using Sampan.Io.Unix;

namespace Sampan.Io;

/// <summary>Checks paths that users name, before a file of the operating system is replaced.</summary>
internal static class RegularFiles
{
    /// <summary>
    /// Returns the path, or the final target if it is a symbolic link. The file need not exist. Throws a
    /// <see cref="FileSystemException"/> for a device, pipe or socket on Linux, which a rename would destroy.
    /// </summary>
    public static string Resolve(string path)
    {
        if (OperatingSystem.IsLinux())
        {
            // The kernel follows the link first, because it refuses those that other users have left in shared folders.
            var (type, error) = FileTypes.Read(path, followsLinks: true);
            if (error == Errno.Access)
            {
                throw new FileSystemException(FileFailure.Denied, "open", path, "Permission denied");
            }

            if (type is not (0 or FileTypes.Regular or FileTypes.Directory))
            {
                throw new FileSystemException(
                    FileFailure.Unsupported, "open", path, "it is a device, pipe or socket; name a regular file");
            }
        }

        try
        {
            var file = new FileInfo(path);
            return (file.LinkTarget is null ? null : file.ResolveLinkTarget(returnFinalTarget: true)?.FullName) ?? path;
        }
        catch (IOException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "open", path);
        }
    }
}
