using System.Reflection;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Sampan.Io.Unix;

/// <summary>
/// C library functions that the runtime hides, uses incorrectly or does not offer. They are resolved from the main
/// program, not from a library by name. So a library that tests preload to simulate disk failures (LD_PRELOAD)
/// intercepts them, like the calls of the runtime itself.
/// </summary>
internal static partial class LibC
{
    private const string Library = "the main program";

    static LibC() => NativeLibrary.SetDllImportResolver(typeof(LibC).Assembly, Resolve);

    /// <summary>open(2) without creation; a third argument is never needed.</summary>
    [LibraryImport(Library, EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Open(string path, int flags);

    /// <summary>close(2).</summary>
    [LibraryImport(Library, EntryPoint = "close", SetLastError = true)]
    public static partial int Close(int descriptor);

    /// <summary>fsync(2).</summary>
    [LibraryImport(Library, EntryPoint = "fsync", SetLastError = true)]
    public static partial int Sync(int descriptor);

    /// <summary>fdatasync(2).</summary>
    [LibraryImport(Library, EntryPoint = "fdatasync", SetLastError = true)]
    public static partial int SyncData(int descriptor);

    /// <summary>
    /// fcntl(2) without a third argument, as for F_FULLFSYNC of macOS, which also empties the cache of the drive.
    /// </summary>
    [LibraryImport(Library, EntryPoint = "fcntl", SetLastError = true)]
    public static partial int Control(int descriptor, int command);

    /// <summary>fallocate(2), which only Linux has. The offsets have this size only in a 64-bit process.</summary>
    [LibraryImport(Library, EntryPoint = "fallocate", SetLastError = true)]
    public static partial int Allocate(SafeFileHandle file, int mode, long offset, long length);

    /// <summary>flock(2).</summary>
    [LibraryImport(Library, EntryPoint = "flock", SetLastError = true)]
    public static partial int Lock(int descriptor, int operation);

    /// <summary>statx(2), which only Linux has.</summary>
    [LibraryImport(Library, EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int GetStatus(int directory, string path, int flags, uint mask, Span<byte> status);

    /// <summary>rename(2).</summary>
    [LibraryImport(Library, EntryPoint = "rename", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Rename(string from, string to);

    /// <summary>link(2).</summary>
    [LibraryImport(Library, EntryPoint = "link", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Link(string from, string to);

    /// <summary>unlink(2).</summary>
    [LibraryImport(Library, EntryPoint = "unlink", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Unlink(string path);

    /// <summary>mkdir(2).</summary>
    [LibraryImport(Library, EntryPoint = "mkdir", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int MakeDirectory(string path, uint mode);

    /// <summary>rmdir(2).</summary>
    [LibraryImport(Library, EntryPoint = "rmdir", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int RemoveDirectory(string path);

    /// <summary>statvfs(3) of 64-bit Linux, whose fields are all 64 bits wide.</summary>
    [LibraryImport(Library, EntryPoint = "statvfs", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int GetFileSystem(string path, [Out] ulong[] fields);

    /// <summary>clock_gettime(2). Seconds and nanoseconds have the size of a pointer.</summary>
    [LibraryImport(Library, EntryPoint = "clock_gettime", SetLastError = true)]
    public static partial int GetTime(int clock, out TimeSpec time);

    /// <summary>getrlimit(2). Both numbers have the size of a pointer.</summary>
    [LibraryImport(Library, EntryPoint = "getrlimit", SetLastError = true)]
    public static partial int GetLimit(int resource, out ResourceLimit limit);

    /// <summary>
    /// futex(2), called through syscall(2), because the C library has no function for it. On the systems where
    /// <see cref="ThreadPark"/> uses it, the fixed arguments of syscall(2) are passed like all others.
    /// </summary>
    [LibraryImport(Library, EntryPoint = "syscall")]
    public static partial nint Futex(nint number, ref int word, nint operation, nint value, in TimeSpec timeout);

    /// <summary>malloc_trim(3), which only the GNU C library has.</summary>
    [LibraryImport(Library, EntryPoint = "malloc_trim")]
    public static partial int TrimHeap(nuint keptBytes);

    private static nint Resolve(string library, Assembly assembly, DllImportSearchPath? paths) =>
        string.Equals(library, Library, StringComparison.Ordinal) ? NativeLibrary.GetMainProgramHandle() : 0;
}
