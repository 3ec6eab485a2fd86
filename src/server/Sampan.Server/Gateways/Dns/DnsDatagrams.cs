using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Sampan.Server.Gateways.Dns;

/// <summary>
/// Answers queries by UDP. Clients ignore answers from another address than the one that they have asked. If a socket
/// listens at all addresses, the system chooses the one from which it sends. So each address that is asked gets a
/// socket of its own, also if the computer receives the address later.
/// </summary>
internal sealed class DnsDatagrams(DnsResponder responder, TimeProvider time, ILogger logger)
{
    // Programs on this computer can ask any address of 127.0.0.0/8. Beyond this number, the system chooses.
    private const int AddressesMax = 256;

    // SOL_SOCKET and SO_REUSEPORT of Linux.
    private const int SocketLevel = 1;
    private const int ReusePort = 15;

    /// <summary>Answers what a socket receives until it is canceled.</summary>
    public async Task ServeAsync(Socket socket, CancellationToken stop)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var others = new Dictionary<IPAddress, Socket>();
        var serving = new List<Task>();
        var own = LocalOf(socket).Address;
        var isForAll = own.Equals(IPAddress.Any) || own.Equals(IPAddress.IPv6Any);
        if (isForAll)
        {
            Share(socket);
        }

        var buffer = new byte[DnsServer.QueryBytesMax];
        while (!stop.IsCancellationRequested)
        {
            try
            {
                var received = await socket.ReceiveMessageFromAsync(buffer, SocketFlags.None, LocalOf(socket), stop)
                    .ConfigureAwait(false);
                var answer = responder.AnswerUdp(buffer.AsSpan(0, received.ReceivedBytes));
                if (answer.IsEmpty)
                {
                    continue;
                }

                var (asked, client) = (Plain(received.PacketInformation.Address), (IPEndPoint)received.RemoteEndPoint);
                if (isForAll && !others.ContainsKey(asked) && others.Count < AddressesMax
                    && Open(new IPEndPoint(asked, LocalOf(socket).Port)) is { } added)
                {
                    others.Add(asked, added);
                    serving.Add(ServeAsync(added, stop));
                }

                // The new socket receives the next queries for this address.
                var (sender, receiver) = others.TryGetValue(asked, out var other)
                    ? (other, new IPEndPoint(Plain(client.Address), client.Port))
                    : (socket, client);
                await sender.SendToAsync(answer, SocketFlags.None, receiver, stop).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                // The server stops.
            }
            catch (SocketException exception)
            {
                Log.MessageLost(logger, exception.Message);
                await DnsServer.PauseAsync(time, stop).ConfigureAwait(false);
            }
            catch (Exception exception)
            {
                Log.QueryFailed(logger, exception);
                await DnsServer.PauseAsync(time, stop).ConfigureAwait(false);
            }
        }

        await Task.WhenAll(serving).ConfigureAwait(false);
        foreach (var other in others.Values)
        {
            other.Dispose();
        }
    }

    private Socket? Open(IPEndPoint endpoint)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            Share(socket);
            socket.Bind(endpoint);
            return socket;
        }
        catch (SocketException exception)
        {
            // For example, the address has disappeared.
            Log.MessageLost(logger, exception.Message);
            socket.Dispose();
            return null;
        }
    }

    // Lets other sockets of this user listen at the same port. SO_REUSEADDR would also let those of other users.
    private static void Share(Socket socket)
    {
        if (OperatingSystem.IsLinux())
        {
            socket.SetRawSocketOption(SocketLevel, ReusePort, BitConverter.GetBytes(1));
        }
    }

    private static IPEndPoint LocalOf(Socket socket) => socket.LocalEndPoint as IPEndPoint
        ?? throw new InvalidOperationException("the socket is not bound");

    private static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}
