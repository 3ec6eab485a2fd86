using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Sampan.Model;

namespace Sampan.Transport.Tls;

/// <summary>
/// TLS on a connected, non-blocking socket. After the handshake, one thread receives, and one other thread can send at
/// the same time.
/// </summary>
internal sealed class TlsConnection : IDisposable
{
    /// <summary>The reason on the side with certificates if the other side has none.</summary>
    public const string PeerIsPlain =
        "the other store does not use TLS, which this store requires; configure certificates on all stores or on none";

    /// <summary>The reason on the side without certificates.</summary>
    public const string PeerIsTls =
        "the other store requires TLS, but this store has no certificates; configure them on all stores or on none";

    private const byte FirstContentType = 20;
    private const byte LastContentType = 23;
    private const byte MajorVersion = 3;

    private readonly SocketStream _socket;
    private readonly SslStream _stream;
    private readonly CertificateSource _certificates;
    private readonly string? _host;
    private string? _refusal;

    /// <summary>
    /// Creates a connection. <paramref name="host"/> is the host to which this side has connected, null if the other
    /// side has connected to this one.
    /// </summary>
    public TlsConnection(Socket socket, CertificateSource certificates, TimeProvider time, string? host)
    {
        _socket = new SocketStream(socket, time);
        _stream = new SslStream(_socket);
        _certificates = certificates;
        _host = host;
    }

    /// <summary>The first bytes that the other side sent.</summary>
    public ReadOnlySpan<byte> First => _socket.First;

    /// <summary>Whether data begins like TLS.</summary>
    public static bool IsTls(ReadOnlySpan<byte> data) =>
        data is [>= FirstContentType and <= LastContentType, MajorVersion, ..];

    /// <summary>
    /// Performs the handshake, in which each side checks the certificate of the other. Returns null if both are valid,
    /// otherwise the reason. Then nothing can be sent or received.
    /// </summary>
    public string? Open(TimeSpan timeLimit)
    {
        var certificates = _certificates.Current();
        _socket.WriteLimit = timeLimit;
        _socket.LimitReads(timeLimit);
        try
        {
            if (_host is null)
            {
                _stream.AuthenticateAsServer(certificates.ForAccepted(_certificates.Now, Refuse));
            }
            else
            {
                _stream.AuthenticateAsClient(certificates.ForOpened(_host, _certificates.Now, Refuse));
            }

            return null;
        }
        catch (Exception exception)
        {
            return Explain(exception, certificates);
        }
    }

    /// <summary>Compares the certificate of a store that has connected with the hosts of that store.</summary>
    /// <param name="known">The addresses that the settings and the groups have for the store.</param>
    /// <param name="named">The address in its hello.</param>
    public HostFit CompareHosts(IReadOnlyList<StoreAddress> known, string? named)
    {
        if (!_certificates.ChecksHosts)
        {
            return HostFit.Fits;
        }

        bool? fitsKnown = known.Count > 0 ? known.Any(Fits) : null;
        bool? fitsNamed = named is not null && StoreAddress.TryParse(named, out var address) ? Fits(address) : null;
        return HostRules.For(fitsKnown, fitsNamed);

        bool Fits(StoreAddress one) => _stream.RemoteCertificate is X509Certificate2 certificate
            && CertificateProblems.IsValidFor(certificate, one.Host);
    }

    /// <summary>Removes the time limit of <see cref="TrySend"/>, before another thread sends.</summary>
    public void EndHandshake() => _socket.WriteLimit = Timeout.InfiniteTimeSpan;

    /// <summary>
    /// Waits for data, at most for this time. Returns 0 at the end of the connection or after this time. Nothing can be
    /// received afterwards.
    /// </summary>
    public int Receive(Span<byte> into, TimeSpan timeLimit)
    {
        _socket.LimitReads(timeLimit);
        try
        {
            return _stream.Read(into);
        }
        catch (IOException)
        {
            return 0;
        }
    }

    /// <summary>
    /// Sends all data, and waits while the socket accepts none. Returns false if the connection is lost.
    /// </summary>
    public bool TrySend(ReadOnlySpan<byte> data)
    {
        try
        {
            _stream.Write(data);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>
    /// Adds to the reason of a lost connection what can be the cause: a store learns only that its certificate was
    /// refused by the end of the connection.
    /// </summary>
    public string ExplainEnd(string reason) => _certificates.Current().OwnProblemAt(_certificates.Now)
        ?? $"{reason}; if it refuses the certificate of this store, its log says why";

    /// <inheritdoc/>
    public void Dispose() => _stream.Dispose();

    private void Refuse(string reason) => _refusal = reason;

    private string Explain(Exception exception, CertificateSet certificates)
    {
        if (_refusal is not null)
        {
            return _refusal;
        }

        if (First.Length > 0 && !IsTls(First))
        {
            return PeerIsPlain;
        }

        if (_socket.IsTimeOver)
        {
            return "the other side did not complete the TLS handshake in time";
        }

        return certificates.OwnProblemAt(_certificates.Now) ?? (exception is IOException
            ? "the other side closed the connection in the TLS handshake; its log may say why"
            : $"the TLS handshake failed: {(exception.InnerException ?? exception).Message}");
    }
}
