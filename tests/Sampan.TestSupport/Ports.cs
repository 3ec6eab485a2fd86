using System.Net;
using System.Net.Sockets;

namespace Sampan.TestSupport;

/// <summary>
/// Finds free ports for stores that must know the ports of other stores before those listen. The ports are below the
/// range that the system uses for outgoing connections, so that no connection takes one in the meantime. No other test
/// gets them, also not in another process, so they stay free while a store starts or is down.
/// </summary>
public static class Ports
{
    private const int First = 10_000;
    private const int Count = 20_000;
    private const int BlockSize = 20;

    // A member of `sampan dev` can need these while the tests run, even if they are free now.
    private static readonly int[] _devPorts = [19_092, 22_379, 22_380, 29_092];

    // Guards the fields below.
    private static readonly Lock _gate = new();
    private static readonly Dictionary<int, Socket> _reserved = [];
    private static int _next = Environment.ProcessId % Count * 97 * BlockSize % Count;

    /// <summary>Returns this many different free ports of the loopback address.</summary>
    public static int[] Take(int count)
    {
        var ports = new List<int>();
        lock (_gate)
        {
            for (var tried = 0; ports.Count < count; tried++)
            {
                Assert.True(tried < Count, "no port is free");
                var port = First + _next;
                _next = (_next + 1) % Count;
                if (!_devPorts.Contains(port) && TryReserve(port / BlockSize) && IsFree(port))
                {
                    ports.Add(port);
                }
            }
        }

        return [.. ports];
    }

    /// <summary>Returns the first of this many free ports with consecutive numbers.</summary>
    public static int TakeConsecutive(int count)
    {
        var ports = Take(count);
        while (ports[^1] - ports[0] != count - 1)
        {
            ports = Take(count);
        }

        return ports[0];
    }

    // The name of an abstract socket reserves a block of ports. Linux releases it when the process ends.
    private static bool TryReserve(int block)
    {
        if (!OperatingSystem.IsLinux() || _reserved.ContainsKey(block))
        {
            return true;
        }

        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        if (!TryBind(socket, new UnixDomainSocketEndPoint($"\0sampan-test-ports-{block}")))
        {
            socket.Dispose();
            return false;
        }

        _reserved.Add(block, socket);
        return true;
    }

    private static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        return TryBind(socket, new IPEndPoint(IPAddress.Loopback, port));
    }

    private static bool TryBind(Socket socket, EndPoint address)
    {
        try
        {
            socket.Bind(address);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
