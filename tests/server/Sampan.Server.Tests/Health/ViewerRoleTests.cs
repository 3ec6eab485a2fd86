using Google.Protobuf;
using Sampan.Cli.Tests;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Health;

/// <summary>Purpose: operators need no permission that includes stored keys and messages.</summary>
[Trait("Level", "Slow")]
public sealed class ViewerRoleTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-viewer-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_role_of_the_manual_suffices_and_a_broad_role_is_reported()
    {
        await using var member = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await member.PutAsync("/sampan/sagas/transfer/instances/1", "{}");
        await SampanKeyValueExtensions.KeyValues(member.Server.Host, TimeSpan.FromMinutes(3)).PutAsync("a", "1");
        foreach (var name in (string[])["root", "viewer"])
        {
            await member.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = name, Password = "p" });
            await member.CallAsync<AuthRoleAddRequest, AuthRoleAddResponse>(new() { Name = name });
            await member.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
                new() { User = name, Role = name });
        }

        await member.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
        var root = await member.CallAsync<AuthenticateRequest, AuthenticateResponse>(
            new() { Name = "root", Password = "p" });
        var manual = await File.ReadAllTextAsync(Path.Combine(RepositoryRoot.Path, "docs", "operate", "security.md"));
        await Task.WhenAll(manual.Split("for key in ")[1].Split(';')[0].Split(' ')
            .Select(key => GrantAsync($"/sampan/{key}")));

        // Only the first login hashes the password, which takes longer on a busy machine than a command waits.
        await member.CallAsync<AuthenticateRequest, AuthenticateResponse>(new() { Name = "viewer", Password = "p" });
        foreach (var line in (string[])
            ["alarms", "sagas", "services", "jobs", "jobs history", "locks", "quotas", "config list"])
        {
            var run = await RunAsync(line);
            Assert.True(run.Code == 0, $"{line}: {run.Error}");
        }

        Assert.Contains("may not read", (await RunAsync("kv get a")).Error, StringComparison.Ordinal);
        Assert.False(await IsReportedAsync());
        await GrantAsync("/sampan");
        Assert.Equal(0, (await RunAsync("kv get a")).Code);
        Assert.True(await IsReportedAsync());

        async Task<bool> IsReportedAsync() =>
            (await member.Server.Cluster.ReadProblemsAsync(default)).Any(one => one.Code is "broad_permission");

        Task<CommandRun> RunAsync(string line) => CommandRun.OfAsync(
            [.. line.Split(' '), "--user", "viewer:p", "--endpoints", member.Options.ClientUrls[0]]);

        Task GrantAsync(string key) =>
            member.CallAsync<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>(
                new()
                {
                    Name = "viewer",
                    Perm = new()
                    {
                        Key = ByteString.CopyFromUtf8($"{key}/"),
                        RangeEnd = ByteString.CopyFromUtf8($"{key}0"),
                    },
                },
                new() { { "token", root.Token } });
    }
}
