using System.Runtime.Versioning;
using Sampan.Io.Unix;

namespace Sampan.Io;

/// <summary>Recognizes the file of a Unix socket, which .NET reports as an ordinary empty file.</summary>
internal static class SocketFiles
{
    /// <summary>Whether a path is a socket. A symbolic link to a socket is not.</summary>
    [SupportedOSPlatform("linux")]
    public static bool IsSocket(string path) => FileTypes.Read(path, followsLinks: false).Type == FileTypes.Socket;
}
