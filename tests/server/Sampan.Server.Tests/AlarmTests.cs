using Google.Protobuf;
using Sampan.Protocol.Etcd;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Server.Tests;

/// <summary>Tests that the leader sends alarms, and what a wrong file of receivers causes.</summary>
public sealed class AlarmTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-alarms-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_leader_logs_an_alarm_and_the_next_one_does_not_repeat_it()
    {
        await using var cluster = await TestCluster.StartAsync(TestStore.OptionsOf(3, _folder));
        await cluster.Stores[0].PutAsync("/sampan/alarms/backup/nas1", "No backup");
        var logged = cluster.Stores.Select(store => store.Lines.WhenAsync("Alarm backup: No backup")).ToArray();
        var leader = cluster.Stores[Array.IndexOf(logged, await Task.WhenAny(logged))];

        // After the message, the record has the number of items.
        await Poll.UntilContainsAsync("\"count\":1", async () => $"{await leader.GetAsync("/sampan/announced/log")}");

        await leader.DisposeAsync();
        var others = cluster.Stores.Where(store => store != leader).ToArray();
        await others[0].PutAsync("/sampan/alarms/disk/nas1", "Disk full");
        await Task.WhenAny(others.Select(store => store.Lines.WhenAsync("Alarm disk: Disk full")));
        var lines = others.SelectMany(store => store.Lines.All);
        Assert.DoesNotContain(lines, line => line.Contains("Alarm backup", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/sampan")]
    [InlineData("/shop")]
    [Trait("Level", "Slow")]
    public async Task The_leader_reports_services_and_sagas_without_instances(string root)
    {
        var time = new AdvancedTime();
        var options = TestStore.OptionsOf(1, _folder, ("alarm-roots", root))[0];
        await using var store = await new TestStore(options, time: time).StartAsync();
        await store.PutAsync($"{root}/sagas/transfer/open/1", "{}");
        await store.PutAsync($"{root}/services/orders/10.0.0.7:80", "{\"uris\":{\"http\":\"http://10.0.0.7:80\"}}");
        await store.PutAsync($"{root}/alarms/services.orders/instances", "No instance");
        await Poll.UntilAsync(() => store.GetAsync($"{root}/alarms/services.orders/instances"), text => text is null);

        await store.CallAsync<DeleteRangeRequest, DeleteRangeResponse>(
            new DeleteRangeRequest { Key = ByteString.CopyFromUtf8($"{root}/services/orders/10.0.0.7:80") });
        foreach (var alarm in (string[])["services.orders", "sagas.transfer"])
        {
            while (await store.GetAsync($"{root}/alarms/{alarm}/instances") is null)
            {
                time.Advance(TimeSpan.FromSeconds(10));
            }

            await store.Lines.WhenAsync($"Alarm {alarm}: ");
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_alarms_of_a_root_with_services_are_sent_unless_the_roots_are_listed()
    {
        const string Instance = "/shop/eu/services/orders/10.0.0.7:80";
        var options = TestStore.OptionsOf(1, _folder)[0];
        await using (var listed = await new TestStore(options with { MoreAlarmRoots = ["/sampan"] }).StartAsync())
        {
            await listed.PutAsync(Instance, "{\"uris\":{\"http\":\"http://10.0.0.7:80\"}}");
            await listed.Lines.WhenAsync("the alarms under /shop/eu are not sent");
        }

        await using (var store = await new TestStore(options).StartAsync())
        {
            await store.PutAsync("/shop/eu/alarms/backup/nas1", "No backup");
            await store.Lines.WhenAsync("Alarm backup: No backup");
            var problems = await store.Server.Cluster.ReadProblemsAsync(default);
            Assert.DoesNotContain(problems, one => one.Code is "root_unwatched");
            await store.CallAsync<DeleteRangeRequest, DeleteRangeResponse>(
                new DeleteRangeRequest { Key = ByteString.CopyFromUtf8(Instance) });
            Assert.NotNull(await store.GetAsync("/sampan/roots/shop/eu"));

            // Another member has recorded this root.
            await store.PutAsync("/sampan/roots/bank", "{}");
            await store.PutAsync("/bank/alarms/vault/door", "Open");
            await store.Lines.WhenAsync("Alarm vault: Open");
        }

        await using var restarted = await new TestStore(options).StartAsync();
        await restarted.PutAsync("/bank/alarms/disk/nas1", "Disk full");
        await restarted.Lines.WhenAsync("Alarm disk: Disk full");
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_root_whose_alarms_are_not_sent_is_a_problem()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await store.PutAsync("/sampan/alarms/backup/nas1", "No backup");
        await store.PutAsync("/sampan/sagas/alarms/open/1", "{}");
        await store.PutAsync("/other/services/orders/1", "of other software");
        Assert.DoesNotContain(await store.Server.Cluster.ReadProblemsAsync(default), one => one.Subject is "alarms");

        await store.PutAsync("/shop/eu/alarms/backup/nas1", "No backup");

        Assert.Contains(await store.Server.Cluster.ReadProblemsAsync(default), one => one.Code is "root_unwatched");
        await store.Lines.WhenAsync("the alarms under /shop/eu are not sent");
        Assert.Throws<SettingException>(() => TestStore.From(("alarm-roots", "/shop/")));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_wrong_file_of_receivers_is_refused_before_anything_is_written()
    {
        var path = Path.Combine(_folder, "alarms.json");
        await File.WriteAllTextAsync(path, "{\"ops\": {\"type\": \"mail\"}}");
        var options = TestStore.OptionsOf(1, _folder, ("alarm-file", path))[0];
        await using var store = new TestStore(options);
        var failure = await Assert.ThrowsAsync<ServerFailedException>(store.StartAsync);
        Assert.Contains($"--alarm-file is '{path}'", failure.Message, StringComparison.Ordinal);
        Assert.Contains("ops.type must be", failure.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(options.DataPath));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task An_address_instead_of_the_file_is_not_shown()
    {
        var options = TestStore.OptionsOf(1, _folder, ("alarm-file", "http://127.0.0.1/send?access_token=abc"))[0];
        await using var store = new TestStore(options);
        var failure = await Assert.ThrowsAsync<ServerFailedException>(store.StartAsync);
        Assert.Contains("--alarm-file must be the path", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_name_of_the_cluster_that_messages_cannot_contain_is_refused()
    {
        Assert.Equal("生产-1", TestStore.From(("cluster-name", "生产-1")).ClusterName);
        var failure = Assert.Throws<SettingException>(() => TestStore.From(("cluster-name", "a\"b")));
        Assert.Contains("up to 64 letters", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_changed_file_of_receivers_is_used_unless_it_is_wrong()
    {
        var path = Path.Combine(_folder, "alarms.json");
        await File.WriteAllTextAsync(path, "{}");
        var options = TestStore.OptionsOf(1, _folder, ("alarm-file", path))[0];
        await using var store = await new TestStore(options).StartAsync();
        await File.WriteAllTextAsync(path, "{\"ops\": 1}");
        await store.Lines.WhenAsync("the earlier receivers of alarms remain: receiver 1 must be an object");
        await Poll.UntilContainsAsync("could not start with its present alarm-file", async () =>
        {
            using var answer = await store.Http.GetAsync(new Uri("/safe-to-stop", UriKind.Relative));
            return await answer.Content.ReadAsStringAsync();
        });
        await File.WriteAllTextAsync(path, "{\"ops\": {\"type\": \"webhook\", \"url\": \"http://127.0.0.1:9/\"}}");
        await store.Lines.WhenAsync("alarms are sent to: log, ops");
    }
}
