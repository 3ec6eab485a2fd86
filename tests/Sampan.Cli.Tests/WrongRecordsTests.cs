using System.Security.Cryptography;
using System.Text.Json;
using Sampan.TestClusters;

namespace Sampan.Cli.Tests;

/// <summary>
/// Purpose: whatever other clients write below the root, each command shows the correct records, and prints only plain
/// text of a limited length.
/// </summary>
[Collection(ClusterTests.Name)]
[Trait("Level", "Slow")]
public sealed class WrongRecordsTests(SharedClusters clusters)
{
    private const string Time = "2026-12-21T06:00:00+00:00";

    /// <summary>
    /// For each part: examples of its records, and its commands. Each example is also stored as it is, with the name
    /// 500. A command is followed by a text of its output.
    /// </summary>
    private static readonly Dictionary<string, (string[] Records, string[] Commands)> _parts =
        new(StringComparer.Ordinal)
        {
            ["config"] = (
                [
                    """config/*/current {"release":500,"rollout":{"release":2,"labels":{"a":"b"}},"last":2}""",
                    $$"""config/500/releases/* {"author":"ann","time":"{{Time}}","note":"n","values":{"A":"one"} }""",
                    "config/500/* 1",
                    $$"""config/500/readers/* {"format":1,"publicKey":"{{NewPublicKey()}}"}""",
                    """applied/orders/* {"releases":{"500":1},"rejected":{"500":{"release":2,"reason":"too low"}}}""",
                ],
                [
                    "config list > 500", "config status 500 > too low", "config history 500 > ann",
                    "config get 500 > one", "config get 500 -w json > one", "config set other A=1 > Release 1 of other",
                    "config delete 1000 --force > are deleted", "config readers list 500 > 500",
                ]),
            ["services"] = (
                [
                    """services/orders/* {"uris":{"http":"http://a.invalid"},"zone":"b","version":"1.4","state":0}""",
                    $$"""disabled/orders/* {"author":"ann","time":"{{Time}}","reason":"repair"}""",
                ],
                ["services > 1.4", "services list orders > disabled", "services enable orders 500 > gets requests"]),
            ["jobs"] = (
                [
                    """jobs/s/jobs/g/* {"type":"Report","description":"d","durable":true,"data":{"a":1}}""",
                    $$"""
                    jobs/s/triggers/g/* {"status":"waiting","pause":{"time":"{{Time}}","by":"ann"},"trigger":{
                    "Key":{"Name":"*","Group":"g"},"JobKey":{"Name":"500","Group":"g"},"Priority":5,
                    "NextFireTimeUtc":"{{Time}}","MisfireThreshold":"00:00:07","OverlapPolicy":"Skip"} }
                    """,
                    $$"""
                    jobs/s/firings/g/*/only {"trigger":{"name":"500","group":"g"},"instance":"host1","session":"7f",
                    "number":9,"fired":"{{Time}}"}
                    """,
                    """jobs/s/nodes/* {"instance":"host1"}""",
                    $$"""
                    jobs/s%history/* {"format":1,"runs":[{"id":"1-9","group":"g","name":"500","trigger":"g.500",
                    "instance":"host1","started":"{{Time}}","milliseconds":5,"outcome":"failed","error":"no paper"}]}
                    """,
                    """jobs/*/calendars/a {"calendar":{}}""",
                ],
                [
                    "jobs > g.500", "jobs -w json > host1", "jobs pause g.500 > starts no jobs",
                    "jobs run g.500 > g.500 starts", "jobs history 500 > no paper", "jobs history -w json > g.500",
                ]),
            ["locks"] = (["""locks/*/7f-1 {"host":"host1","process":7}""", "locks/a/* 1"], ["locks > host1 process 7"]),
            ["quotas"] = (
                [
                    """quotas/*/rules/orders {"text":"5 in 01:00:00","settings":{"Permits":"5"}}""",
                    """quotas/500/partitions/* {"format":1,"partition":"ann","place":1,"permits":[[1,2]]}""",
                    """quotas/*/counts {"format":1,"permits":[[1,2]]}""",
                    """quotas/500/instances/* {"perSecond":5,"demand":3}""",
                    "quotas/500/slots/* {}",
                ],
                ["quotas > 5 in 01:00:00", "quotas list 500 > per second", "quotas reset 500 > are reset"]),
            ["alarms"] = (
                [
                    // An alarm's text can be anything. With this one, each acknowledgment has its alarm.
                    $$"""alarms/*/disk {"by":"full","note":"n","at":"{{Time}}"}""",
                    $$"""acknowledged/* {"by":"ann","note":"ordered","at":"{{Time}}"}""",
                    "alarms/backup/* 1",
                ],
                ["alarms > ann ordered", "alarms -w json > ordered", "alarms end backup > backup"]),
            ["sagas"] = (
                [
                    $$"""
                    sagas/order/open/* {"uuid":"1","state":"Undoing","steps":[{"name":"pay","undo":true}],
                    "position":0,"input":{"amount":30},"owner":"500","error":"refused","at":"{{Time}}"}
                    """,
                    $$"""sagas/done/ended/* {"uuid":"1","state":"Undone","reason":"r","input":"f1","at":"{{Time}}"}""",
                    $$"""sagas/order/requests/* {"action":"Retry","by":"ann","reason":"repaired","at":"{{Time}}"}""",
                    $$"""
                    sagas/trip/open/* {"uuid":"1","steps":[{"name":"ok","check":true,"wait":"01:00:00"}],"input":1,
                    "results":{"a":"F7"},"signals":{"b":{"uuid":"1"} },"since":"{{Time}}"}
                    """,
                    "sagas/*/instances/500 1",
                ],
                [
                    "sagas > order", "sagas -w json > repaired", "sagas order 500 > refused", "sagas done > 500",
                    "sagas trip 500 > F7", "sagas --state waiting > trip", "sagas signal trip 500 ok > is stored",
                ]),
        };

