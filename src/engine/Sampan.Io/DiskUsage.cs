using System.Runtime.InteropServices;
using Sampan.Io.Unix;
using Sampan.Io.Windows;

namespace Sampan.Io;

/// <summary>The size and the free space of a file system.</summary>
/// <param name="TotalBytes">Its size.</param>
/// <param name="FreeBytes">The space that this process can still use.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct DiskUsage(long TotalBytes, long FreeBytes)
{
    /// <summary>Reads how many files a file system can hold and still create; null if that is unknown.</summary>
    public static (ulong Total, ulong Free)? ReadInodes(string folder)
    {
        const int Fields = 32, Total = 5, Free = 7;
        var fields = new ulong[Fields];
        return OperatingSystem.IsLinux() && Environment.Is64BitProcess && LibC.GetFileSystem(folder, fields) == 0
            && fields[Total] > 0 ? (fields[Total], fields[Free]) : null;
    }

    /// <summary>Reads it for the file system that has a folder. Throws an <see cref="IOException"/>.</summary>
    public static DiskUsage Read(string folder)
    {
        if (!OperatingSystem.IsWindows())
        {
            var disk = new DriveInfo(folder);
            return new DiskUsage(disk.TotalSize, disk.AvailableFreeSpace);
        }

        // Here DriveInfo knows only drive letters, so neither mounted volumes nor shares. The name of a share must end
        // with a separator.
        var path = $@"{LongPath.Of(folder).TrimEnd('\\', '/')}\";
        var (free, total) = (0L, 0L);
        return Kernel32.GetFreeSpace(path, ref free, ref total, freeForAll: 0)
            ? new DiskUsage(total, free)
            : throw WindowsError.Of(Marshal.GetLastPInvokeError(), "reading the free space", folder);
    }
}
