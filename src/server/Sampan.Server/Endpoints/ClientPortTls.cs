using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Sampan.Composition;
using Sampan.Server.Logging;
using Sampan.Transport.Tls;

namespace Sampan.Server.Endpoints;

/// <summary>
/// TLS of the client ports. Each new connection uses the certificates that the files contain now. Any thread.
/// </summary>
internal sealed class ClientPortTls
{
    private readonly ILogger _logger;
    private readonly CertificateSource _certificates;
    private readonly SelfSignedCertificate? _selfSigned;
    private readonly RateLimitedLog _refusals;

    // For the log. If several threads write it at the same time, the log shows one of their refusals.
    private string _lastRefusal = string.Empty;

    /// <summary>Reads the files. Throws <see cref="InvalidDataException"/> with a sentence.</summary>
    public ClientPortTls(TlsSettings settings, TimeProvider time, ILogger logger)
    {
        _logger = logger;
        _selfSigned = settings.SelfSigned;
        _refusals = new RateLimitedLog(time, count => Log.ClientsRefused(logger, count, _lastRefusal));
        _certificates = new CertificateSource(settings, time, problem => Tell(logger, "clients", problem));
    }

    /// <summary>The certificates of the server.</summary>
    public CertificateSource Certificates => _certificates;

    /// <summary>Logs that certificates have changed, or why new ones are not used.</summary>
    public static void Tell(ILogger logger, string whose, string? problem)
    {
        if (problem is null)
        {
            Log.CertificatesChanged(logger, whose);
        }
        else
        {
            Log.CertificatesRefused(logger, whose, problem);
        }
    }

    /// <summary>
    /// Writes a self-signed certificate to its files, so that the next start uses it again. Called when the data
    /// directory belongs to this process. A failure is only logged.
    /// </summary>
    public void Keep()
    {
        try
        {
            _selfSigned?.Keep();
        }
        catch (InvalidDataException exception)
        {
            Log.CertificateNotKept(_logger, exception.Message);
        }
    }

    /// <summary>Serves gRPC and plain HTTP with TLS on one port. Clients choose HTTP/2 or HTTP/1.1 by ALPN.</summary>
    public void Use(ListenOptions listen)
    {
        listen.Protocols = HttpProtocols.Http1AndHttp2;
        listen.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = context => new(OptionsFor(context.Connection)),
        });
    }

    /// <summary>Returns the options for a new connection of the client at this address.</summary>
    public SslServerAuthenticationOptions OptionsFor(EndPoint? client) =>
        _certificates.Current().ForAccepted(_certificates.Now, reason =>
        {
            _lastRefusal = $"{AddressText.Plain($"{client}")}: {reason}";
            _refusals.Happened();
        });

    private SslServerAuthenticationOptions OptionsFor(ConnectionContext connection)
    {
        var options = OptionsFor(connection.RemoteEndPoint);
        options.ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11];
        return options;
    }
}
