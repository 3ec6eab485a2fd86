using System.ComponentModel;
using System.Runtime.Versioning;
using Sampan.Io.Unix;

namespace Sampan.Io;

/// <summary>Recognizes the file of a Unix socket, which .NET reports as an ordinary empty file.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SocketFiles
{
    // These values and the layout of struct statx are the same on all architectures.
    private const int WorkingDirectory = -100, NoFollow = 0x100, TypeWanted = 1;
    private const int StatusBytes = 256, ModeOffset = 28, TypeMask = 0xF000, SocketType = 0xC000;

    /// <summary>Whether a path is a socket. A symbolic link to a socket is not.</summary>
    [SupportedOSPlatform("linux")]
    public static bool IsSocket(string path)
    {
        Span<byte> status = stackalloc byte[StatusBytes];
        return LibC.GetStatus(WorkingDirectory, path, NoFollow, TypeWanted, status) == 0
            && (BitConverter.ToUInt16(status[ModeOffset..]) & TypeMask) == SocketType;
    }
}
