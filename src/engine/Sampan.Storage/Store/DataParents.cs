using Sampan.Io;

namespace Sampan.Store;

/// <summary>Creates the directories above a data directory, and makes their names durable.</summary>
internal static class DataParents
{
    /// <summary>Creates those that are missing. The store creates the data directory itself.</summary>
    public static void Create(IFileSystem files, string dataPath)
    {
        var parent = Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(dataPath));
        if (string.IsNullOrEmpty(parent) || files.DirectoryExists(parent))
        {
            return;
        }

        Create(files, parent);
        files.CreateDirectory(parent);
        var above = Path.GetDirectoryName(parent);
        files.SyncDirectory(string.IsNullOrEmpty(above) ? "." : above);
    }
}
