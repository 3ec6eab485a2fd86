using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Io;
using Sampan.Server;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Cli.Tests.Troubleshooting;

/// <summary>Starts servers in this process, in the same steps as <c>sampan server</c>.</summary>
internal static class ServerRuns
{
    /// <summary>Starts a server. A node that joins a cluster asks its members first.</summary>
    public static async Task<TestStore> StartAsync(ServerOptions options, IFileSystem? files = null)
    {
        var joining = new MemberStart(options, new OsFileSystem(), new BootTimeProvider(), NullLogger.Instance);
        var store = new TestStore(await joining.FitAsync(CancellationToken.None), files);
        try
        {
            return await store.StartAsync();
        }
        catch (ServerFailedException)
        {
            await store.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the message with which a server does not start.</summary>
    public static async Task<string> RefusalOfAsync(ServerOptions options) =>
        (await Assert.ThrowsAsync<ServerFailedException>(() => StartAsync(options))).Message;

    /// <summary>Returns the message with which a server does not start, or stops by itself.</summary>
    public static async Task<string> FailureOfAsync(ServerOptions options)
    {
        try
        {
            await using var store = await StartAsync(options);
            return await store.Server.Failure;
        }
        catch (ServerFailedException failure)
        {
            return failure.Message;
        }
    }

    /// <summary>Starts a server, and waits until it has executed a write.</summary>
    public static async Task AssertServesAsync(ServerOptions options)
    {
        await using var store = await StartAsync(options);
        await store.PutAsync("healthy", "again");
        Assert.Equal("again", await store.GetAsync("healthy"));
    }

    /// <summary>Waits until each of these running members has all of them in its file <c>members</c>.</summary>
    public static Task UntilMembersAreRecordedAsync(params ServerOptions[] members) => Task.WhenAll(
        from member in members
        from other in members
        let path = Path.Combine(member.DataPath, "members")
        select Poll.UntilContainsAsync(
            other.Name, () => File.Exists(path) ? File.ReadAllTextAsync(path) : Task.FromResult(string.Empty)));

    /// <summary>Runs <c>sampan member</c> at a server. Returns its output.</summary>
    public static async Task<string> ChangeMembersAsync(TestStore at, params string[] arguments)
    {
        var run = await CommandRun.OfAsync(
            ["member", .. arguments, "--endpoints", at.Options.ClientEndpoints[0].ToString()]);
        Assert.Equal((0, string.Empty), (run.Code, run.Error));
        return run.Output;
    }

    /// <summary>
    /// Returns the options of a node with the settings that <c>sampan member</c> printed, and a data directory beside
    /// the former one that does not exist yet.
    /// </summary>
    public static ServerOptions Follow(string printed, ServerOptions node)
    {
        var settings = printed.Split('\n').Where(line => line.StartsWith("  ", StringComparison.Ordinal))
            .Select(line => line.Trim().Split(": ", 2)).Select(pair => (pair[0], pair[1]));
        return TestStore.From(
        [
            .. settings, ("data-dir", $"{node.DataPath}-new"),
            ("listen-client-urls", $"http://{node.ClientEndpoints[0]}"),
            ("listen-peer-urls", $"http://{node.PeerEndpoint}"),
        ]);
    }
}
