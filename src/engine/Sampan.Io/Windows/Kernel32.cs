using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Sampan.Io.Windows;

/// <summary>Functions of Windows that the runtime does not offer, or whose errors it changes.</summary>
internal static partial class Kernel32
{
    private const string Library = "kernel32";

    /// <summary>Opens a file or directory; with 3 as <paramref name="creation"/>, only an existing one.</summary>
    [LibraryImport(
        Library, EntryPoint = "CreateFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    public static partial SafeFileHandle Open(
        string path, uint access, uint share, nint security, uint creation, uint flags, nint template);

    /// <summary>Writes the buffered data of a file, and its metadata, to the disk.</summary>
    [LibraryImport(Library, EntryPoint = "FlushFileBuffers", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool Flush(SafeFileHandle handle);

    /// <summary>Renames a file or directory.</summary>
    [LibraryImport(
        Library, EntryPoint = "MoveFileExW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool Move(string from, string to, uint flags);

    /// <summary>CreateHardLinkW.</summary>
    [LibraryImport(Library, EntryPoint = "CreateHardLinkW", StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool CreateHardLink(string name, string existing, nint security);

    /// <summary>Deletes a file.</summary>
    [LibraryImport(
        Library, EntryPoint = "DeleteFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool Delete(string path);

    /// <summary>Creates a directory.</summary>
    [LibraryImport(
        Library, EntryPoint = "CreateDirectoryW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool CreateDirectory(string path, nint security);

    /// <summary>Deletes an empty directory, or the link to a directory.</summary>
    [LibraryImport(
        Library, EntryPoint = "RemoveDirectoryW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool RemoveDirectory(string path);

    /// <summary>Returns the handle of the standard input, output or error, which stays open.</summary>
    [LibraryImport(Library, EntryPoint = "GetStdHandle", SetLastError = true)]
    public static partial nint GetStandardHandle(int number);

    /// <summary>Reads the space that this user has on the volume of a directory.</summary>
    [LibraryImport(
        Library, EntryPoint = "GetDiskFreeSpaceExW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool GetFreeSpace(string directory, ref long free, ref long total, nint freeForAll);
}
