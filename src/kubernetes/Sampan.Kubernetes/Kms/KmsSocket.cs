using System.Net.Sockets;
using System.Text;
using Sampan.Io;
using Sampan.Secrets;

namespace Sampan.Kubernetes.Kms;

/// <summary>The Unix socket of a plug-in. Each process that can connect to it can decrypt all secrets.</summary>
internal static class KmsSocket
{
    private const int PathBytesMax = 107;

    /// <summary>Checks that a path is unused, or is the socket of a process that has exited.</summary>
    /// <exception cref="SecretException">The path cannot be used.</exception>
    public static void Check(string path)
    {
        var problem = !OperatingSystem.IsLinux() ? "the plug-in runs only on Linux, like the API server"
            : path.StartsWith('@') ? "every user can connect to an abstract socket, so give the path of a file"
            : path.StartsWith("unix:", StringComparison.Ordinal) ? "give the path without unix://"
            : Encoding.UTF8.GetByteCount(path) > PathBytesMax ? $"the path can have at most {PathBytesMax} bytes"
            : !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(path))) ? "its directory does not exist"
            : !Path.Exists(path) ? null
            : !SocketFiles.IsSocket(path) ? "the path exists and is not a socket"
            : FindUse(path);
        if (problem is not null)
        {
            throw Refusal(path, problem);
        }
    }

    /// <summary>Creates a listening socket that only this user can connect to. Disposing it deletes the file.</summary>
    /// <exception cref="SecretException">The path cannot be used.</exception>
    public static Socket Listen(string path)
    {
        Check(path);
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            File.Delete(path);
            socket.Bind(new UnixDomainSocketEndPoint(path));

            // The socket refuses all connections until it listens, so the mode that the umask gave it never applies.
            if (OperatingSystem.IsLinux())
            {
                File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            }

            socket.Listen();
            return socket;
        }
        catch (Exception exception) when (exception is SocketException or IOException or UnauthorizedAccessException)
        {
            socket.Dispose();
            throw Refusal(path, exception.Message.TrimEnd('.'));
        }
    }

    // Returns null only if it is certain that no process listens.
    private static string? FindUse(string path)
    {
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        probe.Blocking = false;
        var result = SocketError.Success;
        try
        {
            probe.Connect(new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException exception)
        {
            result = exception.SocketErrorCode;
        }

        return result switch
        {
            SocketError.ConnectionRefused => null,
            SocketError.AccessDenied => "the socket belongs to another user",
            _ => "another process listens there",
        };
    }

    private static SecretException Refusal(string path, string problem) =>
        new($"Cannot listen at {PlainText.Name(path)} (--socket): {problem}.");
}
