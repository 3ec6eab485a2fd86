using System.Diagnostics;
using Sampan.Io.Unix;

namespace Sampan.Io;

/// <summary>The open files of the process, including sockets, and their limit.</summary>
internal static class OpenFiles
{
    private const int LinuxResource = 7;
    private const int MacResource = 8;

    /// <summary>Returns the number of open files; on Windows, of all open objects of the system.</summary>
    public static int Count()
    {
        if (!OperatingSystem.IsWindows())
        {
            return Directory.GetFileSystemEntries(OperatingSystem.IsLinux() ? "/proc/self/fd" : "/dev/fd").Length;
        }

        using var process = Process.GetCurrentProcess();
        return process.HandleCount;
    }

    /// <summary>
    /// Returns the current limit (RLIMIT_NOFILE). The runtime raises it to the hard limit at its start. Returns
    /// <see cref="long.MaxValue"/> if there is no limit or the system does not report it.
    /// </summary>
    public static long GetLimit()
    {
        var resource = OperatingSystem.IsLinux() ? LinuxResource : OperatingSystem.IsMacOS() ? MacResource : -1;
        return resource >= 0 && LibC.GetLimit(resource, out var limit) == 0
            ? (long)Math.Min((ulong)limit.Current, long.MaxValue)
            : long.MaxValue;
    }
}
