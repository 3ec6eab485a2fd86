using System.Runtime.InteropServices;
using Sampan.Io.Unix;

namespace Sampan.Io;

/// <summary>The memory of native libraries, such as RocksDB.</summary>
internal static class NativeHeap
{
    private static readonly bool _keepsFreePages = OperatingSystem.IsLinux()
        && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out _);

    /// <summary>
    /// Returns free pages to the operating system. Without this, the GNU C library keeps each free page that lies below
    /// a used one.
    /// </summary>
    public static void Trim()
    {
        if (_keepsFreePages)
        {
            _ = LibC.TrimHeap(keptBytes: 0);
        }
    }
}
