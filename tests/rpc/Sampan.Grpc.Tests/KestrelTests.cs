using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Sampan.Grpc.Hosting;
using Sampan.Grpc.Tests.Fixture;
using Sampan.Grpc.Tests.Protos;
using Sampan.Testing;
using Sampan.TestSupport.Network;

namespace Sampan.Grpc.Tests;

/// <summary>Tests that Kestrel is configured for long-lived connections and many calls.</summary>
public sealed class KestrelTests
{
    [Fact]
    public void Options_reach_the_limits()
    {
        var kestrel = new KestrelServerOptions();
        var options = new GrpcKestrelOptions
        {
            KeepAlivePingDelay = TimeSpan.FromSeconds(7),
            KeepAlivePingTimeout = TimeSpan.FromSeconds(8),
            IdleTimeout = TimeSpan.FromSeconds(9),
            StreamsPerConnectionMax = 1000,
            ConnectionsMax = 500,
            ConnectionWindowBytes = 100_000,
            StreamWindowBytes = 70_000,
        };
        GrpcKestrel.Configure(kestrel, options);
        Assert.Null(kestrel.Limits.MaxRequestBodySize);
        Assert.Null(kestrel.Limits.MinRequestBodyDataRate);
        Assert.Null(kestrel.Limits.MinResponseDataRate);
        Assert.Equal(TimeSpan.FromSeconds(9), kestrel.Limits.KeepAliveTimeout);
        Assert.Equal(TimeSpan.FromSeconds(7), kestrel.Limits.Http2.KeepAlivePingDelay);
        Assert.Equal(TimeSpan.FromSeconds(8), kestrel.Limits.Http2.KeepAlivePingTimeout);
        Assert.Equal(500, kestrel.Limits.MaxConcurrentConnections);
        Assert.Equal(1000, kestrel.Limits.Http2.MaxStreamsPerConnection);
        Assert.Equal(100_000, kestrel.Limits.Http2.InitialConnectionWindowSize);
        Assert.Equal(70_000, kestrel.Limits.Http2.InitialStreamWindowSize);
        Assert.False(kestrel.AddServerHeader);
    }

    /// <summary>Connections without data count too, and existing connections stay open.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task One_connection_too_many_is_closed()
    {
        await using var server = await ParrotServer.StartEchoAsync(
            options: new GrpcKestrelOptions { ConnectionsMax = 2 });
        using var silent = new TcpClient();
        await silent.ConnectAsync(server.Address.Host, server.Address.Port);
        await using var connection = await Http2Connection.OpenAsync(server.Address);
        using var refused = new TcpClient();
        await refused.ConnectAsync(server.Address.Host, server.Address.Port);
        Assert.Equal(0, await refused.GetStream().ReadAsync(new byte[1]));
        await connection.SendHeadersAsync(1, Http2Connection.CallHeaders("Say"));
        await connection.SendMessageAsync(1, []);
        Assert.Equal("0", (await connection.ReadAnswerAsync(1)).Headers["grpc-status"]);
    }

    /// <summary>
    /// HTTP/2 reports the limit to the clients. If a client ignores it, only the additional call is refused.
    /// </summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task One_call_too_many_on_a_connection_is_refused_and_the_others_go_on()
    {
        await using var server = await ParrotServer.StartEchoAsync(
            options: new GrpcKestrelOptions { StreamsPerConnectionMax = 2 });
        await using var connection = await Http2Connection.OpenAsync(server.Address);
        await connection.SendHeadersAsync(1, Http2Connection.CallHeaders("Say"));
        await connection.SendHeadersAsync(3, Http2Connection.CallHeaders("Say"));
        await connection.SendHeadersAsync(5, Http2Connection.CallHeaders("Say"));
        const uint RefusedStream = 7;
        Assert.Equal(RefusedStream, (await connection.ReadAnswerAsync(5)).Reset);
        await connection.SendMessageAsync(1, []);
        await connection.SendMessageAsync(3, []);
        Assert.Equal("0", (await connection.ReadAnswerAsync(1)).Headers["grpc-status"]);
        Assert.Equal("0", (await connection.ReadAnswerAsync(3)).Headers["grpc-status"]);
    }

