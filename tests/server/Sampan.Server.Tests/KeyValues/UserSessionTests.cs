using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Etcd.Machine.Backup;
using Sampan.Etcd.Machine.Tests.Backup;
using Sampan.Etcd.Machine.Users;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Etcd;
using Sampan.Robustness.Tests.Transactions;
using Sampan.Server.KeyValues;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.Wire;

namespace Sampan.Server.Tests.KeyValues;

/// <summary>Purpose: the results that a region stores for a session belong to the user who opened it.</summary>
public sealed class UserSessionTests : IDisposable
{
    private const ulong Placement = 1UL << 32;
    private const ulong Region = Placement + 1;
    private const byte UnknownSession = 3;
    private const byte DescribeKind = 3;

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-sessions-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Expiring_puts_counts_and_backups_need_the_rights_for_all_their_keys()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await AddUsersAsync(store);
        using var client = Connect(store, "bob");
        var keys = client.KeyValues();
        await keys.PutAsync("bob/1", "1", TimeSpan.FromDays(1));

        Task[] refused =
        [
            keys.PutAsync("alice/1", "1", TimeSpan.FromDays(1)).AsTask(), keys.GetAsync(["bob/1", "alice/1"]),
            keys.CountAsync(string.Empty).AsTask(), keys.ScanKeysAsync("alice/").CountAsync().AsTask(),
            keys.SetRuleAsync(new("bob/")), client.Group(0).ReadBackupAsync().CountAsync().AsTask(),
        ];

        await keys.PutAsync("bob/2", "2");
        Assert.Equal(2, await keys.CountAsync("bob/"));
        await Assert.AllAsync(refused, async call => Assert.Equal(
            RaftErrorCode.AccessDenied, (await Assert.ThrowsAsync<RaftException>(() => call)).Code));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Ranges_in_transactions_and_snapshots_need_the_rights_for_all_their_keys()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await AddUsersAsync(store, ("alice/r", Permission.Types.Type.Read));
        using var root = Connect(store, "root");
        await TwoRegions.SplitAsync(root, "bob/m");
        string[] stored = ["alice/r", "bob/a", "bob/z"];
        await root.KeyValues().WriteAsync([.. stored.Select(key => KeyWrite.Put(key, "1"))]);
        using var client = Connect(store, "bob");
        var keys = client.KeyValues();

        Task[] refused =
        [
            keys.CountAsync("alice/r", "bob/b", ReadConsistency.Snapshot).AsTask(),
            keys.TransactAsync(transaction => transaction.CountAsync("alice/").AsTask()),
            keys.TransactAsync(transaction => transaction.DeleteRangeAsync("alice/r", "alice/r\0").AsTask()),
        ];
        await Assert.AllAsync(refused, async call => Assert.Equal(
            RaftErrorCode.AccessDenied, (await Assert.ThrowsAsync<RaftException>(() => call)).Code));