    public static TheoryData<string> Parts => [.. _parts.Keys];

    [Theory]
    [MemberData(nameof(Parts))]
    public async Task Commands_show_the_correct_records_as_plain_text(string part)
    {
        var (cluster, root) = (await clusters.GetAsync(ServerKind.Sampan), $"/generated-{part}");
        var (records, commands) = _parts[part];
        await WrongRecords.WriteAsync(cluster, root, records);
        foreach (var record in records.Select(one => one.Replace("*", "500", StringComparison.Ordinal).Split(' ', 2)))
        {
            await cluster.PutAsync($"{root}/{record[0]}", record[1]);
        }

        var warnings = new List<string>();
        foreach (var (command, expected) in commands.Select(one => (one.Split(" > ")[0], one.Split(" > ")[1])))
        {
            var run = await CommandRun.OfAsync(
                [.. command.Split(' '), "--root", root, "--endpoints", cluster.Addresses[0].Authority]);
            Assert.True(run.Code == 0, $"{command}: {run.Error}");
            Assert.True(run.Output.Contains(expected, StringComparison.Ordinal), $"{command} lacks {expected}");
            WrongRecords.AssertPlain(run.Output + run.Error);
            if (command.EndsWith("json", StringComparison.Ordinal))
            {
                JsonDocument.Parse(run.Output).Dispose();
            }
            else
            {
                Assert.False(run.Output.Contains(WrongRecords.EndOfLongText), $"{command} does not cut a text");
            }

            var lines = run.Error.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
            Assert.InRange(lines.Length, 0, 100);
            Assert.Distinct(lines, StringComparer.Ordinal);
            warnings.AddRange(lines);
        }

        Assert.NotEmpty(warnings);
        Assert.All(warnings, line => Assert.Matches("^sampan: warning: the key .{1,200} is ignored: .{1,300}$", line));
    }

    [Fact]
    public async Task A_wrong_report_gets_one_warning_and_scripts_get_exact_values()
    {
        const string Value = "[red]\e[2J\u202e\t";
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        Task<CommandRun> RunAsync(params string[] arguments) => CommandRun.OfAsync(
            ["config", .. arguments, "--root", "/exact", "--endpoints", cluster.Addresses[0].Authority]);

        await cluster.PutAsync("/exact/applied/other/1", "{}");
        Assert.Equal(
            new CommandRun(
                0,
                "Release 1 of orders is for all instances.\n",
                "sampan: warning: the key /exact/applied/other/1 is ignored: "
                + "its value is not the expected record, or lacks a required member.\n"),
            await RunAsync("set", "orders", $"A={Value}"));
        Assert.Equal($"{Value}\n", (await RunAsync("get", "orders", "A")).Output);
        Assert.Contains("│ [red] [2J\uFFFD ", (await RunAsync("get", "orders")).Output, StringComparison.Ordinal);
        var json = (await RunAsync("get", "orders", "-w", "json")).Output;
        WrongRecords.AssertPlain(json);
        using var values = JsonDocument.Parse(json);
        Assert.Equal(Value, values.RootElement.GetProperty("A").GetString());
    }

    private static string NewPublicKey()
    {
        using var key = RSA.Create(2048);
        return Convert.ToBase64String(key.ExportSubjectPublicKeyInfo());
    }
}