    /// <summary>
    /// A client that has finished sending still reads the response: <c>nc -N</c> and simple probes close their side
    /// after the request.
    /// </summary>
    [Theory]
    [InlineData("GET /health HTTP/1.1\r\nHost: a\r\n\r\n", "HTTP/1.1 /health")]
    [InlineData("GET /a HTTP/1.1\r\nHost: a\r\n\r\nGET /b HTTP/1.1\r\nHost: a\r\n\r\n", "HTTP/1.1 /b")]
    [InlineData("GET /old HTTP/1.0\r\n\r\n", "HTTP/1.0 /old")]
    [InlineData("GET /health HTT", "400 Bad Request")]
    [Trait("Level", "Slow")]
    public async Task A_client_that_ends_its_side_is_answered(string request, string answer)
    {
        await using var server = await ParrotServer.StartEchoAsync();
        for (var i = 0; i < 20; i++)
        {
            using var client = new TcpClient();
            await client.ConnectAsync(server.Address.Host, server.Address.Port);
            using var reader = new StreamReader(client.GetStream());
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request));
            client.Client.Shutdown(SocketShutdown.Send);
            Assert.Contains(answer, await reader.ReadToEndAsync(), StringComparison.Ordinal);
        }
    }

    /// <summary>
    /// The frames exceed the buffers of both sockets, so the server must read them. A closed socket would reset the
    /// connection, and a real client would lose the GOAWAY that says which requests it can retry.
    /// </summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_stopping_server_waits_until_its_client_closes_or_the_time_is_over(bool hasTls, bool closes)
    {
        var time = new ManualTime();
        using var certificate = CreateCertificate();
        await using var secure = await StartTlsAsync(certificate, time: time);
        await using var plain = await ParrotServer.StartEchoAsync(time);
        await using var connection =
            await (hasTls ? OpenTlsAsync(secure, certificate) : Http2Connection.OpenAsync(plain.Address));
        var stopping = hasTls ? secure.StopAsync() : plain.StopAsync();
        await connection.GoneAway;
        for (var i = 0; i < 2000; i++)
        {
            await connection.SendFrameAsync(type: 0xF0, flags: 0, stream: 0, new byte[16_384]);
        }

        Assert.False(connection.Closed.IsCompleted);
        if (closes)
        {
            await connection.DisposeAsync();
        }
        else
        {
            time.Advance(LingeringClose.TimeLimit);
        }

        await stopping;
        await connection.Closed;
    }

    /// <summary>Invalid options must not change anything.</summary>
    [Fact]
    public void Options_are_checked_first()
    {
        var kestrel = new KestrelServerOptions();
        var wrong = new GrpcKestrelOptions { StreamsPerConnectionMax = 0 };
        Assert.Throws<ArgumentException>(() => GrpcKestrel.Configure(kestrel, wrong));
        Assert.NotNull(kestrel.Limits.MaxRequestBodySize);
    }

    /// <summary>An encoding that the application selected for a header is kept.</summary>
    [Fact]
    public void Headers_have_an_encoding()
    {
        var kestrel = new KestrelServerOptions
        {
            RequestHeaderEncodingSelector = name => name == "x-own" ? Encoding.UTF8 : null,
        };
        GrpcKestrel.Configure(kestrel, new GrpcKestrelOptions());
        Assert.Same(AuthorityEncoding.Instance, kestrel.RequestHeaderEncodingSelector(":authority"));
        Assert.Same(Encoding.UTF8, kestrel.RequestHeaderEncodingSelector("x-own"));
        Assert.Same(Encoding.Latin1, kestrel.RequestHeaderEncodingSelector("x-user"));
    }

    /// <summary>With TLS, the protocol is negotiated.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task Calls_work_under_tls()
    {
        using var certificate = CreateCertificate();
        await using var application = await StartTlsAsync(certificate);
        var address = new Uri(application.Urls.First());
        using var channel = ParrotServer.Open(address, Trust(certificate));
        var answer = await new Parrot.ParrotClient(channel).SayAsync(new Phrase { Text = "hi" });
        Assert.Equal("hi", answer.Text);
        await application.StopAsync();
    }

    /// <summary>With TLS, too, the authority does not have to be a host.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task Any_authority_is_served_under_tls()
    {
        using var certificate = CreateCertificate();
        await using var application = await StartTlsAsync(certificate);
        await using var connection = await OpenTlsAsync(application, certificate);
        var headers = Http2Connection.CallHeaders("Say");
        headers[1] = new(":scheme", "https");
        headers[3] = new(":authority", "https://127.0.0.1:2379,https://127.0.0.1:22379");
        await connection.SendHeadersAsync(1, headers);
        await connection.SendMessageAsync(1, [1, 2, 3]);
        Assert.Equal("0", (await connection.ReadAnswerAsync(1)).Headers["grpc-status"]);
        await application.StopAsync();
    }

    /// <summary>The test client may send from several tasks at once, also with TLS.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task Frames_of_several_tasks_are_sent_one_after_another()
    {
        using var certificate = CreateCertificate();
        await using var application = await StartTlsAsync(certificate);
        await using var connection = await OpenTlsAsync(application, certificate);
        const byte ignored = 0xF0;
        await Parallel.ForAsync(
            0,
            1000,
            async (_, _) => await connection.SendFrameAsync(ignored, flags: 0, stream: 0, new byte[16_384]));
        await connection.PingAsync();
        Assert.False(connection.Closed.IsCompleted);
        await application.StopAsync();
    }

    /// <summary>For authentication, a service needs the name in the client's certificate.</summary>
    [Theory]
    [InlineData("CN=alice", "alice")]
    [InlineData("CN=\"alice, of b\", OU=users, O=example", "alice, of b")]
    [InlineData("CN=second, OU=users, CN=first", "second")]
    [InlineData("OU=users", "none")]
    [InlineData("", "none")]
    [InlineData(null, "none")]
    [Trait("Level", "Slow")]
    public async Task The_name_of_the_client_is_known(string? subject, string expected)
    {
        using var certificate = CreateCertificate();
        await using var application = await StartTlsAsync(certificate);
        var tls = Trust(certificate);
        using var own = CreateCertificate(subject ?? string.Empty);
        tls.ClientCertificates = subject is null ? [] : [own];
        using var channel = ParrotServer.Open(new Uri(application.Urls.First()), tls);
        using var call = new Parrot.ParrotClient(channel).SayAsync(new Phrase());
        Assert.Equal(expected, (await call.ResponseHeadersAsync).GetValue("client"));
        await application.StopAsync();
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_name_of_the_client_can_be_ignored()
    {
        using var certificate = CreateCertificate();
        await using var application = await StartTlsAsync(certificate, hasClientNames: false);
        var tls = Trust(certificate);
        tls.ClientCertificates = [certificate];
        using var channel = ParrotServer.Open(new Uri(application.Urls.First()), tls);
        using var call = new Parrot.ParrotClient(channel).SayAsync(new Phrase());
        Assert.Equal("none", (await call.ResponseHeadersAsync).GetValue("client"));
        await application.StopAsync();
    }

    private static async Task<WebApplication> StartTlsAsync(
        X509Certificate2 certificate, bool hasClientNames = true, TimeProvider? time = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost
            .UseGrpcKestrel(new GrpcKestrelOptions())
            .UseKestrelHttpsConfiguration()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen =>
            {
                listen.Protocols = HttpProtocols.Http1AndHttp2;
                listen.UseHttps(certificate, https =>
                {
                    https.ClientCertificateMode = ClientCertificateMode.AllowCertificate;
                    https.AllowAnyClientCertificate();
                });
                listen.UseGrpcOverTls(time ?? TimeProvider.System);
            }));
        var application = builder.Build();
        var methods = new GrpcServiceBuilder(ParrotServer.Parrot, GrpcServiceBuilder.Anyone);
        var parrot = methods.RawUnary("Say", (request, call) =>
        {
            call.AddHeader("client", call.ClientName ?? "none");
            return new(request);
        }).Build();
        var options = new GrpcServerOptions { ReceiveBytesMax = 1000, HasClientNames = hasClientNames };
        application.UseGrpc([parrot], options, TimeProvider.System);
        await application.StartAsync();
        return application;
    }

    private static SslClientAuthenticationOptions Trust(X509Certificate2 certificate) => new()
    {
        RemoteCertificateValidationCallback =
            (_, presented, _, _) => presented?.GetCertHashString() == certificate.Thumbprint,
    };

    private static Task<Http2Connection> OpenTlsAsync(WebApplication application, X509Certificate2 certificate)
    {
        var tls = Trust(certificate);
        tls.TargetHost = "127.0.0.1";
        tls.ApplicationProtocols = [SslApplicationProtocol.Http2];
        return Http2Connection.OpenAsync(new Uri(application.Urls.First()), tls);
    }

    private static X509Certificate2 CreateCertificate(string subject = "CN=127.0.0.1")
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var (from, to) = (DateTimeOffset.UnixEpoch, new DateTimeOffset(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));
        using var ephemeral = request.CreateSelfSigned(from, to);
        return X509CertificateLoader.LoadPkcs12(ephemeral.Export(X509ContentType.Pkcs12), password: null);
    }
}