        Assert.Equal(1, await keys.CountAsync("alice/r", "alice/r\0", ReadConsistency.Snapshot));
        Assert.Equal(2, await keys.CountAsync("bob/", ReadConsistency.Snapshot));
        Assert.Equal(2, await keys.TransactAsync(transaction => transaction.DeletePrefixAsync("bob/").AsTask()));
        Assert.Equal(1, await root.KeyValues().CountAsync(string.Empty));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Message_of_a_write_needs_the_right_for_its_topic()
    {
        var options = TestStore.OptionsOf(1, _folder, ("listen-kafka-address", $"127.0.0.1:{Ports.Take(1)[0]}"));
        await using var store = await new TestStore(options[0]).StartAsync();
        string[] rights =
        [
            "/sampan/messages/own", "/sampan/topics/own", "/sampan/messages/missing", "/sampan/messages/sampan.delayed",
            "sampan-outbox/0000000000000000001",
        ];
        await AddUsersAsync(store, [.. rights.Select(key => (key, Permission.Types.Type.Write))]);
        using var root = Connect(store, "root");
        using var bob = Connect(store, "bob");
        await root.KeyValues().WriteAsync(KeyWrite.Send("foreign", "k", "1"));
        await TwoRegions.SplitAsync(root, "c");
        (KeyWrite Write, string Reason)[] refused =
        [
            (KeyWrite.Send("foreign", "k", "1"), "the permission to write /sampan/messages/foreign"),
            (KeyWrite.Send("missing", "k", "1"), "the cluster does not create it for this user"),
            (KeyWrite.Send("sampan.delayed", "k", "1"), "may not send to the topic \"\""),
            (KeyWrite.Put(rights[^1], "forged"), "this needs the role root"),
        ];

        // The refusals can share a batch with this write.
        var allowed = bob.KeyValues().WriteAsync(KeyWrite.Add("bob/n", 1), KeyWrite.Send("own", "k", "1")).AsTask();
        await Task.WhenAll(refused.Select(async one => Assert.Contains(
            one.Reason,
            (await Assert.ThrowsAsync<RaftException>(
                () => bob.KeyValues().WriteAsync(KeyWrite.Add("bob/n", 10), one.Write).AsTask())).Message,
            StringComparison.Ordinal)));

        await allowed;
        Assert.Equal(1, await bob.KeyValues().AddAsync("bob/n", 0));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Write_across_regions_needs_the_rights_for_all_its_keys()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await AddUsersAsync(store, ("alice/r", Permission.Types.Type.Read), ("alice/w", Permission.Types.Type.Write));
        using var root = Connect(store, "root");
        await TwoRegions.SplitAsync(root, "b");
        (string Key, Update Update, KeyWrite Write, bool IsAllowed)[] cases =
        [
            ("alice/r", new() { Check = true, IfAtMost = 0 }, KeyWrite.Check("alice/r").IfAtMost(0), true),
            ("alice/w", new() { Add = 1 }, KeyWrite.Add("alice/w", 1), true),
            ("alice/r", new() { Add = 1 }, KeyWrite.Add("alice/r", 1), false),
            ("alice/w", new() { Check = true }, KeyWrite.Check("alice/w"), false),
            ("alice/w", new() { Add = 1, IfAtLeast = 0 }, KeyWrite.Add("alice/w", 1).IfAtLeast(0), false),
            ("alice/x", new() { Delete = true }, KeyWrite.Delete("alice/x"), false),
        ];

        foreach (var (key, update, write, isAllowed) in cases)
        {
            var request = new WriteRequest();
            request.Operations.Add(new Operation { Key = ByteString.CopyFromUtf8(key), Update = update });
            var called = await Record.ExceptionAsync(
                () => CallAsync<WriteRequest, WriteResponse>(store, "bob", "Kv/Write", request));
            Assert.Equal(isAllowed ? null : StatusCode.PermissionDenied, ((RpcException?)called)?.StatusCode);

            // A new client chooses the first key that it changes as the home.
            await using var client = Connect(store, "bob");
            await client.KeyValues().GetAsync("bob/n");
            var own = KeyWrite.Add("bob/n", 1);
            foreach (var writes in (KeyWrite[][])[[write, own], [own, write]])
            {
                var sent = await Record.ExceptionAsync(() => client.KeyValues().WriteAsync(writes).AsTask());
                Assert.Equal(isAllowed ? null : RaftErrorCode.AccessDenied, ((RaftException?)sent)?.Code);
            }
        }

        var all = await root.KeyValues().ScanAsync(string.Empty).Select(one => $"{one.Key}={one.Value}").ToListAsync();
        Assert.Equal("alice/w=3 bob/n=4", string.Join(' ', all));
        var microseconds = (ulong)TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() * 1000;
        await ProposeAsync(store, "bob", Resolve(microseconds));
        await ProposeAsync(store, "root", Resolve(3 * microseconds));
        var refusal = await Assert.ThrowsAsync<RpcException>(
            () => ProposeAsync(store, "bob", Resolve(3 * microseconds)));
        Assert.Contains("has a revision above", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task User_sees_only_its_own_keys_in_routes_and_answers()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await AddUsersAsync(store);
        using var root = Connect(store, "root");
        await TwoRegions.SplitAsync(root, "alice/secret");
        var routes = ByteString.CopyFromUtf8("\u0001\u000bread-routes{\"Since\":0}");
        var describe = ByteString.CopyFrom(1, 2, 1, DescribeKind);
        var encoded = Convert.ToBase64String("alice/secret"u8);

        foreach (var user in (string[])["alice", "bob"])
        {
            var session = BinaryPrimitives.ReadUInt64LittleEndian((await ProposeAsync(store, user, [1])).AsSpan(1));
            var refused = await ProposeAsync(store, user, Put(session, number: 1, $"{user}/z", "1"));
            var batch = new BatchRequest();
            batch.Items.Add(new BatchItem { Group = Region, Request = describe, IsQuery = true });
            var described = await CallAsync<BatchRequest, BatchResponse>(store, user, "Groups/Batch", batch);
            var read = await CallAsync<ReadRequest, ReadResponse>(
                store, user, "Groups/Read", new() { Group = Placement, Query = routes });
            bool[] seen =
            [
                refused.AsSpan().IndexOf("secret"u8) >= 0, described.Answers[0].Result.Span.IndexOf("secret"u8) >= 0,
                read.Answer.ToStringUtf8().Contains(encoded, StringComparison.Ordinal),
            ];
            Assert.All(seen, isSeen => Assert.Equal(user is "alice", isSeen));
        }

        // The record of a sequence is outside of the user's permissions.
        using var bob = Connect(store, "bob");
        await bob.KeyValues().NextAsync("bob/n");
        Assert.Equal(0, await bob.KeyValues().DeletePrefixAsync("bob/"));
        await Assert.ThrowsAsync<RaftException>(() => bob.KeyValues().GetAsync("sampan-sequence/alice/n").AsTask());
        foreach (var prefix in (string[])["sampan-sequence/alice/", "sampan-sequence/bo", "sampan-sequence/"])
        {
            var denial = await Assert.ThrowsAsync<RaftException>(
                async () => await bob.KeyValues().DeletePrefixAsync(prefix));
            Assert.Equal(RaftErrorCode.AccessDenied, denial.Code);
        }

        Assert.Equal(1, await bob.KeyValues().DeletePrefixAsync("sampan-sequence/bob/"));
        Assert.Equal(1, await bob.KeyValues().DeletePrefixAsync("bob/"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Level", "Slow")]
    public async Task Session_of_another_user_is_unknown(bool isBatch)
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await AddUsersAsync(store);
        await WriteAsync(store, "root", "alice/n");
        var (alice, root) = (await OpenAsync("alice"), await OpenAsync("root"));
        await SendAsync("alice", Put(alice, number: 1, "alice/n", "4711"));
        var write = Put(alice, number: 2, "alice/n", "new");
        var result = await SendAsync("alice", write);
        Assert.Contains("4711", Encoding.Latin1.GetString(result), StringComparison.Ordinal);

        // The sessions of root have their positions in the log as IDs, so those of alice and the server are lower.
        ulong[] others = [alice, .. Enumerable.Range(1, (int)root).Select(index => (ulong)index)];
        foreach (var session in others)
        {
            var repeated = await SendAsync("bob", Put(session, number: 2, "bob/x", "1"));
            var advanced = await SendAsync("bob", Put(session, number: 900, "bob/x", "1", unanswered: 900));
            Assert.Equal([UnknownSession], repeated);
            Assert.Equal([UnknownSession], advanced);
        }

        // The session has not advanced, so a retry still gets its result.
        Assert.Equal(result, await SendAsync("alice", write));

        async Task<ulong> OpenAsync(string user) =>
            BinaryPrimitives.ReadUInt64LittleEndian((await SendAsync(user, [1])).AsSpan(1));

        async Task<byte[]> SendAsync(string user, byte[] command)
        {
            var batch = new BatchRequest();
            batch.Items.Add(new BatchItem { Group = Region, Request = ByteString.CopyFrom(command) });
            return isBatch
                ? (await CallAsync<BatchRequest, BatchResponse>(store, user, "Groups/Batch", batch))
                    .Answers[0].Result.ToByteArray()
                : await ProposeAsync(store, user, command);
        }
    }

    /// <summary>A snapshot file lacks the key of the cipher, and a client with a password never logs in.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task Session_in_a_restored_cluster_outlasts_a_restart()
    {
        var options = await RestoreAsync();
        byte[] write, result;
        await using (var store = await new TestStore(options).StartAsync())
        {
            await WriteAsync(store, "root", "bob/n");
            var opened = await ProposeAsync(store, "bob", [1]);
            write = Put(BinaryPrimitives.ReadUInt64LittleEndian(opened.AsSpan(1)), number: 1, "bob/n", "7");
            result = await ProposeAsync(store, "bob", write);
            Assert.NotEqual(UnknownSession, result[0]);
        }

        await using var restarted = await new TestStore(options).StartAsync();
        await WriteAsync(restarted, "root", "bob/n");
        Assert.Equal(result, await ProposeAsync(restarted, "bob", write));
    }

    /// <summary>Each member creates its own cipher. In another group, a position is another session.</summary>
    [Fact]
    public void Id_is_valid_on_all_members_for_one_user_group_and_recovery_generation()
    {
        var (key, alice) = (new byte[32], AuthUser.Create("alice", default, credentialRevision: 5));
        var opened = new SessionCipher(key, alice, 0).Encrypt(Region, ByteString.CopyFrom(6, 7, 0, 0, 0, 0, 0, 0, 0));
        var command = ByteString.CopyFrom(Put(BinaryPrimitives.ReadUInt64LittleEndian(opened.Span[1..]), 1, "k", "v"));

        Assert.Equal(Put(7, 1, "k", "v"), new SessionCipher(key, alice, 0).Decrypt(Region, command).ToByteArray());
        ByteString[] others =
        [
            new SessionCipher(key, alice, 0).Decrypt(Region + 1, command),
            new SessionCipher(key, alice, 1).Decrypt(Region, command),
            new SessionCipher(key, AuthUser.Create("bob", default, 5), 0).Decrypt(Region, command),
            new SessionCipher(key, AuthUser.Create("alice", default, 9), 0).Decrypt(Region, command),
            new SessionCipher("another key"u8.ToArray(), alice, 0).Decrypt(Region, command),
        ];
        Assert.All(others, other => Assert.True(BinaryPrimitives.ReadUInt64LittleEndian(other.Span[1..]) > 1UL << 48));
    }

    [Theory]
    [InlineData("\u0011are-kept-together{\"First\":\"YQ==\",\"Last\":\"Yg==\"}", "\0false")]
    [InlineData("\u0013read-sequence-floor{}", "\0null")]
    [Trait("Level", "Slow")]
    public async Task User_learns_what_the_client_needs_from_the_placement(string question, string answer)
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await AddUsersAsync(store);
        await WriteAsync(store, "bob", "bob/2", "bob/1");

        var query = ByteString.CopyFromUtf8($"\u0001{question}");
        var read = await CallAsync<ReadRequest, ReadResponse>(
            store, "bob", "Groups/Read", new() { Group = Placement, Query = query, IsLocal = true });

        Assert.Equal(answer, read.Answer.ToStringUtf8());
    }

    private async Task<ServerOptions> RestoreAsync()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await AddUsersAsync(store);
        var login = await store.CallAsync<AuthenticateRequest, AuthenticateResponse>(
            new() { Name = "root", Password = "pw" });
        using var call = store.Channel.CreateCallInvoker().AsyncServerStreamingCall(
            MethodOf<SnapshotRequest, SnapshotResponse>(
                MethodType.ServerStreaming, "etcdserverpb.Maintenance/Snapshot"),
            host: null,
            new CallOptions([new Metadata.Entry("token", login.Token)]),
            new SnapshotRequest());
        var parts = await call.ResponseStream.ReadAllAsync().ToListAsync();
        var state = RestoredState.Read(new MemoryBackup([.. parts.SelectMany(part => part.Blob)]));

        var options = TestStore.OptionsOf(1, Path.Combine(_folder, "restored"))[0];
        var flags = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["name"] = options.Self.Name,
            ["data-dir"] = options.DataPath,
            ["initial-advertise-peer-urls"] = $"http://{options.Self.PeerUrl.Authority}",
            ["initial-cluster-token"] = "restored",
        };
        var member = InitialMember.From(
            Settings.Gather(flags, new Dictionary<string, string>(StringComparer.Ordinal), filePath: null));
        new MemberRestore(new OsFileSystem(), member).Run(state, new byte[32], raisedBy: 0);
        return InitialMember.Fit(options, "restored", new OsFileSystem());
    }

