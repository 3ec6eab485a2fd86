using System.Net;
using System.Net.Sockets;

namespace Sampan.Transport;

/// <summary>A store cannot listen at one of its addresses.</summary>
internal sealed class ListenException : SocketException
{
    /// <summary>Creates the exception from that of the socket.</summary>
    public ListenException(SocketException cause, IPEndPoint endpoint)
        : base((int)cause.SocketErrorCode) => Endpoint = endpoint;

    /// <summary>The address.</summary>
    public IPEndPoint Endpoint { get; }
}
