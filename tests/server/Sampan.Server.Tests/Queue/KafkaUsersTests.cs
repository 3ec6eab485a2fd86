using System.Net;
using System.Text;
using Confluent.Kafka;
using Google.Protobuf;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Etcd;
using Sampan.Queue.Kafka;
using Sampan.Queue.Kafka.Connections;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Metadata = Grpc.Core.Metadata;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: etcd's users and the certificates of the client port also protect the Kafka port.</summary>
[Trait("Level", "Slow")]
public sealed class KafkaUsersTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-kafka-users-").FullName;

    [Fact]
    public async Task A_client_must_log_in_and_then_has_the_rights_of_its_user()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var early = new KafkaSocket(member);
        await early.CallAsync("3 1 #2 'orders 'secrets");
        var root = await EnableUsersAsync(member);
        await AssertClosesAsync(early, "3 1 #0");

        // The member closes the connection without waiting for the promised bytes.
        using var large = new KafkaSocket(member);
        await large.SendAsync([], KafkaConnection.SmallRequestBytesMax + 1);
        Assert.Null(await large.ReceiveAsync());
        using var wrong = new KafkaSocket(member);
        Assert.Equal(KafkaError.UnsupportedSaslMechanism, (KafkaError)(await wrong.CallAsync("17 1 'X")).ReadInt16());
        Assert.Equal(KafkaError.SaslAuthenticationFailed, await LogInAsync(wrong, "\0ann\0wrong"));
        Assert.Null(await wrong.ReceiveAsync());
        using var acting = new KafkaSocket(member);
        Assert.Equal(KafkaError.SaslAuthenticationFailed, await LogInAsync(acting, "root\0ann\0secret"));

        using var ann = new KafkaSocket(member);
        Assert.Equal(KafkaError.None, await LogInAsync(ann, "\0ann\0secret"));
        Assert.Equal((KafkaError.None, 0), await ann.ProduceAsync("orders"));
        Assert.Equal(KafkaError.TopicAuthorizationFailed, (await ann.ProduceAsync("secrets")).Error);
        Assert.Equal(-1, (await ann.CallAsync("3 1 #-1")).Rest.Span.IndexOf("secrets"u8));

        // Each response has the error 29 after the name of the topic, or after the number of its partition.
        string[] refused =
        [
            "1 4 i-1 i0 i0 i999 b0 #1 'orders #1 i0 l0 i999", "21 0 #1 'orders #1 i0 l1 i0",
            "2 1 i-1 #1 'secrets #1 i0 l-1", "19 0 #1 'more i1 h1 #0 #0 i0", "20 0 #1 'orders i0",
            "37 0 #1 'orders i9 #0 i0 b0", "33 0 #1 b2 'orders #0 b0", "44 0 #1 b2 'orders #0 b0",
            "32 0 #1 b2 'secrets #0", "23 0 #1 'secrets #1 i0 i0",
        ];
        foreach (var request in refused)
        {
            Assert.True((await ann.CallAsync(request)).Rest.Span.IndexOf((byte[])[0, 29]) >= 0, request);
        }

        Assert.Contains("user ann at 127.0.0.1 was denied DeleteTopics for orders", member.Lines.All);
        Assert.DoesNotContain(member.Lines.All, line => line.Contains(" requested ", StringComparison.Ordinal));
        await member.CallAsync<AuthUserDeleteRequest, AuthUserDeleteResponse>(new() { Name = "ann" }, root);
        await AssertClosesAsync(ann, "3 1 #0");
    }

    [Fact]
    public async Task A_user_cannot_use_the_producer_ID_of_another()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();

        // A producer keeps its ID when the users are enabled.
        using var early = new KafkaSocket(member);
        await LogInAsync(early, "\0ann\0secret");
        await early.CreateTopicAsync("orders");
        var id = await early.InitProducerAsync();
        await EnableUsersAsync(member);
        using var ann = new KafkaSocket(member);
        using var bob = new KafkaSocket(member);
        await LogInAsync(ann, "\0ann\0secret");
        await LogInAsync(bob, "\0bob\0secret");
        Assert.Equal((KafkaError.None, 0), await ann.ProduceAsync("orders", KafkaFrames.BatchOf(id, 0)));

        // These would return ann's offset, make her next batch count as a retry, and fence her.
        foreach (var (sequence, epoch) in new (int, short)[] { (0, 0), (1, 0), (0, 1) })
        {
            var batch = KafkaFrames.BatchOf(id, sequence, epoch);
            Assert.Equal((KafkaError.ClusterAuthorizationFailed, -1), await bob.ProduceAsync("orders", batch));
        }

        var own = await bob.InitProducerAsync();
        Assert.Equal((KafkaError.None, 1), await bob.ProduceAsync("orders", KafkaFrames.BatchOf(own, 0)));
        Assert.Equal((KafkaError.None, 2), await ann.ProduceAsync("orders", KafkaFrames.BatchOf(id, 1)));
    }

    [Theory]
    [InlineData("17 1 'PLAIN", "\0ann\0hunter2")]
    [InlineData("17 1 'PLAIN", "\0[\u001b[2J\nann\0hunter2")]
    [InlineData("17 1 'PLAIN", "ann:hunter2")]
    [InlineData("17 1 'SCRAM-SHA-256", "\0ann\0hunter2")]
    [InlineData("17 0 'PLAIN", "\0ann\0hunter2")]
    public async Task A_refused_login_shows_its_password_nowhere(string handshake, string login)
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        await EnableUsersAsync(member);
        using var socket = new KafkaSocket(member);
        await socket.CallAsync(handshake);
        var message = Encoding.UTF8.GetBytes(login);
        await socket.SendAsync(handshake is "17 0 'PLAIN" ? message : KafkaFrames.Request("36 0 *", message));

        Assert.Equal(-1, (await socket.ReceiveAsync()).AsSpan().IndexOf("hunter2"u8));
        await member.Lines.WhenAsync("Kafka connections closed");
        Assert.All(member.Lines.All, line => Assert.DoesNotMatch(@"hunter2|secret|\p{Cc}", line));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("127.0.0.2")]
    [InlineData("127.0.0.1")]
    public async Task A_client_logs_in_over_TLS_and_a_plain_one_needs_a_plain_URL_at_its_address(string? plainHost)
    {
        using var files = new TlsFiles(_folder);
        var port = Ports.Take(1)[0];
        var options = files.OptionsOf(
            1,
            ("client-cert-auth", "false"), ("trusted-ca-file", string.Empty),
            ("listen-kafka-address", $"127.0.0.1:{port}"), ("advertise-kafka-address", $"localhost:{port}"))[0];
        IPEndPoint[] plainUrls = plainHost is null ? [] : [new(IPAddress.Parse(plainHost), Ports.Take(1)[0])];
        options = options with
        {
            ClientEndpoints = [.. options.ClientEndpoints.Select(Loopback), .. plainUrls],
            TlsClientEndpoints = [.. options.TlsClientEndpoints.Select(Loopback)],
            PeerEndpoint = Loopback(options.PeerEndpoint),
        };
        await using var member = await new TestStore(options, tls: files.Client(null)).StartAsync();
        await EnableUsersAsync(member);
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig
        {
            BootstrapServers = $"localhost:{port}",
            BrokerAddressFamily = BrokerAddressFamily.V4,
            SecurityProtocol = SecurityProtocol.SaslSsl,
            SslCaLocation = files.AuthorityPath,
            SaslMechanism = SaslMechanism.Plain,
            SaslUsername = "root",
            SaslPassword = "secret",
        }).SetLogHandler((_, _) => { }).Build();

        Assert.Equal(0, (await producer.ProduceAsync("orders", new() { Value = "2 apples" })).Offset.Value);
        using var plain = new KafkaSocket(member);
        if (plainHost is "127.0.0.1")
        {
            Assert.Equal(KafkaError.None, await LogInAsync(plain, "\0root\0secret"));
            return;
        }

        await AssertClosesAsync(plain, "18 0");
        await member.Lines.WhenAsync("the port uses TLS");

        static IPEndPoint Loopback(IPEndPoint any) => new(IPAddress.Loopback, any.Port);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static async Task AssertClosesAsync(KafkaSocket socket, string request)
    {
        await socket.SendAsync(KafkaFrames.Request(request));
        Assert.Null(await socket.ReceiveAsync());
    }

    private static async Task<KafkaError> LogInAsync(KafkaSocket socket, string message)
    {
        await socket.CallAsync("17 1 'PLAIN");
        return (KafkaError)(await socket.CallAsync("36 0 *", Encoding.UTF8.GetBytes(message))).ReadInt16();
    }

    // The users ann and bob may only send to orders. Returns the headers for requests of root.
    private static async Task<Metadata> EnableUsersAsync(TestStore member)
    {
        await member.PutAsync("leader", "elected");
        foreach (var name in new[] { "root", "ann", "bob" })
        {
            await member.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = name, Password = "secret" });
            await member.CallAsync<AuthRoleAddRequest, AuthRoleAddResponse>(new() { Name = name });
            await member.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
                new() { User = name, Role = name });
        }

        var key = ByteString.CopyFromUtf8("/sampan/messages/orders");
        await member.CallAsync<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>(
            new() { Name = "ann", Perm = new Permission { PermType = Permission.Types.Type.Write, Key = key } });
        await member.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new() { User = "bob", Role = "ann" });
        await member.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
        var login = await member.CallAsync<AuthenticateRequest, AuthenticateResponse>(
            new() { Name = "root", Password = "secret" });
        return [new Metadata.Entry("token", login.Token)];
    }
}
