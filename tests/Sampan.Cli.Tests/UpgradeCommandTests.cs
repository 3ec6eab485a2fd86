using static System.StringComparison;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: no new format is used between <c>sampan upgrade hold</c> and <c>finish</c>.</summary>
[Trait("Level", "Slow")]
public sealed class UpgradeCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-cli-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_hold_keeps_what_is_allowed_and_a_second_one_allows_nothing_more()
    {
        await using var store = await RunningStore.StartAsync(Path.Combine(_folder, "data"));
        Assert.EndsWith(
            "finish`.\nkey-expiry: allowed\nproducer-expiry: allowed\nclock-offsets: allowed\n"
            + "rule-inheritance: allowed\ntopic-settings: allowed\ntopic-compaction: allowed\n"
            + "consumer-protocol: allowed\nkafka-listeners: allowed\ntransactions: allowed\nif-present: allowed\n"
            + "shared-keys: allowed\noffset-jumps: allowed\npartition-lives: allowed\n"
            + "shared-numbers: allowed\nranges: allowed\nkey-messages: allowed\n",
            await RunAsync("upgrade hold"),
            Ordinal);
        Assert.StartsWith("New formats are not held back.", await RunAsync("upgrade finish"), Ordinal);

        // This is the hold of a release without these features.
        using var etcd = new EtcdConnection(new() { Endpoints = [store.Endpoint] });
        await etcd.WriteAsync(new EtcdTransaction().Put("/sampan/upgrade/hold", "", 0), CancellationToken.None);
        Assert.DoesNotContain("allowed", await RunAsync("upgrade hold"), Ordinal);
        Assert.Contains("run `sampan upgrade finish`", await RunAsync("kv put a 1 --ttl 1h", code: 1), Ordinal);
        await RunAsync("region pause --for 1h");
        await RunAsync("rule set --voters 5");
        Assert.Contains("does not follow changes", await RunAsync("rule set b/ --keep-together 2"), Ordinal);
        Assert.Matches(@"b/\W+5\W+0\W+first 2 parts\W+$", await RunAsync("rule list"));

        await RunAsync("upgrade finish");
        await RunAsync("kv put a 1 --ttl 1h");

        async Task<string> RunAsync(string command, int code = 0)
        {
            var run = await CommandRun.OfAsync([.. command.Split(' '), "--endpoints", store.Endpoint]);
            Assert.True(run.Code == code, run.Error);
            return run.Output + run.Error;
        }
    }
}
