using Google.Protobuf;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Backup;
using Sampan.Etcd.Machine.Tests.Backup;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Server.Options;
using Sampan.Server.Tests.Fixture;
using Sampan.TestClusters;

namespace Sampan.Server.Tests;

/// <summary>
/// Purpose: one list element adds a state machine with its own service and leader job, on all members of the cluster.
/// </summary>
public sealed class HostedGroupTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-hosted-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_second_group_is_served_beside_etcds_and_keeps_its_state_over_a_restart()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        var counter = new CounterGroup();
        await using (var store = await HostedStores.StartAsync(options, counter))
        {
            await store.PutAsync("key", "value");
            Assert.Equal(5, await CounterGroup.AddAsync(store, 5));
            Assert.Equal(7, await CounterGroup.AddAsync(store, 2));
            await counter.Leads;
            Assert.False(counter.Ended.IsCompleted);
        }

        await counter.Ended;
        await using var again = await HostedStores.StartAsync(options, new CounterGroup());
        Assert.Equal(8, await CounterGroup.AddAsync(again, 1));
        Assert.Equal("value", await again.GetAsync("key"));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_group_that_the_program_does_not_know_stops_nothing_else()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        await using (var store = await HostedStores.StartAsync(options, new CounterGroup()))
        {
            await CounterGroup.AddAsync(store, 5);
        }

        await using (var older = await new TestStore(options).StartAsync())
        {
            await older.PutAsync("key", "value");
            Assert.False(older.Server.Failure.IsCompleted);
        }

        await using var again = await HostedStores.StartAsync(options, new CounterGroup());
        Assert.Equal(6, await CounterGroup.AddAsync(again, 1));
    }

    [Fact]
    public void Two_groups_with_one_id_are_refused() => Assert.Throws<ArgumentException>(() => new TestStore(
        TestStore.OptionsOf(1, _folder)[0], moreGroups: [new CounterGroup().Hosted, new CounterGroup().Hosted]));

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_leader_job_that_fails_stops_the_store()
    {
        var group = new CounterGroup().Hosted with
        {
            LeaderJob = (_, _) => throw new InvalidOperationException("a bug"),
        };
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0], moreGroups: [group])
            .StartAsync();
        Assert.Contains("\"lead group 3\" failed: a bug", await store.Server.Failure, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Clients_see_nothing_of_the_record()
    {
        await using var store = await HostedStores.StartAsync(TestStore.OptionsOf(1, _folder)[0], new CounterGroup());
        await CounterGroup.AddAsync(store, 5);
        var members = await store.CallAsync<MemberListRequest, MemberListResponse>(
            new MemberListRequest { Linearizable = true });
        Assert.Equal(store.Options.Self.Id, Assert.Single(members.Members).ID);
        var all = await store.CallAsync<RangeRequest, RangeResponse>(
            new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) });
        Assert.Equal((1, 0), (all.Header.Revision, all.Count));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_restored_backup_is_a_new_cluster_and_begins_with_an_empty_group()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        var counter = new CounterGroup();
        MemoryBackup backup;
        await using (var store = await HostedStores.StartAsync(options, counter))
        {
            await store.PutAsync("key", "value");
            await CounterGroup.AddAsync(store, 5);
            var read = await counter.Etcd.ReadAsync(
                EtcdCodec.Encode(EtcdQueryKind.Backup, []), ReadConsistency.Linearizable, CancellationToken.None);
            using var view = Assert.IsType<EtcdBackup>(read.View);
            view.Measure();
            backup = new MemoryBackup([.. view.Write().SelectMany(part => part.ToArray())]);
        }

        Directory.Delete(options.DataPath, recursive: true);
        var nothing = new Dictionary<string, string>(StringComparer.Ordinal);
        var flags = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["name"] = options.Name,
            ["data-dir"] = options.DataPath,
            ["initial-advertise-peer-urls"] = ClusterMember.Text(options.Self.PeerUrl),
            ["initial-cluster"] = string.Join(',', options.Members),
        };
        var member = InitialMember.From(Settings.Gather(flags, nothing, filePath: null));
        new MemberRestore(new OsFileSystem(), member).Run(RestoredState.Read(backup), new byte[32], raisedBy: 0);
        var restored = InitialMember.Fit(options, "sampan-cluster", new OsFileSystem());
        await using var again = await HostedStores.StartAsync(restored, new CounterGroup());
        Assert.Equal("value", await again.GetAsync("key"));
        Assert.Equal(1, await CounterGroup.AddAsync(again, 1));
    }
}
