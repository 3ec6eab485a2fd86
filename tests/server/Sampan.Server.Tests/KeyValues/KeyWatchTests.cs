using System.CommandLine;
using System.Text;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Cli.Commands;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Robustness.Tests.Transactions;
using Sampan.TestClusters;
using Sampan.Watches;
using Sampan.Wire;
using WatchRequest = Sampan.Wire.WatchRequest;
using WatchResponse = Sampan.Wire.WatchResponse;

namespace Sampan.Server.Tests.KeyValues;

/// <summary>Purpose: clients, other languages and the CLI watch the keys of a member, within their rights.</summary>
[Trait("Level", "Slow")]
public sealed class KeyWatchTests : IDisposable
{
    private const ulong Placement = 1UL << 32;

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-watch-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_watch_needs_the_permission_for_its_keys_as_long_as_it_runs()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await UserSessionTests.AddUsersAsync(store);
        using var root = UserSessionTests.Connect(store, "root");
        using var bob = UserSessionTests.Connect(store, "bob");
        await TwoRegions.SplitAsync(root, "alice/secret");
        await using var watch = bob.KeyValues().WatchPrefixAsync("bob/").GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());
        using var stream = Watch(store, "bob/", isPrefix: true);
        Assert.Equal("bob0", (await NextAsync(stream)).Scan.End.ToStringUtf8());

        // Each value fills a page.
        foreach (var key in "abcde")
        {
            await root.KeyValues().PutAsync($"bob/{key}", new byte[1 << 20]);
        }

        for (var left = 5; left > 0; left -= watch.Current.Written.Count)
        {
            Assert.True(await watch.MoveNextAsync());
            Assert.Single(watch.Current.Written);
            Assert.Single((await NextAsync(stream)).Written);
        }

        await root.KeyValues().DeleteAsync("bob/a");
        Assert.Equal("bob/a", Assert.Single((await NextAsync(stream)).Deleted).ToStringUtf8());
        var refusal = await PollAsync(store, Placement + 1);
        Assert.NotEmpty(refusal);
        Assert.DoesNotContain("secret", refusal, StringComparison.Ordinal);
        await AssertEndsAsync(StatusCode.PermissionDenied, PollAsync(store, Placement));
        using var foreign = Watch(store, "alice/", isPrefix: true);
        await AssertEndsAsync(StatusCode.PermissionDenied, NextAsync(foreign));
        using var empty = Watch(store, string.Empty, isPrefix: false);
        await AssertEndsAsync(StatusCode.InvalidArgument, NextAsync(empty));

        var login = await store.CallAsync<AuthenticateRequest, AuthenticateResponse>(
            new() { Name = "root", Password = "pw" });
        await store.CallAsync<AuthUserRevokeRoleRequest, AuthUserRevokeRoleResponse>(
            new() { Name = "bob", Role = "bob" }, [new("token", login.Token)]);

        await AssertEndsAsync(StatusCode.PermissionDenied, NextAsync(stream));
        var failure = await Assert.ThrowsAsync<RaftException>(() => watch.MoveNextAsync().AsTask());
        Assert.Equal(RaftErrorCode.AccessDenied, failure.Code);
    }

    [Fact]
    public async Task The_command_prints_the_keys_and_their_changes()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        using var client = TwoRegions.Connect(store.Options.ClientUrls);
        await client.KeyValues().PutAsync("k/1", "a\tb");
        using var stop = new CancellationTokenSource();
        await using var ofKey = new Lines();
        await using var ofPrefix = new Lines();
        Task<int>[] commands = [RunAsync(ofKey, "k/2"), RunAsync(ofPrefix, "k/", "--prefix")];
        await ofKey.ExpectAsync("delete\tk/2");
        await ofPrefix.ExpectAsync("scan\tk/\tk0", "put\tk/1\ta\\x09b");

        await client.KeyValues().WriteAsync(KeyWrite.Put("k/2", "c"), KeyWrite.Delete("k/1"));

        await ofKey.ExpectAsync("put\tk/2\tc");
        await ofPrefix.ExpectAsync("put\tk/2\tc", "delete\tk/1");
        await stop.CancelAsync();
        Assert.All(await Task.WhenAll(commands), code => Assert.Equal(130, code));

        Task<int> RunAsync(Lines lines, params string[] arguments) => SampanCommand.RunAsync(
            ["kv", "watch", .. arguments, "--endpoints", store.Options.ClientUrls[0]],
            new InvocationConfiguration { Output = lines, Error = lines, ProcessTerminationTimeout = null },
            stop.Token);
    }

    private static async Task AssertEndsAsync(StatusCode expected, Task call) =>
        Assert.Equal(expected, (await Assert.ThrowsAsync<RpcException>(() => call)).StatusCode);

    private static Metadata LoginOf(string user) =>
        [new("authorization", $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:pw"))}")];

    private static AsyncServerStreamingCall<WatchResponse> Watch(TestStore store, string key, bool isPrefix) =>
        store.Channel.CreateCallInvoker().AsyncServerStreamingCall(
            UserSessionTests.MethodOf<WatchRequest, WatchResponse>(MethodType.ServerStreaming, "sampan.v1.Kv/Watch"),
            host: null,
            new CallOptions(LoginOf("bob")),
            new WatchRequest { Key = ByteString.CopyFromUtf8(key), IsPrefix = isPrefix });

    private static async Task<WatchResponse> NextAsync(AsyncServerStreamingCall<WatchResponse> call) =>
        await call.ResponseStream.ReadAllAsync().FirstAsync(response => response.CalculateSize() > 0);

    private static async Task<string> PollAsync(TestStore store, ulong group)
    {
        var poll = new WatchPoll(Base.KeyRange.Prefix("bob/"u8.ToArray()), Cursor: default).Encode();
        var response = await new Groups.GroupsClient(store.Channel)
            .PollAsync(new PollRequest { Group = group, Poll = ByteString.CopyFrom(poll) }, LoginOf("bob"));
        return Encoding.Latin1.GetString(PollAnswer.Decode(response.Answer.Memory).Refusal.Span);
    }

    private sealed class Lines : StringWriter
    {
        private readonly Channel<string?> _lines = Channel.CreateUnbounded<string?>();

        public override void WriteLine(string? value) => _lines.Writer.TryWrite(value);

        public override Task WriteLineAsync(string? value) => _lines.Writer.WriteAsync(value).AsTask();

        public async Task ExpectAsync(params string[] lines)
        {
            foreach (var line in lines)
            {
                Assert.Equal(line, await _lines.Reader.ReadAsync());
            }
        }
    }
}
