using System.Globalization;
using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Io;
using Sampan.Protocol.Etcd;
using Sampan.Server.Members;
using Sampan.Server.Options;
using Sampan.Server.Tests.Fixture;
using Sampan.TestClusters;

namespace Sampan.Server.Tests;

/// <summary>
/// Purpose: members join a running cluster, are replaced and leave it, with real disks and sockets.
/// </summary>
[Trait("Level", "Slow")]
public sealed class MembersTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-members-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_member_joins_gets_the_data_votes_and_restarts_with_the_same_settings()
    {
        var options = TestStore.OptionsOf(2, _folder);
        await using var cluster = await TestCluster.StartAsync([AloneOf(options[0])]);
        var first = cluster.Stores[0];
        await first.PutAsync("key", "value");
        var joining = options[1] with { IsNewCluster = false };
        var added = await AddAsync(first, joining);
        Assert.Equal(("", false), (added.Name, added.IsLearner));
        Assert.Contains(await ListAsync(first), member => member.ID == added.ID && member.Name.Length == 0);

        ServerOptions fitted = await FitAsync(joining);
        Assert.Equal((added.ID, first.Options.ClusterId), (fitted.Self.Id, fitted.ClusterId));
        await using (var second = await new TestStore(fitted).StartAsync())
        {
            Assert.Equal("value", await second.GetAsync("key"));
            await VotersAsync(first, 2);
            await first.Lines.WhenAsync(" added the member ");
            await AssertRefusedAsync(joining, "is in use by another process");
        }

        // The first member is one of two now, so it needs the other one.
        await using var again = await new TestStore(await FitAsync(joining)).StartAsync();
        Assert.Equal(added.ID, again.Options.Self.Id);
        await again.PutAsync("key", "again");
        Assert.Equal("again", await first.GetAsync("key"));
    }

    [Fact]
    public async Task A_node_that_cannot_join_is_told_why_and_writes_nothing()
    {
        var options = TestStore.OptionsOf(3, _folder);
        var joining = options[1] with { IsNewCluster = false, Members = [.. options[..2].Select(one => one.Self)] };
        await AssertRefusedAsync(
            joining, "No member of the cluster answers, so this node cannot join it (store0=http://");

        await using var cluster = await TestCluster.StartAsync([AloneOf(options[0])]);
        await cluster.Stores[0].PutAsync("key", "value");
        await AssertRefusedAsync(
            joining,
            $"--initial-advertise-peer-urls is {UrlOf(joining)}, but the cluster has no member with this URL. Add it "
            + $"first, with `sampan member add store1 --peer-urls={UrlOf(joining)}`");

        await AddAsync(cluster.Stores[0], joining);

        // The list also names store2, which joins later.
        var fitted = await FitAsync(options[1] with { IsNewCluster = false });
        Assert.Equal(["store1", "store0"], fitted.Members.Select(member => member.Name));
        Assert.False(Directory.Exists(joining.DataPath));
    }

    [Fact]
    public async Task A_member_that_lost_its_disk_returns_only_after_it_was_replaced()
    {
        var options = TestStore.OptionsOf(3, _folder);
        await using var cluster = await TestCluster.StartAsync(options);
        var first = cluster.Stores[0];
        await first.PutAsync("key", "value");
        await Task.WhenAll(cluster.Stores.Select(store => store.Server.Published));
        await cluster.Stores[2].DisposeAsync();
        Directory.Delete(options[2].DataPath, recursive: true);

        var returning = options[2] with { IsNewCluster = false };
        await AssertRefusedAsync(returning, " has run before, but the data directory ");
        await RemoveAsync(first, options[2].Self.Id);
        var added = await AddAsync(first, returning);
        Assert.NotEqual(options[2].Self.Id, added.ID);
        await using var again = await new TestStore(await FitAsync(returning)).StartAsync();
        Assert.Equal("value", await again.GetAsync("key"));
        await VotersAsync(first, 3);
    }

    [Fact]
    public async Task A_removed_leader_hands_over_stops_and_does_not_start_again()
    {
        var options = TestStore.OptionsOf(3, _folder);
        await using var cluster = await TestCluster.StartAsync(options);
        await cluster.Stores[0].PutAsync("key", "value");
        await Task.WhenAll(cluster.Stores.Select(store => store.Server.Published));
        var leader = cluster.Stores.First(store => store.Server.Status is { IsLeader: true });
        var other = cluster.Stores.First(store => store != leader);
        await RemoveAsync(other, leader.Options.Self.Id);
        Assert.Contains("delete it", await leader.Server.Failure, StringComparison.Ordinal);
        Assert.True(leader.Server.IsRemoved);
        Assert.Equal(2, (await ListAsync(other)).Count);
        await other.PutAsync("key", "later");

        await leader.DisposeAsync();
        await using var again = new TestStore(leader.Options);
        var failure = await Assert.ThrowsAsync<ServerFailedException>(again.StartAsync);
        Assert.True(failure.IsRemoved);
        Assert.Contains("has removed its member", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_is_removed_before_it_has_seen_that_it_joined_stops()
    {
        var options = TestStore.OptionsOf(2, _folder);
        await using var cluster = await TestCluster.StartAsync([AloneOf(options[0])]);
        var first = cluster.Stores[0];
        var joining = options[1] with { IsNewCluster = false };
        var added = await AddAsync(first, joining);
        var time = new PausedTimers(MemberWatch.Interval);
        await using var second = await new TestStore(await FitAsync(joining), time: time).StartAsync();
        await VotersAsync(first, 2);
        await RemoveAsync(first, added.ID);
        while (second.Server.Status is not null)
        {
            await first.PutAsync("waits", "for the deletion");
        }

        time.IsPaused = false;
        Assert.Contains("delete it", await second.Server.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_learner_stays_one_until_it_is_promoted()
    {
        var options = TestStore.OptionsOf(2, _folder);
        await using var cluster = await TestCluster.StartAsync([AloneOf(options[0])]);
        var first = cluster.Stores[0];
        await first.PutAsync("key", "value");
        var joining = options[1] with { IsNewCluster = false };
        var added = await AddAsync(first, joining, isLearner: true);
        var promotion = new MemberPromoteRequest { ID = added.ID };
        await AssertErrorAsync<MemberPromoteRequest, MemberPromoteResponse>(
            first,
            promotion,
            StatusCode.FailedPrecondition,
            "etcdserver: can only promote a learner member which is in sync with leader");
        await using var second = await new TestStore(await FitAsync(joining)).StartAsync();
        await second.Server.Published;
        Assert.True((await ListAsync(first)).Single(member => member.ID == added.ID).IsLearner);
        Assert.Equal("value", await second.GetAsync("key"));
        await second.PutAsync("key", "through the learner");
        using var ready = await second.Http.GetAsync("/readyz/non_learner");
        Assert.Equal(
            (HttpStatusCode.ServiceUnavailable, "[-]non_learner failed: not supported for learner\n"),
            (ready.StatusCode, await ready.Content.ReadAsStringAsync()));

        await Health.HealthCalls.UntilAsync(second, "/readyz/learner_caught_up?verbose", "[+]learner_caught_up ok");

        // Through any member.
        await second.CallAsync<MemberPromoteRequest, MemberPromoteResponse>(promotion);
        Assert.False((await ListAsync(first)).Single(member => member.ID == added.ID).IsLearner);
        await AssertErrorAsync<MemberPromoteRequest, MemberPromoteResponse>(
            first, promotion, StatusCode.FailedPrecondition, "etcdserver: can only promote a learner member");

        // The promotion survives a restart.
        await second.DisposeAsync();
        await using var again = await new TestStore(await FitAsync(joining)).StartAsync();
        await again.PutAsync("key", "again");
        Assert.DoesNotContain(await ListAsync(again), member => member.IsLearner);
        Assert.Equal("ok\n", await again.Http.GetStringAsync("/readyz/non_learner"));
    }

    [Fact]
    public async Task With_users_only_root_changes_members_and_the_log_names_the_author()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await store.PutAsync("key", "value");
        foreach (var name in (string[])["root", "ann"])
        {
            await store.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(
                new AuthUserAddRequest { Name = name, Password = "pw" });
        }

        await store.CallAsync<AuthRoleAddRequest, AuthRoleAddResponse>(new AuthRoleAddRequest { Name = "root" });
        await store.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        await store.CallAsync<AuthEnableRequest, AuthEnableResponse>(new AuthEnableRequest());
        var addition = new MemberAddRequest { PeerURLs = { "http://127.0.0.1:1" } };
        await AssertErrorAsync<MemberAddRequest, MemberAddResponse>(
            store, addition, StatusCode.InvalidArgument, "etcdserver: user name is empty");
        await AssertErrorAsync<MemberAddRequest, MemberAddResponse>(
            store, addition, StatusCode.PermissionDenied, "etcdserver: permission denied", await LoginAsync("ann"));
        await store.CallAsync<MemberAddRequest, MemberAddResponse>(addition, await LoginAsync("root"));
        var line = await store.Lines.WhenAsync(" added the member ");
        Assert.Matches("^user root at [0-9.:]+ added the member [0-9a-f]+ at http://127.0.0.1:1$", line);

        async Task<Metadata> LoginAsync(string name) => new()
        {
            {
                "token",
                (await store.CallAsync<AuthenticateRequest, AuthenticateResponse>(
                    new AuthenticateRequest { Name = name, Password = "pw" })).Token
            },
        };
    }

    private static ServerOptions AloneOf(ServerOptions options) => options with { Members = [options.Self] };

    private static string UrlOf(ServerOptions options) => ClusterMember.Text(options.Self.PeerUrl);

    private static Task<ServerOptions> FitAsync(ServerOptions options) =>
        new MemberStart(options, new OsFileSystem(), new BootTimeProvider(), NullLogger.Instance)
            .FitAsync(CancellationToken.None);

    private static async Task AssertRefusedAsync(ServerOptions options, string part)
    {
        var failure = await Assert.ThrowsAsync<ServerFailedException>(() => FitAsync(options));
        Assert.Contains(part, failure.Message, StringComparison.Ordinal);
    }

    private static async Task AssertErrorAsync<TRequest, TResponse>(
        TestStore store, TRequest request, StatusCode code, string text, Metadata? headers = null)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var failure = await Assert.ThrowsAsync<RpcException>(
            () => store.CallAsync<TRequest, TResponse>(request, headers));
        Assert.Equal((code, text), (failure.StatusCode, failure.Status.Detail));
    }

    private static async Task<Member> AddAsync(TestStore at, ServerOptions added, bool isLearner = false)
    {
        // A member counts as started when the cluster knows its name.
        await at.Server.Published;
        return (await at.CallAsync<MemberAddRequest, MemberAddResponse>(
            new MemberAddRequest { PeerURLs = { UrlOf(added) }, IsLearner = isLearner })).Member;
    }

    private static async Task RemoveAsync(TestStore at, ulong id) =>
        await at.CallAsync<MemberRemoveRequest, MemberRemoveResponse>(new MemberRemoveRequest { ID = id });

    private static async Task<IReadOnlyList<Member>> ListAsync(TestStore at) =>
        (await at.CallAsync<MemberListRequest, MemberListResponse>(new MemberListRequest { Linearizable = true }))
            .Members;

    // Waits until the group has this number of voters.
    private static async Task VotersAsync(TestStore at, int count)
    {
        Assert.NotNull(at.Server.Status);
        while (at.Server.Status.Configuration.Voters.Length != count)
        {
            // Each put is a round trip through the group.
            await at.PutAsync("waits", count.ToString(CultureInfo.InvariantCulture));
        }
    }
}
