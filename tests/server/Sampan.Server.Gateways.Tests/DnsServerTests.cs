using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Server.Gateways.Dns;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Server.Gateways.Tests;

/// <summary>Purpose: the server answers by UDP and TCP, and no client can hold its connections for long.</summary>
[Trait("Level", "Slow")]
public sealed class DnsServerTests : IAsyncLifetime
{
    private static readonly TimeSpan _idleMax = TimeSpan.FromSeconds(5);

    private readonly EarlyTime _time = new();
    private readonly IPEndPoint _endpoint = new(IPAddress.Loopback, Ports.Take(1)[0]);
    private readonly byte[] _query = DnsMessage.Query("orders.service.sampan", DnsType.A, payload: 1232);
    private Registry.RegistryFollower? _registry;
    private DnsServer? _server;

    public async Task InitializeAsync()
    {
        _registry = await FakeRegistry.FollowAsync("orders http://10.0.0.7:80");
        _server = ServerOf(_registry);
        _server.Listen();
        _server.Start();
    }

    public async Task DisposeAsync()
    {
        await (_server?.DisposeAsync() ?? default);
        await (_registry?.DisposeAsync() ?? default);
    }

    [Fact]
    public async Task Datagrams_are_answered_and_what_is_no_query_is_ignored()
    {
        using var client = new UdpClient();
        client.Connect(_endpoint);
        await client.SendAsync(new byte[] { 1, 2, 3 });
        await client.SendAsync(Array.Empty<byte>());
        await client.SendAsync(new byte[DnsServer.QueryBytesMax + 1]);
        await client.SendAsync(_query);

        // The long message has an answer too: it is a query without a question.
        while (DnsMessage.Read((await client.ReceiveAsync()).Buffer) is { Code: not 0 })
        {
        }
    }

    /// <summary>Clients ignore other answers.</summary>
    [Theory]
    [InlineData("0.0.0.0", "127.0.0.1", "127.0.0.2", "::1")]
    [InlineData("::", "127.0.0.3", "::1")]
    public async Task Answers_come_from_the_address_that_was_asked(string listening, params string[] asked)
    {
        Assert.NotNull(_registry);
        var endpoint = new IPEndPoint(IPAddress.Parse(listening), Ports.Take(1)[0]);
        await using var server = new DnsServer(_registry, endpoint, _time, NullLogger.Instance);
        server.Listen();
        server.Start();
        foreach (var address in asked.Concat(asked).Select(IPAddress.Parse))
        {
            using var client = new UdpClient(address.AddressFamily);
            await client.SendAsync(_query, new IPEndPoint(address, endpoint.Port));
            var answer = await client.ReceiveAsync();
            Assert.Equal((address, 0), (answer.RemoteEndPoint.Address, DnsMessage.Read(answer.Buffer).Code));
        }

        await using var other = new DnsServer(_registry, endpoint, _time, NullLogger.Instance);
        Assert.Equal(SocketError.AddressAlreadyInUse, Assert.Throws<SocketException>(other.Listen).SocketErrorCode);
    }

    [Fact]
    public async Task A_connection_can_have_many_queries_in_any_pieces()
    {
        using var client = await ConnectAsync();
        byte[] message = [0, (byte)_query.Length, .. _query];
        var stream = client.GetStream();
        await stream.WriteAsync((byte[])[.. message, .. message, .. message[..9]]);
        await ReadAsync(stream);
        await ReadAsync(stream);
        await stream.WriteAsync(message.AsMemory(9));
        await ReadAsync(stream);
    }

    [Theory]
    [InlineData(0x10, 0x01)]
    [InlineData(0xFF, 0xFF)]
    [InlineData(0, 3)]
    public async Task A_wrong_length_ends_the_connection(byte high, byte low)
    {
        using var client = await ConnectAsync();
        await client.GetStream().WriteAsync((byte[])[high, low, 1, 2, 3]);
        Assert.True(await IsClosedAsync(client));
    }

    [Fact]
    public async Task Silent_clients_lose_their_connections_to_those_that_wait()
    {
        var silent = new List<TcpClient>();
        for (var i = 0; i < DnsServer.ConnectionsMax; i++)
        {
            silent.Add(await ConnectAsync());
        }

        using var client = await ConnectAsync();
        await client.GetStream().WriteAsync((byte[])[0, (byte)_query.Length, .. _query]);
        var answer = ReadAsync(client.GetStream());
        Assert.False(answer.IsCompleted);
        await _time.ElapseAsync(_idleMax);
        await answer;
        silent.ForEach(one => one.Dispose());
    }

    [Fact]
    public async Task An_address_that_is_in_use_is_an_error()
    {
        Assert.NotNull(_registry);
        await using var other = ServerOf(_registry);
        Assert.Equal(SocketError.AddressAlreadyInUse, Assert.Throws<SocketException>(other.Listen).SocketErrorCode);
    }

    [Theory]
    [InlineData(SocketType.Dgram)]
    [InlineData(SocketType.Stream)]
    public async Task A_query_that_fails_is_logged_and_the_next_one_is_answered(SocketType kind)
    {
        // Without a registry, each query for the zone throws an exception.
        var responder = new DnsResponder(new DnsZone(null!));
        using var lines = new LogLines();
        using var stop = new CancellationTokenSource();
        using var socket = new Socket(AddressFamily.InterNetwork, kind, ProtocolType.Unspecified);
        using var connections = new DnsConnections(responder, _time, lines);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var isStream = kind == SocketType.Stream;
        if (isStream)
        {
            socket.Listen();
        }

        var serving = isStream
            ? connections.ServeAsync(socket, stop.Token)
            : new DnsDatagrams(responder, TimeProvider.System, lines).ServeAsync(socket, stop.Token);

        using var failing = await SendAsync(_query);
        await lines.WhenAsync("DNS query has failed");
        using var next = await SendAsync(DnsMessage.Query("x.example", DnsType.A));
        Assert.True(await next.ReceiveAsync(new byte[DnsServer.QueryBytesMax]) > 0);
        await stop.CancelAsync();
        await serving;

        async Task<Socket> SendAsync(byte[] query)
        {
            var client = new Socket(AddressFamily.InterNetwork, kind, ProtocolType.Unspecified);
            await client.ConnectAsync(socket.LocalEndPoint!);
            await client.SendAsync(isStream ? [0, (byte)query.Length, .. query] : query);
            return client;
        }
    }

    private DnsServer ServerOf(Registry.RegistryFollower registry) =>
        new(registry, _endpoint, _time, NullLogger.Instance);

    private async Task<TcpClient> ConnectAsync()
    {
        var client = new TcpClient();
        await client.ConnectAsync(_endpoint);
        return client;
    }

    private static async Task ReadAsync(NetworkStream stream)
    {
        var length = new byte[2];
        await stream.ReadExactlyAsync(length);
        var answer = new byte[(length[0] << 8) | length[1]];
        await stream.ReadExactlyAsync(answer);
        Assert.Equal("orders.service.sampan A 10.0.0.7", DnsMessage.Read(answer).Sections[0].Single());
    }

    private static async Task<bool> IsClosedAsync(TcpClient client)
    {
        try
        {
            return await client.GetStream().ReadAsync(new byte[1]) == 0;
        }
        catch (IOException)
        {
            // The server has closed the connection before it read everything.
            return true;
        }
    }
}
