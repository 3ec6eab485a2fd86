using System.Net.Sockets;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Cli.Tests.Troubleshooting;

/// <summary>Purpose: warnings about other servers, with the page's answers, lead to a cluster that serves.</summary>
[Trait("Level", "Slow")]
public sealed class PeerEntriesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-peers-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_members_that_a_first_start_waits_for_are_started()
    {
        var options = TestStore.OptionsOf(3, _folder);
        await using var cluster = await TestCluster.StartAsync(options[..2]);
        var warning = await cluster.Stores[0].Lines.WhenAsync("1 did; missing: store");
        TroubleshootingPage.Explains("is not active in group", "start those members", warning);
        Assert.EndsWith("(store2)", warning, StringComparison.Ordinal);
        await ServerRuns.AssertServesAsync(options[2]);
    }

    [Fact]
    public async Task Of_two_servers_with_one_name_one_is_stopped()
    {
        var options = TestStore.OptionsOf(2, _folder);
        await using var first = await ServerRuns.StartAsync(options[0]);

        // The settings file of the first node was copied to the second one, and only what it listens on was changed.
        await using (await ServerRuns.StartAsync(options[0] with
        {
            ClientEndpoints = options[1].ClientEndpoints,
            PeerEndpoint = options[1].PeerEndpoint,
            DataPath = options[1].DataPath,
        }))
        {
            await first.Lines.WhenAsync("two stores were started as");
        }

        Directory.Delete(options[1].DataPath, recursive: true);
        await ServerRuns.AssertServesAsync(options[1]);
    }

    [Fact]
    public async Task A_host_name_without_an_address_gets_one()
    {
        var options = TestStore.OptionsOf(2, _folder);
        var unresolved = options[1].Self with
        {
            PeerUrl = new Uri($"http://256.1.1.1:{options[1].PeerEndpoint.Port}"),
        };
        await using (var first = await ServerRuns.StartAsync(
            options[0] with { Members = [options[0].Self, unresolved] }))
        {
            TroubleshootingPage.Explains(
                "no address is found for its host",
                "correct DNS or `/etc/hosts`",
                await first.Lines.WhenAsync("no address is found"));
        }

        await using var cluster = await TestCluster.StartAsync(options);
        await cluster.Stores[0].PutAsync("healthy", "again");
    }

    [Fact]
    public async Task A_program_that_is_no_member_is_found()
    {
        var time = new AdvancedTime();
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0], time: time).StartAsync();
        var own = await SendAsync(store);
        var line = await store.Lines.WhenAsync("unknown peer");
        TroubleshootingPage.Explains("disconnected unknown peer", "find the program", line);
        Assert.Contains($"{own}", line, StringComparison.Ordinal);

        await SendAsync(store);
        time.Advance(TimeSpan.FromMinutes(2));
        await SendAsync(store);
        await store.Lines.WhenAsync("more refusals of");
        await store.PutAsync("healthy", "still");
    }

    // Returns the address that the store sees. The store has closed the connection.
    private static async Task<string> SendAsync(TestStore store)
    {
        using var client = new TcpClient(AddressFamily.InterNetwork);
        await client.ConnectAsync(store.Options.PeerEndpoint);
        var own = $"{client.Client.LocalEndPoint}";
        await client.GetStream().WriteAsync("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
        while (await client.GetStream().ReadAsync(new byte[100]) > 0)
        {
        }

        return own;
    }
}
