using System.Net;
using System.Net.Sockets;

namespace Sampan.Transport.Tests;

/// <summary>Purpose: where a store listens. The sockets are bound only: nothing can connect to them.</summary>
public sealed class ListenSocketTests
{
    [Theory]
    [InlineData("0.0.0.0")]
    [InlineData("::")]
    public void A_wildcard_of_either_family_stands_for_both(string address)
    {
        using var socket = ListenSocket.Bind(new IPEndPoint(IPAddress.Parse(address), 0));
        if (Socket.OSSupportsIPv6)
        {
            Assert.True(socket.DualMode);
            Assert.Equal(IPAddress.IPv6Any, ((IPEndPoint?)socket.LocalEndPoint)?.Address);
        }
        else
        {
            Assert.Equal(IPAddress.Any, ((IPEndPoint?)socket.LocalEndPoint)?.Address);
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void An_address_stands_for_itself()
    {
        using var socket = ListenSocket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Assert.Equal(IPAddress.Loopback, ((IPEndPoint?)socket.LocalEndPoint)?.Address);
        var taken = (IPEndPoint?)socket.LocalEndPoint ?? throw new InvalidOperationException("it is not bound");
        socket.Listen();
        var failure = Assert.Throws<SocketException>(() => ListenSocket.Bind(taken));
        Assert.Equal(SocketError.AddressAlreadyInUse, failure.SocketErrorCode);
    }
}
