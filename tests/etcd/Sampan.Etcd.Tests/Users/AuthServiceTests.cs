using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Sampan.Etcd.Tests.Fixture;
using Sampan.Grpc;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Tests.Users;

/// <summary>Purpose: clients log in, and their requests are served as their user.</summary>
public sealed class AuthServiceTests
{
    private readonly ServicesUnderTest _services = new(options => options with
    {
        TokenLifetime = TimeSpan.FromMinutes(5),
    });

    [Fact]
    public async Task A_token_is_valid_until_it_expires_or_the_password_changes()
    {
        var root = await EnableAsync();
        (await PutAsync("a")).IsRefused(GrpcStatusCode.InvalidArgument, "etcdserver: user name is empty");
        (await PutAsync("a", ("token", "none"))).IsRefused(
            GrpcStatusCode.Unauthenticated, "etcdserver: invalid auth token");
        (await PutAsync("a", ("token", root))).As<PutResponse>();
        (await PutAsync("a", ("authorization", root))).As<PutResponse>();
        (await PutAsync("a", ("authorization", $"Bearer {root}"))).As<PutResponse>();
        for (var i = 0; i < root.Length; i++)
        {
            // The last character may contain unused bits, which must be 0.
            var changed = $"{root[..i]}{(root[i] == 'B' ? 'C' : 'B')}{root[(i + 1)..]}";
            (await PutAsync("a", ("token", changed))).IsRefused(
                GrpcStatusCode.Unauthenticated, "etcdserver: invalid auth token");
        }

        _services.Advance(TimeSpan.FromMinutes(5));
        (await PutAsync("a", ("token", root))).IsRefused(
            GrpcStatusCode.Unauthenticated, "etcdserver: invalid auth token");

        root = await LogInAsync("root", "secret");
        var change = new AuthUserChangePasswordRequest { Name = "root", Password = "other" };
        await CallAsync<AuthUserChangePasswordResponse>("Auth/UserChangePassword", change, root);
        (await PutAsync("a", ("token", root))).IsRefused(
            GrpcStatusCode.Unauthenticated, "etcdserver: invalid auth token");
        foreach (var method in (string[])["Auth/UserAdd", "Auth/UserList", "Maintenance/Status"])
        {
            (await _services.CallAsync(method, new AuthUserListRequest(), ("token", root))).IsRefused(
                GrpcStatusCode.Unauthenticated, "etcdserver: invalid auth token");
        }

        (await TryLogInAsync("root", "secret")).IsRefused(
            GrpcStatusCode.InvalidArgument, "etcdserver: authentication failed, invalid user ID or password");
        Assert.NotEmpty(await LogInAsync("root", "other"));
    }

