namespace Sampan.Cli.Tests;

/// <summary>Purpose: <c>sampan member</c> changes the members of a real store and explains what is wrong.</summary>
[Trait("Level", "Slow")]
public sealed class MemberCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-cli-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_member_is_added_changed_replaced_and_removed()
    {
        await using var store = await RunningStore.StartAsync(Path.Combine(_folder, "data"));
        var added = await RunAsync(store, "add", "d", "--peer-urls", "http://127.0.0.1:1");
        Assert.Matches(
            "^d \\([0-9a-f]+\\) was added\\. Start it with an empty data directory, its own listen URLs, and these "
            + "settings:\n"
            + "  name: d\n  initial-advertise-peer-urls: http://127.0.0.1:1\n"
            + "  initial-cluster: .*d=http://127.0.0.1:1.*\n  initial-cluster-state: existing\n$",
            added);
        var id = IdIn(added);
        Assert.Matches($"│ {id} +│ +│ voter, not started +│ http://127.0.0.1:1 +│", await RunAsync(store, "list"));
        Assert.Equal(
            $"{id} has a new URL.\n", await RunAsync(store, "update", id, "--peer-urls", "http://127.0.0.1:2"));

        var replaced = await RunAsync(store, "replace", id);
        Assert.StartsWith($"{id} was removed.\n", replaced, StringComparison.Ordinal);
        Assert.Contains("initial-advertise-peer-urls: http://127.0.0.1:2\n", replaced, StringComparison.Ordinal);
        var next = IdIn(replaced[replaced.IndexOf('\n', StringComparison.Ordinal)..]);
        Assert.NotEqual(id, next);
        Assert.Equal($"{next} was removed. Delete its data directory.\n", await RunAsync(store, "remove", next));
        Assert.DoesNotContain("not started", await RunAsync(store, "list"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_has_not_started_is_named_by_its_ID_in_the_settings_of_the_next()
    {
        await using var store = await RunningStore.StartAsync(Path.Combine(_folder, "data"));
        var id = IdIn(await RunAsync(store, "add", "d", "--learner", "--peer-urls", "http://127.0.0.1:1"));
        var next = await RunAsync(store, "add", "e", "--peer-urls", "http://127.0.0.1:2");
        Assert.Matches($"initial-cluster: (.*,)?{id}=http://127.0.0.1:1", next);
    }

    [Theory]
    [InlineData("MEMBER is 'x'; it must be the name or the ID of one member: single (", "remove", "x")]
    [InlineData("The change was refused because too few voters would be left", "remove", "single")]
    [InlineData("etcdserver: can only promote a learner member", "promote", "single")]
    [InlineData("--peer-urls is 'x'; it must be a URL like http://", "add", "d", "--peer-urls", "x")]
    [InlineData("--user must be a name, a colon and a password.", "list", "--user", "ann")]
    public async Task What_is_refused_is_explained(string part, params string[] arguments)
    {
        await using var store = await RunningStore.StartAsync(Path.Combine(_folder, "data"));
        var run = await CommandRun.OfAsync(["member", .. arguments, "--endpoints", store.Endpoint]);
        Assert.Equal((1, string.Empty), (run.Code, run.Output));
        Assert.StartsWith($"sampan: {part}", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_endpoint_that_does_not_answer_is_skipped()
    {
        await using var store = await RunningStore.StartAsync(Path.Combine(_folder, "data"));
        var run = await CommandRun.OfAsync("member", "list", "--endpoints", $"127.0.0.1:1,{store.Endpoint}");
        Assert.Equal((0, string.Empty), (run.Code, run.Error));
        var none = await CommandRun.OfAsync("member", "list", "--endpoints", "127.0.0.1:1");
        Assert.Equal(1, none.Code);
        Assert.StartsWith("sampan: No endpoint answers. 127.0.0.1:1: ", none.Error, StringComparison.Ordinal);
    }

    private static async Task<string> RunAsync(RunningStore store, params string[] arguments)
    {
        var run = await CommandRun.OfAsync(["member", .. arguments, "--endpoints", store.Endpoint]);
        Assert.Equal((0, string.Empty), (run.Code, run.Error));
        return run.Output;
    }

    // The ID is between the last parentheses before this text.
    private static string IdIn(string text)
    {
        var before = text[..text.IndexOf(") was added", StringComparison.Ordinal)];
        return before[(before.LastIndexOf('(') + 1)..];
    }
}
