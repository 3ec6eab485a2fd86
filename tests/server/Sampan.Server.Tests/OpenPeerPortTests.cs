using Grpc.Core;
using Sampan.Protocol.Etcd;
using Sampan.Server.Options;
using Sampan.Server.Tests.Health;
using Sampan.Server.Tests.Queue;
using Sampan.Server.Users;
using Sampan.TestClusters;

namespace Sampan.Server.Tests;

/// <summary>
/// Purpose: a member has no users while its peer port is open without a decision. The ports of these members only
/// count as open.
/// </summary>
[Trait("Level", "Slow")]
public sealed class OpenPeerPortTests : IDisposable
{
    private const string Remedy = "set peer-client-cert-auth to false";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-open-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Users_are_not_enabled_beside_an_open_port_and_stop_its_next_start()
    {
        var options = TestStore.OptionsOf(2, _folder);
        await using var first = await new TestStore(options[0]).StartAsync();
        await using (var open = await new TestStore(Opened(options[1])).StartAsync())
        {
            await open.PutAsync("needs", "no decision without users");
            var problems = await first.Server.Cluster.ReadProblemsAsync(default);
            Assert.DoesNotContain(problems, problem => problem.Code is "peer_port_open");
            await first.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = "root", Password = "a" });
            await first.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
                new() { User = "root", Role = "root" });

            var refusal = await Assert.ThrowsAsync<RpcException>(
                () => first.CallAsync<AuthEnableRequest, AuthEnableResponse>(new()));
            Assert.Equal(StatusCode.FailedPrecondition, refusal.StatusCode);
            Assert.Contains("without a certificate: store1. ", refusal.Status.Detail, StringComparison.Ordinal);
        }

        await using (var decided = await new TestStore(options[1]).StartAsync())
        {
            await decided.PutAsync("has", "a leader");
            await first.PutAsync("has", "a leader");
            await first.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
        }

        await using var again = await new TestStore(Opened(options[1])).StartAsync();
        Assert.Contains(Remedy, await again.Server.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Users_from_files_refuse_the_start_but_stop_no_running_member()
    {
        var users = Directory.CreateDirectory(Path.Combine(_folder, "users")).FullName;
        await File.WriteAllTextAsync(Path.Combine(users, "root"), "a");
        var options = TestStore.OptionsOf(2, _folder);
        await using var running = await new TestStore(Opened(options[0])).StartAsync();
        await using (var before = await new TestStore(options[1]).StartAsync())
        {
            await QueueMembers.UntilAsync(() => running.Server.Member.Parts.OfType<OpenPeerPort>().Single().HasPassed);
        }

        await using (var refused = new TestStore(Opened(options[1]) with { UsersPath = users }))
        {
            var failure = await Assert.ThrowsAsync<ServerFailedException>(refused.StartAsync);
            Assert.Contains(Remedy, failure.Message, StringComparison.Ordinal);
        }

        await using var decided = await new TestStore(options[1] with { UsersPath = users }).StartAsync();
        await HealthCalls.UntilAsync(running, "/problems", "peer_port_open");
        Assert.False(running.Server.Failure.IsCompleted);
    }

    private static ServerOptions Opened(ServerOptions options) => options with { IsPeerPortUndecided = true };
}
