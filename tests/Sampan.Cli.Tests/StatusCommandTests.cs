using Google.Protobuf;
using Grpc.Core;
using Sampan.Protocol.Etcd;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: <c>sampan status</c> shows the members of a cluster, also if it has users.</summary>
[Trait("Level", "Slow")]
public sealed class StatusCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-cli-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Members_and_alarms_of_a_cluster_with_users_need_one()
    {
        await using var store = await RunningStore.StartAsync(Path.Combine(_folder, "data"));
        var before = await CommandRun.OfAsync("status", "--endpoints", store.Endpoint, "--user", "root:secret");
        Assert.Equal((0, string.Empty), (before.Code, before.Error));
        var note = $"╯\nnote: Alarms are only logged on {store.Endpoint}. Set alarm-file.\n";
        Assert.EndsWith(note, before.Output, StringComparison.Ordinal);
        await CommandRun.OfAsync("alarms", "raise", "disk", "Disk\u001bfull", "--endpoints", store.Endpoint);
        await AddUsersAsync(store.Endpoint);

        var without = await CommandRun.OfAsync("status", "--endpoints", store.Endpoint);
        const string Reason = "The cluster needs a user: give --user name:password, or set ETCDCTL_USER.";
        Assert.Equal((1, $"sampan: {store.Endpoint}: {Reason}\n"), (without.Code, without.Error));
        Assert.StartsWith(
            "Accepts writes, and survives no further failure: etcd keys\n", without.Output, StringComparison.Ordinal);
        foreach (var user in new[] { "root", "ann" })
        {
            var run = await CommandRun.OfAsync("status", "--endpoints", store.Endpoint, "--user", $"{user}:secret");
            Assert.Equal((0, string.Empty), (run.Code, run.Error));
            Assert.Contains("│ leader │", run.Output, StringComparison.Ordinal);
            Assert.EndsWith(
                user is "root" ? $"{note}Alarm disk: Disk full\n" : "cannot be read: etcdserver: permission denied\n",
                run.Output,
                StringComparison.Ordinal);
        }

        // Silence would mean that there is no alarm.
        var watch = await CommandRun.OfAsync("alarms", "--watch", "--endpoints", store.Endpoint);
        Assert.Equal((1, $"sampan: {Reason}\n"), (watch.Code, watch.Error));

        var wrong = await CommandRun.OfAsync("status", "--endpoints", store.Endpoint, "--user", "root:other");
        Assert.Equal(1, wrong.Code);
        Assert.Contains("authentication failed", wrong.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Bench_and_group_send_the_user()
    {
        await using var store = await RunningStore.StartAsync(Path.Combine(_folder, "data"));
        Assert.Equal(0, (await CommandRun.OfAsync("kv", "put", "a", "1", "--endpoints", store.Endpoint)).Code);
        await AddUsersAsync(store.Endpoint);
        foreach (var line in new[] { "bench get --total 2 --keys 2 --clients 1 --quiet", "group placement status" })
        {
            string[] command = [.. line.Split(' '), "--endpoints", store.Endpoint];
            Assert.Equal(1, (await CommandRun.OfAsync(command)).Code);
            Assert.Equal(1, (await CommandRun.OfAsync([.. command, "--user", "root:other"])).Code);
            var run = await CommandRun.OfAsync([.. command, "--user", "root:secret"]);
            Assert.Equal((0, string.Empty), (run.Code, run.Error));
        }
    }

    private static async Task AddUsersAsync(string endpoint)
    {
        using var channel = GrpcClient.Connect(new Uri($"http://{endpoint}"), receiveBytesMax: 1 << 20);
        async Task CallAsync<TRequest, TResponse>(TRequest request)
            where TRequest : class, IMessage<TRequest>, new()
            where TResponse : class, IMessage<TResponse>, new() =>
            await channel.CallAsync<TRequest, TResponse>(request, default(CallOptions));

        foreach (var user in new[] { "root", "ann" })
        {
            await CallAsync<AuthUserAddRequest, AuthUserAddResponse>(
                new AuthUserAddRequest { Name = user, Password = "secret" });
        }

        await CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        await CallAsync<AuthEnableRequest, AuthEnableResponse>(new AuthEnableRequest());

        // Only the first login hashes the password, which takes longer on a busy machine than a command waits.
        foreach (var user in new[] { "root", "ann" })
        {
            await CallAsync<AuthenticateRequest, AuthenticateResponse>(new() { Name = user, Password = "secret" });
        }
    }
}
