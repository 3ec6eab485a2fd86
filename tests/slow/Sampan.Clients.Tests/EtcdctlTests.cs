using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests;

/// <summary>Tests etcdctl with Sampan. If etcd is installed, both servers must give the same answers.</summary>
[Collection("One cluster at a time")]
public sealed class EtcdctlTests
{
    // Commands that depend on the previous ones, with an optional input.
    private static readonly (string Command, string Input)[] Story =
    [
        ("put a 1", ""),
        ("put b 2", ""),
        ("put b 3", ""),
        ("put c/x 10", ""),
        ("put c/y 09", ""),
        ("put c/z 11", ""),
        ("put --prev-kv b 4", ""),
        ("put b --ignore-value", ""),
        ("put missing --ignore-value", ""),
        ("put b v --lease=123", ""),
        ("put fromstdin", "typed in"),
        ("get a", ""),
        ("get a --user=root:pw", ""),
        ("get nothing", ""),
        ("get a c/y", ""),
        ("get --prefix c/", ""),
        ("get --prefix c/ --limit=2", ""),
        ("get --from-key b", ""),
        ("get --prefix  --keys-only c", ""),
        ("get --prefix --count-only -w fields c", ""),
        ("get --prefix --print-value-only c", ""),
        ("get --prefix c --sort-by=KEY --order=DESCEND", ""),
        ("get --prefix c --sort-by=VALUE --order=ASCEND", ""),
        ("get --prefix c --sort-by=VALUE --order=DESCEND", ""),
        ("get --from-key a --sort-by=VERSION --order=DESCEND --limit=1", ""),
        ("get --prefix c --sort-by=CREATE --order=DESCEND", ""),
        ("get --prefix c --sort-by=MODIFY --order=ASCEND", ""),
        ("get --rev=3 b", ""),
        ("get --rev=4 --from-key a", ""),
        ("get --rev=99 b", ""),
        ("get --consistency=s a", ""),
        ("get --consistency=l a", ""),
        ("get --hex a", ""),
        ("get a -w json", ""),
        ("get a -w fields", ""),
        ("get --prefix c -w json", ""),
        ("put j 1 -w json", ""),
        ("del j -w json", ""),
        ("del j", ""),
        ("del --prev-kv b", ""),
        ("del --prefix c/x", ""),
        ("put b again", ""),
        ("get b -w fields", ""),
        ("txn", "value(\"a\") = \"1\"\n\nput yes 1\nget a\n\nput no 1\n\n"),
        ("txn", "version(\"a\") > \"5\"\ncreate(\"a\") = \"2\"\n\nput yes 1\n\nget --prefix c\ndel c/y\n\n"),
        ("txn", "mod(\"a\") < \"100\"\n\nget a\n\n\n\n"),
        ("txn -w json", "lease(\"a\") = \"0\"\n\nput t 1\n\n\n\n"),
        ("txn", "mod(\"a\") > \"0\"\n\nput twice 1\nput twice 2\n\n\n\n"),
        ("compaction 0", ""),
        ("compaction 0", ""),
        ("compaction 6", ""),
        ("compaction 6", ""),
        ("compaction 900", ""),
        ("compaction --physical 8", ""),
        ("get --rev=5 b", ""),
        ("get --rev=9 --from-key a", ""),
        ("del --from-key y", ""),
        ("get --from-key a", ""),
    ];

    [ClientFact("etcdctl", "etcd")]
    public async Task Answers_are_those_of_etcd_at_every_member()
    {
        await using var cluster = await LocalCluster.StartAsync();
        using var etcd = await RealEtcd.StartAsync();
        await ReadyAsync(etcd.Endpoint);
        var differences = new List<string>();
        for (var i = 0; i < Story.Length; i++)
        {
            var (command, input) = Story[i];
            var own = Etcdctl.Normalise(
                await Etcdctl.RunAsync(cluster.Endpoints[i % cluster.Endpoints.Length], command, input));
            var theirs = Etcdctl.Normalise(await Etcdctl.RunAsync(etcd.Endpoint, command, input));
            if (!string.Equals(own, theirs, StringComparison.Ordinal))
            {
                differences.Add($"etcdctl {command}\nSampan: {own}\netcd: {theirs}");
            }
        }

        Assert.True(differences.Count == 0, string.Join("\n\n", differences));
    }