    private static async Task<byte[]> ProposeAsync(TestStore store, string user, byte[] command) =>
        (await CallAsync<ProposeRequest, ProposeResponse>(
            store, user, "Groups/Propose", new() { Group = Region, Command = ByteString.CopyFrom(command) }))
        .Result.ToByteArray();

    internal static SampanClient Connect(TestStore store, string user) => new(new SampanClientOptions
    {
        Addresses = [.. store.Options.ClientUrls],
        UserName = user,
        Password = "pw",
        RequestTimeout = TimeSpan.FromMinutes(3),
    });

    // The step that resolves the key "k" of the write 1.
    private static byte[] Resolve(ulong revision) =>
    [
        .. Put(session: 9999, number: 1, "k", "v")[..25], 2, 1, 12, 1, 0, 0, 0, 5, 1, .. new byte[15 + 4 + 1 + 16],
        .. BitConverter.GetBytes(revision), 0, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, (byte)'k', 0, 0, 0, 0,
    ];

    // A put that returns the previous value, as docs/internals/region-format.md describes it.
    private static byte[] Put(ulong session, ulong number, string key, string value, ulong unanswered = 1) =>
    [
        2, .. BitConverter.GetBytes(session), .. BitConverter.GetBytes(number), .. BitConverter.GetBytes(unanswered),
        2, 1, 1, .. BitConverter.GetBytes(1), 1, 1, 0, .. new byte[12],
        .. BitConverter.GetBytes(key.Length), .. Encoding.UTF8.GetBytes(key),
        .. BitConverter.GetBytes(value.Length), .. Encoding.UTF8.GetBytes(value),
    ];

