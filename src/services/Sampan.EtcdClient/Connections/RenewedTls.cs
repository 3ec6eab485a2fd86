using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace Sampan.Connections;

/// <summary>
/// TLS settings from files that can be renewed. The inherited properties have the first contents of the files, and a
/// handler of <see cref="Apply"/> checks the files for each new connection. Any thread.
/// </summary>
internal sealed class RenewedTls : SslClientAuthenticationOptions
{
    private readonly Func<SslClientAuthenticationOptions> _read;
    private readonly string[] _paths;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private SslClientAuthenticationOptions _current;
    private byte[] _hashes;

    /// <summary>Reads the files with a function, which throws if they cannot be used.</summary>
    public RenewedTls(Func<SslClientAuthenticationOptions> read, params string?[] paths)
    {
        (_read, _paths) = (read, [.. paths.OfType<string>()]);

        // The hashes come first, so that a change during the read is noticed later.
        _hashes = [.. _paths.SelectMany(ReadHash)];
        _current = read();
        Copy(_current, this);
    }

    /// <summary>Gets the reason why changed files cannot be used, once for each change.</summary>
    public Action<string>? OnProblem { get; set; }

    /// <summary>Gives a handler these or any other TLS settings.</summary>
    public static void Apply(SslClientAuthenticationOptions tls, SocketsHttpHandler handler)
    {
        handler.SslOptions = tls;
        if (tls is RenewedTls { _paths.Length: > 0 } renewed)
        {
            // The handler copies its settings only once, but it accepts a stream that is already authenticated.
            handler.ConnectCallback = renewed.ConnectAsync;
        }
    }

    /// <summary>Returns the last valid settings, which are the same object until the files change.</summary>
    public SslClientAuthenticationOptions ReadCurrent()
    {
        lock (_gate)
        {
            byte[] hashes = [.. _paths.SelectMany(ReadHash)];
            try
            {
                if (!hashes.AsSpan().SequenceEqual(_hashes))
                {
                    _hashes = hashes;
                    _current = _read();
                }
            }
            catch (InvalidDataException exception)
            {
                OnProblem?.Invoke(exception.Message);
            }
            catch (ArgumentException exception)
            {
                // A renewal replaces the certificate and the key one after the other.
                OnProblem?.Invoke(exception.Message);
            }

            return _current;
        }
    }

    private static byte[] ReadHash(string path)
    {
        try
        {
            // The first read empties a pipe, so it is left to the function that needs the contents.
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            return file.CanSeek && file.Length > 0 ? SHA256.HashData(file) : [];
        }
        catch (IOException)
        {
            return [];
        }
        catch (UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static void Copy(SslClientAuthenticationOptions from, SslClientAuthenticationOptions to)
    {
        to.CertificateChainPolicy = from.CertificateChainPolicy?.Clone();
        to.ClientCertificateContext = from.ClientCertificateContext;
        to.RemoteCertificateValidationCallback = from.RemoteCertificateValidationCallback;
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var request = context.InitialRequestMessage;
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        Stream? stream = null;
        var isConnected = false;
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, cancellation).ConfigureAwait(false);
            stream = new NetworkStream(socket, ownsSocket: true);
            if (request.RequestUri is { Scheme: "https" } address)
            {
                var tls = new SslClientAuthenticationOptions
                {
                    TargetHost = address.IdnHost,
                    ApplicationProtocols = request.Version.Major == 2 ? [SslApplicationProtocol.Http2] : [],
                };
                Copy(ReadCurrent(), tls);
                var secure = new SslStream(stream);
                stream = secure;
                await secure.AuthenticateAsClientAsync(tls, cancellation).ConfigureAwait(false);
            }

            isConnected = true;
            return stream;
        }
        finally
        {
            if (!isConnected)
            {
                socket.Dispose();
                if (stream is not null)
                {
                    await stream.DisposeAsync().ConfigureAwait(false);
                }
            }
        }
    }
}