    [Fact]
    public async Task Users_and_roles_are_managed_by_root_only()
    {
        var root = await EnableAsync();
        await CallAsync<AuthUserAddResponse>(
            "Auth/UserAdd", new AuthUserAddRequest { Name = "ann", Password = "pw" }, root);
        await CallAsync<AuthRoleAddResponse>("Auth/RoleAdd", new AuthRoleAddRequest { Name = "staff" }, root);
        await CallAsync<AuthUserGrantRoleResponse>(
            "Auth/UserGrantRole", new AuthUserGrantRoleRequest { User = "ann", Role = "staff" }, root);
        await CallAsync<AuthRoleGrantPermissionResponse>(
            "Auth/RoleGrantPermission",
            new AuthRoleGrantPermissionRequest
            {
                Name = "staff",
                Perm = new Permission { Key = Utf8("a"), RangeEnd = Utf8("b") },
            },
            root);
        var ann = await LogInAsync("ann", "pw");
        Assert.Equal(["staff"], (await CallAsync<AuthUserGetResponse>(
            "Auth/UserGet", new AuthUserGetRequest { Name = "ann" }, ann)).Roles);
        Assert.Single((await CallAsync<AuthRoleGetResponse>(
            "Auth/RoleGet", new AuthRoleGetRequest { Role = "staff" }, ann)).Perm);
        Assert.Equal(["ann", "root"], (await CallAsync<AuthUserListResponse>(
            "Auth/UserList", new AuthUserListRequest(), root)).Users);
        Assert.Equal(["staff"], (await CallAsync<AuthRoleListResponse>(
            "Auth/RoleList", new AuthRoleListRequest(), root)).Roles);
        Assert.True((await CallAsync<AuthStatusResponse>("Auth/AuthStatus", new AuthStatusRequest(), root)).Enabled);

        (string, IMessage)[] refused =
        [
            ("Auth/UserList", new AuthUserListRequest()), ("Auth/RoleList", new AuthRoleListRequest()),
            ("Auth/UserGet", new AuthUserGetRequest { Name = "root" }),
            ("Auth/RoleGet", new AuthRoleGetRequest { Role = "root" }), ("Auth/AuthStatus", new AuthStatusRequest()),
            ("Auth/AuthDisable", new AuthDisableRequest()), ("Maintenance/HashKV", new HashKVRequest()),
            ("Maintenance/Hash", new HashRequest()),
            ("Maintenance/Defragment", new DefragmentRequest()), ("Maintenance/MoveLeader", new MoveLeaderRequest()),
            ("KV/Put", new PutRequest { Key = Utf8("a") }), ("KV/Range", new RangeRequest { Key = Utf8("b") }),
        ];
        foreach (var (method, request) in refused)
        {
            (await _services.CallAsync(method, request, ("token", ann))).IsRefused(
                GrpcStatusCode.PermissionDenied, "etcdserver: permission denied");
        }

        (await _services.CallAsync("KV/Range", new RangeRequest { Key = Utf8("a") }, ("token", ann)))
            .As<RangeResponse>();
        // Clients call it when they connect.
        (await _services.CallAsync("Maintenance/Status", new StatusRequest(), ("token", ann))).As<StatusResponse>();
    }

    [Theory]
    [InlineData("a", "", true)]
    [InlineData("a", "b", true)]
    [InlineData("a", "\0", true)]
    [InlineData("\0", "\0", true)]
    [InlineData("a", "a", false)]
    [InlineData("z", "y", false)]
    [InlineData("", "", false)]
    [InlineData("", "b", false)]
    public async Task A_permission_needs_a_range_that_can_contain_keys(string key, string end, bool isValid)
    {
        await _services.CallAsync("Auth/RoleAdd", new AuthRoleAddRequest { Name = "staff" });
        var answer = await _services.CallAsync("Auth/RoleGrantPermission", new AuthRoleGrantPermissionRequest
        {
            Name = "staff",
            Perm = new Permission { Key = Utf8(key), RangeEnd = Utf8(end) },
        });
        if (isValid)
        {
            answer.As<AuthRoleGrantPermissionResponse>();
        }
        else
        {
            answer.IsRefused(GrpcStatusCode.InvalidArgument, "etcdserver: invalid auth management");
        }
    }