    // The member waits for the leaders of its new groups.
    private static Task<WriteResponse> WriteAsync(TestStore store, string user, params string[] keys) =>
        CallAsync<WriteRequest, WriteResponse>(store, user, "Kv/Write", new()
        {
            Operations = { keys.Select(key => new Operation { Key = ByteString.CopyFromUtf8(key), Add = 1 }) },
        });

    private static async Task<TResponse> CallAsync<TRequest, TResponse>(
        TestStore store, string user, string method, TRequest request)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var login = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:pw"));
        return await store.Channel.CreateCallInvoker().AsyncUnaryCall(
            MethodOf<TRequest, TResponse>(MethodType.Unary, $"sampan.v1.{method}"),
            host: null,
            new CallOptions([new Metadata.Entry("authorization", $"Basic {login}")]),
            request);
    }

    internal static Method<TRequest, TResponse> MethodOf<TRequest, TResponse>(MethodType type, string path)
        where TRequest : IMessage<TRequest>, new()
        where TResponse : IMessage<TResponse>, new() =>
        new(type, path.Split('/')[0], path.Split('/')[1], Marshal<TRequest>(), Marshal<TResponse>());

    private static Marshaller<TMessage> Marshal<TMessage>()
        where TMessage : IMessage<TMessage>, new() =>
        new(message => message.ToByteArray(), new MessageParser<TMessage>(() => new TMessage()).ParseFrom);

    internal static async Task AddUsersAsync(TestStore store, params (string Key, Permission.Types.Type Type)[] ofBob)
    {
        await store.PutAsync("ready", "yes");
        foreach (var name in (string[])["root", "alice", "bob"])
        {
            await store.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = name, Password = "pw" });
            await store.CallAsync<AuthRoleAddRequest, AuthRoleAddResponse>(new() { Name = name });
            await store.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
                new() { User = name, Role = name });
            await store.CallAsync<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>(new()
            {
                Name = name,
                Perm = new Permission
                {
                    PermType = Permission.Types.Type.Readwrite,
                    Key = ByteString.CopyFromUtf8($"/sampan/kv/{name}/"),
                    RangeEnd = ByteString.CopyFromUtf8($"/sampan/kv/{name}0"),
                },
            });
        }

        foreach (var (key, type) in ofBob)
        {
            var path = key.StartsWith('/') ? key : $"/sampan/kv/{key}";
            var permission = new Permission { PermType = type, Key = ByteString.CopyFromUtf8(path) };
            await store.CallAsync<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>(
                new() { Name = "bob", Perm = permission });
        }

        await store.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
    }
}