    /// <summary>
    /// Tests random combinations of flags. SAMPAN_FUZZ sets the number of commands, and SAMPAN_SEED selects them.
    /// </summary>
    [ClientFact("etcdctl", "etcd")]
    public async Task Answers_to_random_commands_are_those_of_etcd()
    {
        var count = RandomRequestsTests.Setting("SAMPAN_FUZZ", 100);
        await using var cluster = await LocalCluster.StartAsync();
        using var etcd = await RealEtcd.StartAsync();
        await ReadyAsync(etcd.Endpoint);
        var lines = new RandomCommandLines((ulong)RandomRequestsTests.Setting("SAMPAN_SEED", 2));
        var differences = new List<string>();
        for (var i = 0; i < count && differences.Count < 20; i++)
        {
            var (command, input) = lines.Next();
            var own = Etcdctl.Normalise(await Etcdctl.RunAsync(cluster.Endpoints[i % 3], command, input));
            var theirs = Etcdctl.Normalise(await Etcdctl.RunAsync(etcd.Endpoint, command, input));
            if (!string.Equals(own, theirs, StringComparison.Ordinal))
            {
                differences.Add($"{i}: etcdctl {command}\n{input}\nSampan: {own}\netcd: {theirs}");
            }
        }

        Assert.True(differences.Count == 0, string.Join("\n\n", differences));
    }

    [ClientFact("etcdctl")]
    public async Task Members_status_health_and_hashes_are_shown()
    {
        await using var cluster = await LocalCluster.StartAsync();
        var all = string.Join(',', cluster.Endpoints);
        Assert.Equal("exit 0\nOK\n", await Etcdctl.RunAsync(cluster.Endpoints[1], "put k v"));
        // Each member publishes its name with a proposal, shortly after the start.
        var members = string.Empty;
        for (var i = 0; i < 100 && (i == 0 || members.Contains("unstarted", StringComparison.Ordinal)); i++)
        {
            members = await Etcdctl.RunAsync(cluster.Endpoints[0], "member list");
        }

        for (var i = 0; i < 3; i++)
        {
            Assert.Contains($"started, m{i}, http://127.0.0.1:", members, StringComparison.Ordinal);
            Assert.Contains($"http://{cluster.Endpoints[i]}, false", members, StringComparison.Ordinal);
        }

        var status = await Etcdctl.RunAsync(all, "endpoint status");
        Assert.Equal(3, status.Split("3.5.24", StringSplitOptions.None).Length - 1);
        Assert.Equal(1, status.Split(", true, false", StringSplitOptions.None).Length - 1);
        Assert.Contains("+------", await Etcdctl.RunAsync(all, "endpoint status -w table"), StringComparison.Ordinal);
        Assert.Contains("\"dbSize\"", await Etcdctl.RunAsync(all, "endpoint status -w json"), StringComparison.Ordinal);
        var hashes = await Etcdctl.RunAsync(all, "endpoint hashkv");
        Assert.Single(hashes.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Skip(1).Select(line => line.Split(", ")[1]).Distinct(StringComparer.Ordinal));
        Assert.StartsWith("exit 0", await Etcdctl.RunAsync(all, "endpoint health"), StringComparison.Ordinal);
        Assert.StartsWith("exit 0", await Etcdctl.RunAsync(all, "alarm list"), StringComparison.Ordinal);
        Assert.StartsWith("exit 0", await Etcdctl.RunAsync(all, "defrag"), StringComparison.Ordinal);
    }

    private static async Task ReadyAsync(string endpoint)
    {
        // etcdctl waits for the server. The first successful command means that it is ready.
        for (var i = 0; i < 20; i++)
        {
            if ((await Etcdctl.RunAsync(endpoint, "get nothing")).StartsWith("exit 0", StringComparison.Ordinal))
            {
                return;
            }
        }

        Assert.Fail("etcd did not come up");
    }
}
