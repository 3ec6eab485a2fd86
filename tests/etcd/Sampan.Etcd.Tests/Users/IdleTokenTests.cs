using Sampan.Etcd.Tests.Fixture;
using Sampan.Etcd.Users;
using Sampan.Grpc;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Tests.Users;

/// <summary>Purpose: a token expires when it is not used, and only then.</summary>
public sealed class IdleTokenTests
{
    private static readonly TimeSpan _limit = TimeSpan.FromHours(1);

    [Fact]
    public async Task A_token_in_use_stays_valid_and_an_unused_one_expires()
    {
        var services = new ServicesUnderTest(options => options with { TokenIdleLimit = _limit });
        await services.CallAsync("Auth/UserAdd", new AuthUserAddRequest { Name = "root", Password = "secret" });
        await services.CallAsync("Auth/RoleAdd", new AuthRoleAddRequest { Name = "root" });
        await services.CallAsync("Auth/UserGrantRole", new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        (await services.CallAsync("Auth/AuthEnable", new AuthEnableRequest())).As<AuthEnableResponse>();
        var unused = await LogInAsync();
        services.Advance(TimeSpan.FromSeconds(1));
        var used = await LogInAsync();
        for (var round = 0; round < 4; round++)
        {
            services.Advance(TimeSpan.FromMinutes(50));
            (await UseAsync(used)).As<AuthUserListResponse>();
        }

        (await UseAsync(unused)).IsRefused(GrpcStatusCode.Unauthenticated, "etcdserver: invalid auth token");
        services.Advance(_limit);
        (await UseAsync(used)).IsRefused(GrpcStatusCode.Unauthenticated, "etcdserver: invalid auth token");
        (await UseAsync(used)).IsRefused(GrpcStatusCode.Unauthenticated, "etcdserver: invalid auth token");
        (await UseAsync(await LogInAsync())).As<AuthUserListResponse>();

        Task<Answer> UseAsync(string token) =>
            services.CallAsync("Auth/UserList", new AuthUserListRequest(), ("token", token));

        async Task<string> LogInAsync() =>
            (await services.CallAsync(
                "Auth/Authenticate", new AuthenticateRequest { Name = "root", Password = "secret" }))
            .As<AuthenticateResponse>().Token;
    }

    [Fact]
    public void The_table_has_a_limit_and_forgets_expired_tokens()
    {
        var uses = new TokenUses();
        var issued = DateTimeOffset.UnixEpoch;
        Assert.True(uses.TryUse(0, issued, issued.AddSeconds(59), _limit));
        Assert.Equal(0, uses.Count);

        for (var token = 0u; token <= TokenUses.TokensMax; token++)
        {
            Assert.True(uses.TryUse(token, issued, issued.AddMinutes(1), _limit));
        }

        Assert.Equal(TokenUses.TokensMax, uses.Count);
        Assert.True(uses.TryUse(0, issued, issued.AddMinutes(30), _limit));
        Assert.True(uses.TryUse(0, issued, issued.AddMinutes(70), _limit));
        Assert.Equal(1, uses.Count);
    }
}
