using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Sampan.Io.Unix;

/// <summary>Reads the type of a file. .NET reports sockets, pipes and devices as ordinary empty files.</summary>
[SupportedOSPlatform("linux")]
internal static class FileTypes
{
    /// <summary>The types, as in <c>st_mode</c>.</summary>
    public const int Directory = 0x4000, Regular = 0x8000, Socket = 0xC000;

    // These values and the layout of struct statx are the same on all architectures.
    private const int WorkingDirectory = -100, NoFollow = 0x100, TypeWanted = 1;
    private const int StatusBytes = 256, ModeOffset = 28, TypeMask = 0xF000;

    /// <summary>Returns the type, or 0 and the number of the error.</summary>
    public static (int Type, int Error) Read(string path, bool followsLinks)
    {
        Span<byte> status = stackalloc byte[StatusBytes];
        return LibC.GetStatus(WorkingDirectory, path, followsLinks ? 0 : NoFollow, TypeWanted, status) == 0
            ? (BitConverter.ToUInt16(status[ModeOffset..]) & TypeMask, 0)
            : (0, Marshal.GetLastPInvokeError());
    }
}