    [Fact]
    public async Task The_name_in_a_client_certificate_is_a_user()
    {
        var root = await EnableAsync();
        using var key = ECDsa.Create();
        var request = new CertificateRequest("CN=ann, O=staff", key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(
            DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(1));
        _services.Certificate = certificate;
        (await PutAsync("a")).IsRefused(GrpcStatusCode.PermissionDenied, "etcdserver: permission denied");
        var options = new UserAddOptions { NoPassword = true };
        await CallAsync<AuthUserAddResponse>(
            "Auth/UserAdd", new AuthUserAddRequest { Name = "ann", Options = options }, root);
        await CallAsync<AuthUserGrantRoleResponse>(
            "Auth/UserGrantRole", new AuthUserGrantRoleRequest { User = "ann", Role = "root" }, root);
        (await PutAsync("a")).As<PutResponse>();
        (await TryLogInAsync("ann", string.Empty)).IsRefused(
            GrpcStatusCode.InvalidArgument, "etcdserver: authentication failed, invalid user ID or password");
    }

    [Fact]
    public async Task A_watcher_needs_the_permission_to_read()
    {
        var root = await EnableAsync();
        await CallAsync<AuthUserAddResponse>(
            "Auth/UserAdd", new AuthUserAddRequest { Name = "ann", Password = "pw" }, root);
        var ann = await LogInAsync("ann", "pw");
        foreach (var (token, isAllowed) in new[] { (ann, false), (root, true) })
        {
            using var client = _services.Watch(("token", token));
            await client.CreateAsync(new WatchCreateRequest { Key = Utf8("a") });
            var first = await client.ReadAsync();
            Assert.Equal((true, !isAllowed), (first.Created, first.Canceled));
            Assert.Equal(
                isAllowed ? string.Empty : "rpc error: code = PermissionDenied desc = etcdserver: permission denied",
                first.CancelReason);
        }
    }

    /// <summary>etcd's Go client adds all watchers to one stream, which has the token of its first watcher.</summary>
    [Fact]
    public async Task An_open_stream_takes_watchers_after_its_token_has_expired_but_not_after_a_new_password()
    {
        const string Refusal = "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token";
        var root = await EnableAsync();
        using var open = _services.Watch(("token", root));
        await open.CreateAsync(new WatchCreateRequest { Key = Utf8("a") });
        Assert.False((await open.ReadAsync()).Canceled);

        _services.Advance(TimeSpan.FromMinutes(5));
        await open.CreateAsync(new WatchCreateRequest { Key = Utf8("b") });
        Assert.False((await open.ReadAsync()).Canceled);
        using var late = _services.Watch(("token", root));
        Assert.Equal((GrpcStatusCode.Unauthenticated, "etcdserver: invalid auth token"), await late.EndAsync());

        var change = new AuthUserChangePasswordRequest { Name = "root", Password = "other" };
        await CallAsync<AuthUserChangePasswordResponse>(
            "Auth/UserChangePassword", change, await LogInAsync("root", "secret"));
        await open.CreateAsync(new WatchCreateRequest { Key = Utf8("c") });
        Assert.Equal(Refusal, (await open.ReadAsync()).CancelReason);
    }

    /// <summary>Clients with a user and a password continue without a token after exactly this error.</summary>
    [Fact]
    public async Task Clients_without_a_password_continue_while_authentication_is_off()
    {
        (await TryLogInAsync("root", "secret")).IsRefused(
            GrpcStatusCode.FailedPrecondition, "etcdserver: authentication is not enabled");
        var status = (await _services.CallAsync("Auth/AuthStatus", new AuthStatusRequest())).As<AuthStatusResponse>();
        Assert.Equal((false, 1UL, 1L), (status.Enabled, status.AuthRevision, status.Header.Revision));
        (await _services.CallAsync("Auth/AuthDisable", new AuthDisableRequest())).As<AuthDisableResponse>();
        (await _services.CallAsync("Auth/AuthEnable", new AuthEnableRequest())).IsRefused(
            GrpcStatusCode.FailedPrecondition, "etcdserver: root user does not exist");
    }

    // Returns the token of the user root.
    private async Task<string> EnableAsync()
    {
        (await _services.CallAsync("Auth/UserAdd", new AuthUserAddRequest { Name = "root", Password = "secret" }))
            .As<AuthUserAddResponse>();
        (await _services.CallAsync("Auth/UserGrantRole", new AuthUserGrantRoleRequest { User = "root", Role = "root" }))
            .As<AuthUserGrantRoleResponse>();
        (await _services.CallAsync("Auth/AuthEnable", new AuthEnableRequest())).As<AuthEnableResponse>();
        return await LogInAsync("root", "secret");
    }

    private async Task<string> LogInAsync(string name, string password) =>
        (await TryLogInAsync(name, password)).As<AuthenticateResponse>().Token;

    private Task<Answer> TryLogInAsync(string name, string password) =>
        _services.CallAsync("Auth/Authenticate", new AuthenticateRequest { Name = name, Password = password });

    private Task<Answer> PutAsync(string key, params (string Name, string Value)[] metadata) =>
        _services.CallAsync("KV/Put", new PutRequest { Key = Utf8(key) }, metadata);

    private async Task<T> CallAsync<T>(string method, IMessage request, string token)
        where T : IMessage<T>, new() => (await _services.CallAsync(method, request, ("token", token))).As<T>();

    private static ByteString Utf8(string text) => ByteString.CopyFromUtf8(text);
}
