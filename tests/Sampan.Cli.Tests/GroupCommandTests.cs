using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Sampan.AspNetCore.Tests;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: an administrator manages the groups of programs that embed stores.</summary>
public sealed class GroupCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-group-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Members_are_shown_and_changed()
    {
        var hosts = await StoreHost.StartAsync(_folder, count: 3, founders: 1);
        try
        {
            var snapshots = Path.Combine(_folder, "store-1", "snapshots", "1");
            await hosts[0].Services.GetRequiredService<SampanStore>().Group<Counter>(1).ReadAsync(_ => 0);
            Assert.False(Directory.Exists(snapshots));
            Assert.Equal("Store 1 has taken a snapshot of group 1.", await RunAsync("snapshot"));
            Assert.Single(Directory.GetDirectories(snapshots));

            Assert.Contains("has no dispute", (await CommandRun.OfAsync([.. Arguments("keep-state", "1")])).Error);
            Assert.Contains("it must be store 2", (await CommandRun.OfAsync([.. Arguments("keep-state", "2")])).Error);

            Assert.Equal("Store 2 is a voter of group 1.", await RunAsync("add", "2"));
            Assert.Equal("Store 3 is a learner of group 1.", await RunAsync("add-learner", "3"));
            var status = await RunAsync("status");
            Assert.Matches("│ 1 +│ 1 +│ leader +│", status);
            Assert.Matches("│ 2 +│ [0-9]+ +│ voter +│", status);
            Assert.Matches("│ 3 +│ [0-9]+ +│ learner +│", status);
            Assert.Matches("Term [0-9]+, answer of store [123]: [0-9]+ of [0-9]+ committed entries applied.$", status);

            var readmitted = await CommandRun.OfAsync("group", "readmit", "3", "--endpoint", hosts[0].Address);
            Assert.Equal("Store 3 already has all its groups.", (readmitted.Output + readmitted.Error).TrimEnd());

            Assert.Equal("Store 3 has replaced store 2 of group 1.", await RunAsync("replace", "2", "3"));
            Assert.Equal("Store 3 is the leader of group 1.", await RunAsync("transfer", "3"));
            Assert.Equal("Store 1 is no longer a member of group 1.", await RunAsync("remove", "1"));

            var refused = await CommandRun.OfAsync([.. Arguments("transfer", "1")]);
            Assert.Equal(
                (1, "sampan: Store 1 is not a member of the group."), (refused.Code, refused.Error.TrimEnd()));
        }
        finally
        {
            await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
        }

        IEnumerable<string> Arguments(params string[] command) =>
            ["group", "1", .. command, .. hosts.SelectMany(host => (string[])["--endpoint", host.Address])];

        async Task<string> RunAsync(params string[] command)
        {
            var run = await CommandRun.OfAsync([.. Arguments(command)]);
            Assert.Equal((0, string.Empty), (run.Code, run.Error));
            return run.Output.TrimEnd();
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_priority_is_set_and_shown_with_the_contact_and_the_lag()
    {
        await using var host = await StoreHost.StartAsync(
            _folder, options => options.RequestTimeout = TimeSpan.FromMinutes(2));
        using var client = host.Connect();
        await client.Group(1, Counter.NewCommands()).ProposeAsync(new Counter.Add(5));
        Assert.Equal("Store 1 has priority 7 in the elections of group 1.", await RunAsync("priority", "1", "7"));
        Assert.Equal("Store 1 has priority 7 in the elections of group 1.", await RunAsync("priority", "1", "7"));
        Assert.Contains("Store 2 is not a member", await RunAsync("priority", "2", "7"), StringComparison.Ordinal);
        Assert.Contains("priority above 0", await RunAsync("priority", "1", "0"), StringComparison.Ordinal);
        Assert.Contains("PRIORITY is 'x'", await RunAsync("priority", "1", "x"), StringComparison.Ordinal);
        Assert.Matches("│ 7 +│ now +│ [0-9]+ +│", await RunAsync("status"));

        async Task<string> RunAsync(params string[] command)
        {
            var run = await CommandRun.OfAsync(["group", "1", .. command, "--endpoint", host.Address]);
            return (run.Code == 0 ? run.Output : run.Error).TrimEnd();
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_group_is_saved_and_restored()
    {
        var path = Path.Combine(_folder, "counter.backup");
        var second = Path.Combine(_folder, "second.backup");
        await using (var host = await StoreHost.StartAsync(_folder))
        {
            using var client = host.Connect();
            await client.Group(1, Counter.NewCommands()).ProposeAsync(new Counter.Add(5));
            await client.Group(2, Counter.NewCommands()).ProposeAsync(new Counter.Add(1));
            string[] endpoint = ["--endpoint", host.Address];
            var saved = await CommandRun.OfAsync(["group", "1", "save", path, .. endpoint]);
            Assert.Equal((0, string.Empty), (saved.Code, saved.Error));
            Assert.Matches($"^Saved {path}: group 1 until its entry of 2[-0-9]+ [:0-9]+Z.$", saved.Output.TrimEnd());
            var unknown = await CommandRun.OfAsync(["group", "9", "save", path, .. endpoint]);
            Assert.Contains("There is no group 9", unknown.Error, StringComparison.Ordinal);
            Assert.Equal([path], Directory.GetFiles(_folder));
            Assert.Empty((await CommandRun.OfAsync(["group", "2", "save", second, "--local", .. endpoint])).Error);
        }

        string[] restore = ["group", "restore", path, "--data-path", Path.Combine(_folder, "new", "store-{Store}")];
        var restored = await CommandRun.OfAsync([.. restore, second]);
        Assert.Equal((0, string.Empty), (restored.Code, restored.Error));
        var cluster = restored.Output.TrimEnd().Split(' ')[^1];
        await using (var host = await StoreHost.StartAsync(
            Path.Combine(_folder, "new"), options => options.Cluster = cluster))
        {
            using var client = host.Connect();
            Assert.Equal(6, await client.Group(1, Counter.NewCommands()).ProposeAsync(new Counter.Add(1)));
        }

        var other = await CommandRun.OfAsync(["group", "2", .. restore[1..^1], Path.Combine(_folder, "other")]);
        Assert.Contains($"{path} is a backup of group 1, not 2", other.Error, StringComparison.Ordinal);

        var again = await CommandRun.OfAsync(restore);
        Assert.Equal(1, again.Code);
        Assert.Contains("is not an empty directory", again.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--store is '0'", "group", "restore", "x", "--store", "0")]
    [InlineData("--founders is '1,b'", "group", "restore", "x", "--founders", "1,b")]
    [InlineData("--user has no effect", "group", "restore", "/missing", "--data-path", "/missing/a", "--user", "a:x")]
    [InlineData("there is no file /missing", "group", "restore", "/missing", "--data-path", "/missing/data")]
    [InlineData("readmit covers all groups", "group", "1", "readmit", "3")]
    [InlineData("--endpoints is missing", "group", "readmit", "3")]
    public async Task A_wrong_argument_is_named(string expected, params string[] command)
    {
        var run = await CommandRun.OfAsync(command);
        Assert.Equal(1, run.Code);
        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Credentials_are_sent_as_a_header()
    {
        await using var host = await StoreHost.StartAsync(
            _folder,
            services: KeyAuthentication.AddTo,
            endpoints: app => app.MapSampan().RequireAuthorization());
        string[] command = ["group", "1", "status", "--endpoint", host.Address];
        var refused = await CommandRun.OfAsync(command);
        Assert.Equal(1, refused.Code);
        Assert.Contains("refuses this caller", refused.Error, StringComparison.Ordinal);

        var accepted = await CommandRun.OfAsync(
            [.. command, "--header", $"{KeyAuthentication.Header}: {KeyAuthentication.Key}"]);
        Assert.Contains("│ store │ replica │", accepted.Output, StringComparison.Ordinal);
    }
}
