using System.Net.Sockets;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Transport.Streams;
using Sampan.Transport.Tls;

namespace Sampan.Transport;

/// <summary>
/// Asks stores for the members of their groups. A new store does this before its first start, because a member ID is
/// chosen when the member is added.
/// </summary>
internal sealed class MembersQuestion
{
    private readonly PeerTransportOptions _options;
    private readonly TimeProvider _time;
    private readonly CertificateSource? _certificates;

    /// <summary>
    /// Reads the certificates of the options. Throws <see cref="ArgumentException"/> if they cannot be used.
    /// </summary>
    public MembersQuestion(PeerTransportOptions options, TimeProvider time, IPeerEvents events)
        : this(options, time, CertificateSource.Open(options, ownHost: null, time, events))
    {
    }

    /// <summary>Uses the certificates of a transport.</summary>
    public MembersQuestion(PeerTransportOptions options, TimeProvider time, CertificateSource? certificates)
    {
        _options = options;
        _time = time;
        _certificates = certificates;
    }

    /// <summary>
    /// Asks the store at an address and waits for the answer. Returns null if it answered, otherwise the reason. The
    /// contacts of <paramref name="members"/> are the members.
    /// </summary>
    public string? Ask(StoreAddress address, out Handshake? members)
    {
        members = null;
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            Connect(socket, address);
            var tls = _certificates is null ? null : new TlsConnection(socket, _certificates, _time, address.Host);
            using var stream = new PeerStream(socket, _options, _time, tls);
            return stream.Ask(out members);
        }
        catch (SocketException exception)
        {
            return exception.Message;
        }
        catch (ObjectDisposedException)
        {
            return "the connection was not opened in time";
        }
        catch (InvalidDataException exception)
        {
            return $"no member listens there: it sent {exception.Message}";
        }
    }

    // The operating system would try for minutes. The timer ends this by closing the socket.
    private void Connect(Socket socket, StoreAddress address)
    {
        using var timer = _time.CreateTimer(
            static state => ((Socket?)state)?.Dispose(), socket, _options.HandshakeTimeout, Timeout.InfiniteTimeSpan);
        socket.Connect(address.Host, address.Port);
    }
}
