using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Sampan.AspNetCore.Tests;
using Sampan.Cli.KeyValues;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Cli.Tests.KeyValues;

/// <summary>Purpose: operators back up and restore the key-value store, and see its failures.</summary>
[Trait("Level", "Slow")]
public sealed class KvOperationTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-kv-").FullName;

    private string FilePath => Path.Combine(_folder, "keys.txt");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_restore_has_the_rules_and_higher_revisions_than_writes_after_the_export()
    {
        ulong before;
        await using (var old = await RunningStore.StartAsync(Path.Combine(_folder, "old"), ("zone", "a")))
        {
            await PutAsync(old.Endpoint, "account/1/balance");
            await RunAsync(old.Endpoint, "rule", "set", "--voters", "1", "--leader-zone", "a");
            await RunAsync(old.Endpoint, "rule", "set", "account/", "--voters", "1", "--keep-together", "2");
            await RunAsync(old.Endpoint, "kv", "export", FilePath);
            before = await PutAsync(old.Endpoint, "account/1/balance");
        }

        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(FilePath));
        }

        await using var store = await RunningStore.StartAsync(Path.Combine(_folder, "new"));
        var import = await RunAsync(store.Endpoint, "kv", "import", FilePath);
        Assert.Contains("The rule of all keys is set without its zones: ", import.Error, StringComparison.Ordinal);
        var rules = await RunAsync(store.Endpoint, "rule", "list");
        Assert.Contains("first 2 parts", rules.Output, StringComparison.Ordinal);
        Assert.Contains("voter-zones", rules.Output, StringComparison.Ordinal);
        Assert.StartsWith(
            "# sampan kv export, format 4\n# rule prefix= voters=1 learners=0 keep-together=0 leader-zone=a\n"
            + "# rule prefix=account/ voters=1 learners=0 keep-together=2 leader-zone=a inherits=voter-zones "
            + "inherits=leader-zone inherits=learners inherits=learner-zone\n",
            await File.ReadAllTextAsync(FilePath),
            StringComparison.Ordinal);
        Assert.True(await PutAsync(store.Endpoint, "account/1/balance") > before);
        Assert.True(await PutAsync(store.Endpoint, "lock") > before);
    }

    [Fact]
    public async Task A_refused_file_changes_nothing_and_a_store_with_keys_keeps_its_rules()
    {
        const ulong Future = 4_000_000_000_000_000_000;
        await using var store = await RunningStore.StartAsync(Path.Combine(_folder, "data"));
        await File.WriteAllTextAsync(FilePath, "a\t1\n# revision 9\nb\t12");
        Assert.Equal(1, (await CommandRun.OfAsync("kv", "import", FilePath, "--endpoints", store.Endpoint)).Code);
        Assert.Equal(1UL, await PutAsync(store.Endpoint, "c"));

        var keys = string.Concat(Enumerable.Range(1, 20).Select(value => $"d\t{value}\n"));
        await File.WriteAllTextAsync(
            FilePath, $"# rule prefix= voters=1 learners=0 keep-together=3\n{keys}# revision {Future}\n# 20 keys\n");
        var import = await RunAsync(store.Endpoint, "kv", "import", FilePath);
        Assert.Contains("--rules sets them", import.Error, StringComparison.Ordinal);
        Assert.Equal("c\t1\nd\t20\n", (await RunAsync(store.Endpoint, "kv", "scan")).Output);
        Assert.Equal(Future + 21, await PutAsync(store.Endpoint, "c"));
        Assert.DoesNotContain("3 parts", await ListRulesAsync(), StringComparison.Ordinal);

        await RunAsync(store.Endpoint, "kv", "import", FilePath, "--rules");
        Assert.Contains("3 parts", await ListRulesAsync(), StringComparison.Ordinal);

        async Task<string> ListRulesAsync() => (await RunAsync(store.Endpoint, "rule", "list")).Output;
    }

    [Fact]
    public async Task Commands_send_the_header_that_an_application_requires()
    {
        await using var host = await StoreHost.StartAsync(
            _folder,
            services: KeyAuthentication.AddTo,
            endpoints: app => app.MapSampan().RequireAuthorization(),
            groups: groups => groups.AddKeyValues());
        string[][] commands =
            [["kv", "put", "a", "1"], ["region", "list"], ["rule", "list"], ["rule", "set", "a", "--voters", "1"]];
        foreach (var command in commands)
        {
            var refused = await CommandRun.OfAsync([.. command, "--endpoints", host.Address]);
            Assert.Contains("may need --header", refused.Error, StringComparison.Ordinal);
            var header = $"{KeyAuthentication.Header}: {KeyAuthentication.Key}";
            await RunAsync(host.Address, [.. command, "--header", header]);
        }
    }

    [Fact]
    public async Task Status_and_metrics_show_a_region_without_a_majority()
    {
        var stores = TestStore.OptionsOf(3, _folder).Select(options => new TestStore(options)).ToList();
        try
        {
            await Task.WhenAll(stores.Select(store => store.StartAsync()));
            await stores[0].PutAsync("a", "b");
            await PutAsync(EndpointOf(stores[0]), "a");
            await RunAsync(EndpointOf(stores[0]), "rule", "set", "--voters", "1");
            TestStore[] holders;
            do
            {
                var list = (await RunAsync(EndpointOf(stores[0]), "region", "list")).Output.Split('\n');
                var row = list.First(line => line.Contains("(first)", StringComparison.Ordinal));
                holders = [.. stores.Where(store => row.Contains(store.Options.Name, StringComparison.Ordinal))];
            }
            while (holders.Length > 1);

            var needed = await CommandRun.OfAsync(
                "member", "safe-to-stop", holders[0].Options.Name, "--endpoints", EndpointOf(stores[0]));
            Assert.Equal(1, needed.Code);
            Assert.Contains("region 1.", needed.Error, StringComparison.Ordinal);
            stores.Remove(holders[0]);
            await RunAsync(EndpointOf(stores[0]), "member", "safe-to-stop", stores[1].Options.Name, "--wait");
            await holders[0].DisposeAsync();
            Assert.Equal(1, (await CommandRun.OfAsync("kv", "get", "a", "--endpoints", EndpointOf(stores[0]))).Code);
            var metrics = await stores[0].Http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
            Assert.Matches(@"\nsampan_regions_request_failures_total\{kind=""read"",reason=""\w+""\} [1-9]", metrics);
            var status = await Poll.UntilAsync(
                () => CommandRun.OfAsync("status", "--endpoints", EndpointOf(stores[0])),
                run => run.Error.Contains("key-value store fail, because region 1", StringComparison.Ordinal));

            Assert.Equal(1, status.Code);
            var json = await CommandRun.OfAsync("status", "--json", "--endpoints", EndpointOf(stores[0]));
            var problems = System.Text.Json.Nodes.JsonNode.Parse(json.Output)?["problems"]?.AsArray() ?? [];
            Assert.Contains(
                $"unavailable: Start {holders[0].Options.Name}.",
                problems.Select(problem => $"{problem?["code"]}: {problem?["advice"]}"),
                StringComparer.Ordinal);
        }
        finally
        {
            await Task.WhenAll(stores.Select(store => store.DisposeAsync().AsTask()));
        }

        static string EndpointOf(TestStore store) => store.Options.ClientEndpoints[0].ToString();
    }

    private static async Task<CommandRun> RunAsync(string endpoint, params string[] command)
    {
        var run = await CommandRun.OfAsync([.. command, "--endpoints", endpoint]);
        Assert.True(run.Code == 0, run.Error);
        return run;
    }

    private static async Task<ulong> PutAsync(string endpoint, string key) => ulong.Parse(
        string.Concat((await RunAsync(endpoint, "kv", "put", key, "1")).Output.Where(char.IsAsciiDigit)),
        CultureInfo.InvariantCulture);
}
