using System.Text.Json;
using Sampan.TestClusters;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: <c>sampan alarms</c> shows and changes alarms, and explains errors.</summary>
[Collection(ClusterTests.Name)]
[Trait("Level", "Slow")]
public sealed class AlarmsCommandTests(SharedClusters clusters)
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task An_alarm_is_raised_shown_acknowledged_and_ended(ServerKind kind)
    {
        // The records of other tests raise alarms on the shared cluster after a minute.
        await using var cluster = await Cluster.StartAsync(kind);
        var endpoint = cluster.Addresses[0].Authority;
        Assert.Equal("There is no alarm.\n", await RunAsync());
        Assert.Equal(
            "Raised backup. To resolve it, run `sampan alarms end "
            + "backup`.\n", await RunAsync("raise", "backup", "No backup"));
        await RunAsync("raise", "backup", "Disk\nfull", "--item", "nas1");
        Assert.EndsWith(
            " takes care of backup: no reminders for 24 hours.\n",
            await RunAsync("acknowledge", "backup", "--note", "ordered"),
            StringComparison.Ordinal);
        Assert.Matches("│ backup +│ 2 +│ No backup; Disk full +│ .* ordered +│\n", await RunAsync());
        using var json = JsonDocument.Parse(await RunAsync("-w", "json"));
        Assert.Equal("nas1", json.RootElement[0].GetProperty("items")[1].GetProperty("name").GetString());
        Assert.Equal(
            "Ended backup. Receivers are notified after a "
            + "minute.\n", await RunAsync("end", "backup", "--item", "nas1"));
        await RunAsync("end", "backup");
        Assert.Equal("There is no alarm.\n", await RunAsync());

        async Task<string> RunAsync(params string[] arguments)
        {
            var run = await CommandRun.OfAsync(["alarms", .. arguments, "--endpoints", endpoint]);
            Assert.Equal((0, string.Empty), (run.Code, run.Error));
            return run.Output;
        }
    }

    [Theory]
    [InlineData("There is no alarm none. `sampan alarms` shows all.", "end", "none")]
    [InlineData("There is no alarm none. `sampan alarms` shows all.", "acknowledge", "none")]
    [InlineData("NAME is 'a/b'; a name has only letters, digits, dots, hyphens", "raise", "a/b", "text")]
    [InlineData("--root is '/shop'; the leader sends only the alarms below /sampan.", "test", "--root", "/shop")]
    [InlineData("TEXT is empty; say what happened.", "raise", "backup", " ")]
    public async Task What_is_wrong_is_explained(string sentence, params string[] arguments)
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        var run = await CommandRun.OfAsync(["alarms", .. arguments, "--endpoints", cluster.Addresses[0].Authority]);
        Assert.Equal(1, run.Code);
        Assert.StartsWith($"sampan: {sentence}", run.Error, StringComparison.Ordinal);
    }
}
