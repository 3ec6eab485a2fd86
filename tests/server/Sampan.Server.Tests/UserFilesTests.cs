using Google.Protobuf;
using Grpc.Core;
using Sampan.Protocol.Etcd;
using Sampan.Server.Users;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests;

/// <summary>Tests the setting <c>users-dir</c>.</summary>
public sealed class UserFilesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-users-").FullName;

    public UserFilesTests()
    {
        Directory.CreateDirectory(Users);
        Write("root", "first\n");
        Write("orders", "second");
        Write("orders.grant", "--send=payments\r\n--keys cache/\r\n");
    }

    private string Users => Path.Combine(_folder, "users");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("--sned=a", "option 1 is '--sned'; it must be one of --send,")]
    [InlineData("--send=a --handle --keys=b", "option 2 is '--handle'")]
    [InlineData("a-password", "option 1 is '...'")]
    [InlineData("--send=a/b", "A name is 'a/b'")]
    [InlineData("--to=absent", "there is no password file absent")]
    public void A_wrong_grant_is_refused(string text, string error)
    {
        Write("orders.grant", text);

        var wrong = Assert.Throws<InvalidDataException>(() => UserFiles.ReadGrants(Users, ["orders"]));

        Assert.StartsWith($"orders.grant: {error}", wrong.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task No_request_is_anonymous_and_the_files_decide_the_passwords()
    {
        var options = TestStore.OptionsOf(3, _folder, ("users-dir", Users));
        await using var first = await new TestStore(options[0]).StartAsync();
        var early = await Assert.ThrowsAsync<RpcException>(() => PutAsync(first, "/sampan/locks/a", null));
        Assert.Contains("waits for its users", early.Status.Detail, StringComparison.Ordinal);

        await using var others = await TestCluster.StartAsync(options[1..]);
        var anonymous = await Assert.ThrowsAsync<RpcException>(() => first.PutAsync("key", "value"));
        Assert.Equal("etcdserver: user name is empty", anonymous.Status.Detail);
        var orders = await LogInAsync(first, "orders", "second");
        await AvailableCall.RunAsync(() => PutAsync(first, "/sampan/kv/cache/a", orders));
        var denied = await Assert.ThrowsAsync<RpcException>(() => PutAsync(first, "/sampan/kv/b", orders));
        Assert.Equal(StatusCode.PermissionDenied, denied.StatusCode);

        Write("root", "third");
        await Task.WhenAny(others.Stores.Append(first).Select(
            store => store.Lines.WhenAsync("changed the password of the user root")));
        var root = await LogInAsync(first, "root", "third");
        await AvailableCall.RunAsync(() => PutAsync(first, "/sampan/kv/cache/a", orders));
        var kept = await Assert.ThrowsAsync<RpcException>(
            () => first.CallAsync<AuthDisableRequest, AuthDisableResponse>(new(), root));
        Assert.Equal(StatusCode.FailedPrecondition, kept.StatusCode);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Wrong_files_prevent_only_the_first_start()
    {
        var options = TestStore.OptionsOf(1, _folder, ("users-dir", Users))[0];
        Write("orders", string.Empty);
        await using (var refused = new TestStore(options))
        {
            var failure = await Assert.ThrowsAsync<ServerFailedException>(refused.StartAsync);
            Assert.Contains("orders must have one line", failure.Message, StringComparison.Ordinal);
        }

        Write("orders", "second");
        await using (var founder = await new TestStore(options).StartAsync())
        {
            await LogInAsync(founder, "orders", "second");
        }

        Write("orders", string.Empty);
        await using var store = await new TestStore(options).StartAsync();
        await LogInAsync(store, "orders", "second");
        await Poll.UntilContainsAsync(
            "users_unusable", () => store.Http.GetStringAsync(new Uri("/problems", UriKind.Relative)));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_watch_ends_when_its_user_loses_a_permission()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder, ("users-dir", Users))[0])
            .StartAsync();
        var (root, orders) = (await LogInAsync(store, "root", "first"), await LogInAsync(store, "orders", "second"));
        using var watch = await WatchAsync(store, orders);
        await store.CallAsync<AuthRoleAddRequest, AuthRoleAddResponse>(new() { Name = "other" }, root);
        await PutAsync(store, "/sampan/locks/orders/a", root);
        Assert.True(await watch.ResponseStream.MoveNext());

        // Wrong files keep the member from granting the role again.
        Write("orders", string.Empty);
        await store.Lines.WhenAsync("the users stay as they are");
        await store.CallAsync<AuthRoleDeleteRequest, AuthRoleDeleteResponse>(new() { Role = "orders" }, root);
        await PutAsync(store, "/sampan/locks/orders/a", root);

        var end = await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext());
        Assert.Equal(StatusCode.Unavailable, end.StatusCode);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task An_anonymous_watch_ends_when_authentication_is_enabled()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await store.PutAsync("key", "value");
        using var watch = await WatchAsync(store, user: null);

        await store.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = "root", Password = "a" });
        await store.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new() { User = "root", Role = "root" });
        await store.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
        await PutAsync(store, "/sampan/locks/orders/a", await LogInAsync(store, "root", "a"));

        await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext());
    }

    [Fact]
    public void The_copies_that_editors_leave_are_no_users()
    {
        Array.ForEach(["root~", "orders.grant.bak", "#root#", "root.orig", ".root.swp"], name => Write(name, "old"));

        Assert.Equal(["orders", "root"], UserFiles.ReadPasswords(Users).Select(user => user.Name));
    }

    [Fact]
    public void A_list_hides_the_other_keys_of_a_secret()
    {
        Write(".users", "orders root");
        Array.ForEach(["alarms.json", "billing", "billing.grant"], name => Write(name, "{\n}"));

        Assert.Equal([("orders", "second"), ("root", "first")], UserFiles.ReadPasswords(Users));
        Assert.Equal("orders", Assert.Single(UserFiles.ReadGrants(Users, ["orders"])).User);
    }

    private static async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(
        TestStore store, Metadata? user)
    {
        var method = new Method<WatchRequest, WatchResponse>(
            MethodType.DuplexStreaming,
            "etcdserverpb.Watch",
            "Watch",
            Marshallers.Create(request => request.ToByteArray(), bytes => WatchRequest.Parser.ParseFrom(bytes)),
            Marshallers.Create(response => response.ToByteArray(), bytes => WatchResponse.Parser.ParseFrom(bytes)));
        var watch = store.Channel.CreateCallInvoker().AsyncDuplexStreamingCall(method, null, new(user));
        await watch.RequestStream.WriteAsync(
            new() { CreateRequest = new() { Key = ByteString.CopyFromUtf8("/sampan/locks/orders/a") } });
        Assert.True(await watch.ResponseStream.MoveNext());
        return watch;
    }

    private static async Task<Metadata> LogInAsync(TestStore store, string name, string password)
    {
        var login = await AvailableCall.RunAsync(
            () => store.CallAsync<AuthenticateRequest, AuthenticateResponse>(
                new() { Name = name, Password = password }));
        return new Metadata { { "token", login.Token } };
    }

    private static Task<PutResponse> PutAsync(TestStore store, string key, Metadata? user) =>
        store.CallAsync<PutRequest, PutResponse>(new() { Key = ByteString.CopyFromUtf8(key) }, user);

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(Users, name), text);
}
