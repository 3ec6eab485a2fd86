using System.Globalization;
using System.Text.RegularExpressions;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests;

/// <summary>
/// Tests that endpoints can be specified as for etcd: as URLs, as lists, or by the cluster itself. Their form affects
/// the authority header of the calls. The output must be the same as with etcd.
/// </summary>
[Collection("One cluster at a time")]
[Trait("Level", "Nightly"), Trait("Part", "clients")]
public sealed partial class EtcdctlEndpointsTests
{
    // {0}, {1} and {2} are the addresses of the members.
    private static readonly string[] _endpoints =
    [
        "http://{0}",
        "{0},{1},{2}",
        "http://{0},http://{1},http://{2}",
        "{1},http://{2}",
    ];

    private static readonly string[] _commands =
    [
        "put k v",
        "get k",
        "get k -w json",
        "del k",
        "endpoint health",
        "endpoint status",
        "endpoint status -w json",
        "endpoint hashkv",
        "defrag",
        "member list",
        "alarm list",
        "endpoint health --cluster",
        "endpoint status --cluster",
        "endpoint status --cluster -w json",
        "endpoint hashkv --cluster",
        "defrag --cluster",
    ];

    [ClientFact("etcdctl", "etcd")]
    public async Task Endpoints_may_be_written_in_any_way()
    {
        await using var cluster = await LocalCluster.StartAsync();
        using var etcd = await RealEtcd.StartAsync(members: 3);
        await StartedAsync(cluster.Endpoints);
        await StartedAsync(etcd.Endpoints);
        var differences = new List<string>();
        foreach (var endpoints in _endpoints)
        {
            foreach (var command in _commands)
            {
                var own = await RunAsync(cluster.Endpoints, endpoints, command);
                var theirs = await RunAsync(etcd.Endpoints, endpoints, command);
                if (!own.StartsWith("exit 0\n", StringComparison.Ordinal)
                    || !string.Equals(own, theirs, StringComparison.Ordinal))
                {
                    differences.Add($"etcdctl --endpoints={endpoints} {command}\nSampan: {own}\netcd: {theirs}");
                }
            }
        }

        Assert.True(differences.Count == 0, string.Join("\n\n", differences));
    }

    // Sorts the lines, because members are listed by ID, and healthy ones in the order of their answers.
    private static async Task<string> RunAsync(string[] members, string endpoints, string command)
    {
        var named = string.Format(CultureInfo.InvariantCulture, endpoints, [.. members]);
        var lines = (await Etcdctl.RunAsync(named, command)).Split('\n');
        var others = lines.Skip(1).Select(line => Varying().Replace(line, "#")).Order(StringComparer.Ordinal);
        return string.Join('\n', others.Prepend(lines[0]));
    }

    // Waits until every member has published its name. Then both clusters have a leader.
    private static async Task StartedAsync(string[] members)
    {
        for (var i = 0; i < 200; i++)
        {
            var answer = await Etcdctl.RunAsync(members[0], "member list");
            if (answer.Split(", started, ", StringSplitOptions.None).Length == members.Length + 1)
            {
                return;
            }
        }

        Assert.Fail("the members did not start");
    }

    // Sizes, the leader flag, and everything with digits: addresses, names, IDs, versions, terms, hashes, times.
    [GeneratedRegex(
        @"\d[\d.]* k?B|(?<=, )(true|false)(?=, false, )|[\w.]*\d[\w.:]*",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Varying();
}
