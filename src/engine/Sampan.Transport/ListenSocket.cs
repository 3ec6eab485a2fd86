using System.Net;
using System.Net.Sockets;

namespace Sampan.Transport;

/// <summary>
/// Binds sockets that listen. A wildcard address of either family (<c>0.0.0.0</c>, <c>::</c>) stands for all addresses
/// of both, as in Go's programs: settings written for etcd rely on it.
/// </summary>
internal static class ListenSocket
{
    /// <summary>
    /// A socket that is bound, but does not listen yet. Throws <see cref="SocketException"/> if the address cannot be
    /// used.
    /// </summary>
    public static Socket Bind(IPEndPoint endpoint) => Bind(endpoint, SocketType.Stream);

    /// <inheritdoc cref="Bind(IPEndPoint)"/>
    public static Socket Bind(IPEndPoint endpoint, SocketType type)
    {
        if (!IsWildcard(endpoint.Address))
        {
            return Bind(endpoint, type, isDualMode: false);
        }

        if (Socket.OSSupportsIPv6)
        {
            try
            {
                return Bind(new IPEndPoint(IPAddress.IPv6Any, endpoint.Port), type, isDualMode: true);
            }
            catch (SocketException exception) when (exception.SocketErrorCode
                is SocketError.AddressFamilyNotSupported or SocketError.AddressNotAvailable)
            {
                // The kernel knows IPv6, but it is disabled on this machine or in this container.
            }
        }

        return Bind(new IPEndPoint(IPAddress.Any, endpoint.Port), type, isDualMode: false);
    }

    /// <summary>
    /// Sockets that listen. If one address cannot be used, the others are released, and the exception names it.
    /// </summary>
    internal static Socket[] ListenAll(IReadOnlyList<IPEndPoint> endpoints)
    {
        var sockets = new List<Socket>();
        foreach (var endpoint in endpoints)
        {
            try
            {
                sockets.Add(Bind(endpoint));
                sockets[^1].Listen();
            }
            catch (SocketException exception)
            {
                sockets.ForEach(socket => socket.Dispose());
                throw new ListenException(exception, endpoint);
            }
        }

        return [.. sockets];
    }

    private static bool IsWildcard(IPAddress address) =>
        address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private static Socket Bind(IPEndPoint endpoint, SocketType type, bool isDualMode)
    {
        // Only with a stated protocol does .NET let a restarted process take the port of closing connections.
        var protocol = type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp;
        var socket = new Socket(endpoint.AddressFamily, type, protocol);
        try
        {
            if (isDualMode)
            {
                socket.DualMode = true;
            }

            socket.Bind(endpoint);
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            throw;
        }
    }
}
