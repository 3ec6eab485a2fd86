using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Sampan.Protocol.Etcd;
using Sampan.Server.Options;
using Sampan.Server.Tests.Fixture;
using Sampan.TestClusters;

namespace Sampan.Server.Tests;

/// <summary>
/// Purpose: servers on real disks and sockets form a cluster, keep acknowledged writes, and stop in order.
/// </summary>
public sealed class StoreServerTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-server-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Three_stores_serve_at_each_member_and_keep_everything_over_a_restart()
    {
        var options = TestStore.OptionsOf(3, _folder);
        await using (var cluster = await TestCluster.StartAsync(options))
        {
            foreach (var store in cluster.Stores)
            {
                await store.PutAsync(store.Options.Name, "written at " + store.Options.Name);
            }

            await AssertWholeAsync(cluster);
            await AssertMembersAsync(cluster);
        }

        await using var again = await TestCluster.StartAsync(options);
        await Task.WhenAll(again.Stores.Select(store => store.Lines.WhenAsync("ready to serve client requests")));
        await AssertWholeAsync(again);
        Assert.True(await again.Stores[0].PutAsync("after", "restart") > 4);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_store_that_lost_its_disk_is_refused_says_what_to_do_and_serves_no_linearizable_read()
    {
        var options = TestStore.OptionsOf(3, _folder);
        await using var cluster = await TestCluster.StartAsync(options);
        await cluster.Stores[0].PutAsync("key", "kept");
        await Task.WhenAll(cluster.Stores.Select(store => store.Lines.WhenAsync("published as")));
        await cluster.Stores[2].DisposeAsync();
        Directory.Delete(options[2].DataPath, recursive: true);

        await using var wiped = await new TestStore(options[2]).StartAsync();
        var sentence = await wiped.Lines.WhenAsync("lost its data directory");
        Assert.Contains("by itself in a membership change", sentence, StringComparison.Ordinal);
        Assert.Contains("`sampan member` does this", sentence, StringComparison.Ordinal);
        Assert.Contains("(store2)", sentence, StringComparison.Ordinal);
        var refusal = await Assert.ThrowsAsync<RpcException>(() => wiped.CallAsync<RangeRequest, RangeResponse>(
            new RangeRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("key") },
            new Metadata { { "hasleader", "true" } }));
        Assert.Equal("etcdserver: no leader", refusal.Status.Detail);
        var health = await wiped.Http.GetAsync("/health");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, health.StatusCode);
        Assert.Contains("lost its data directory", await health.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        await AssertKnowsNothingAsync(wiped);

        await cluster.Stores[0].PutAsync("key", "changed");
        Assert.Equal("changed", await cluster.Stores[1].GetAsync("key"));
    }

    /// <summary>A store must continue if its log goes to a full disk or to a pipe without a reader (I-71).</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_log_that_fails_ends_nothing()
    {
        var options = TestStore.OptionsOf(2, _folder);
        await using var one = new TestStore(options[0]);
        await using var two = new TestStore(options[1]);
        one.Lines.IsBroken = two.Lines.IsBroken = true;
        await Task.WhenAll(one.StartAsync(), two.StartAsync());
        await one.PutAsync("key", "value");
        await two.DisposeAsync();
        await one.Lines.WhenAsync("lost member");
        Assert.False(one.Server.Failure.IsCompleted);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_path_that_is_too_long_is_refused_with_a_sentence()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        await AssertRefusedAsync(
            options with { DataPath = Path.Combine(_folder, new string('x', 300)) },
            "^The data directory cannot be used: .* failed: .*\\.$");
    }

    /// <summary>The error for data that a first start with wrong members left behind says how to continue.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_first_start_with_wrong_members_can_be_undone()
    {
        var options = TestStore.OptionsOf(3, _folder);
        var other = ClusterMember.Of("store2", new Uri("http://127.0.0.1:1"), "sampan-cluster");
        await using (await new TestStore(
            options[0] with { Members = [options[0].Members[0], options[0].Members[1], other] }).StartAsync())
        {
        }

        await AssertRefusedAsync(options[0], "belongs to cluster .* If those were wrong .* delete their data");
        Directory.Delete(options[0].DataPath, recursive: true);
        await using var again = await new TestStore(options[0]).StartAsync();
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_leader_hands_over_when_it_is_told_to_stop()
    {
        await using var cluster = await TestCluster.StartAsync(TestStore.OptionsOf(3, _folder));
        await cluster.Stores[0].PutAsync("key", "value");
        var leader = cluster.Stores.Single(store => store.Server.Status is { IsLeader: true });
        await leader.Server.HandOverAsync();
        await leader.Lines.WhenAsync("leadership handed over");
        Assert.False(leader.Server.Status?.IsLeader);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_single_store_hands_over_nothing()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await store.PutAsync("key", "value");
        await store.Server.HandOverAsync();
        Assert.True(store.Server.Status?.IsLeader);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_disk_that_fails_ends_the_store_with_a_sentence()
    {
        var files = new FailingFiles();
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0], files).StartAsync();
        await store.PutAsync("key", "value");
        files.IsBroken = true;
        var put = store.CallAsync<PutRequest, PutResponse>(
            new PutRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("key") });
        var reason = await store.Server.Failure;
        Assert.Contains("no longer be trusted: fdatasync", reason, StringComparison.Ordinal);
        var health = await store.Http.GetAsync("/health");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, health.StatusCode);
        await store.Server.StopAsync();
        await Assert.ThrowsAsync<RpcException>(() => put);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_full_disk_is_told_and_so_is_its_end()
    {
        var files = new FailingFiles();
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0], files).StartAsync();
        await store.PutAsync("key", "value");
        files.IsFull = true;
        var large = new PutRequest
        {
            Key = Google.Protobuf.ByteString.CopyFromUtf8("key"),
            Value = Google.Protobuf.ByteString.CopyFrom(new byte[1_000_000]),
        };
        await Assert.ThrowsAsync<RpcException>(async () =>
        {
            while (true)
            {
                await store.CallAsync<PutRequest, PutResponse>(large);
            }
        });
        await store.Lines.WhenAsync("NOSPACE: the disk is full: all writes, also");
        files.IsFull = false;
        await store.Lines.WhenAsync("NOSPACE is over: the disk has free space again");
        await store.PutAsync("key", "again");
    }

    /// <summary>A leader cannot answer linearizable reads before it has written an entry.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_disk_that_is_full_since_the_start_is_told_as_that()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        await using (await new TestStore(options).StartAsync())
        {
            // The store leaves a log and preallocated segments. Another process then uses the free disk space.
        }

        foreach (var spare in Directory.GetFiles(Path.Combine(options.DataPath, "log"), "*.spare"))
        {
            File.Delete(spare);
        }

        await using var store = await new TestStore(options, new FailingFiles { IsFull = true }).StartAsync();
        await store.Lines.WhenAsync("NOSPACE: the disk is full: all writes, also");
        string health;
        do
        {
            // The store may not have become leader yet.
            health = await (await store.Http.GetAsync("/health")).Content.ReadAsStringAsync();
        }
        while (health.Contains("RAFT NO LEADER", StringComparison.Ordinal));

        Assert.Equal("""{"health":"false","reason":"ALARM NOSPACE"}""", health);
        var excluded = await store.Http.GetAsync("/health?exclude=NOSPACE");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, excluded.StatusCode);
        var metrics = await store.Http.GetStringAsync("/metrics");
        Assert.Contains("sampan_nospace 1\n", metrics, StringComparison.Ordinal);
        Assert.Contains("sampan_writes_refused{reason=\"disk\"} 1\n", metrics, StringComparison.Ordinal);
        Assert.Contains("sampan_writes_refused{reason=\"quota\"} 0\n", metrics, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "The data directory cannot be used: fdatasync of ")]
    [InlineData(false, "The store stops because its disk can no longer be trusted: fdatasync of ")]
    [Trait("Level", "Slow")]
    public async Task A_disk_that_fails_during_the_first_start_ends_it_with_a_sentence(bool isAtOnce, string sentence)
    {
        var files = new FailingFiles { IsBroken = isAtOnce, IsBrokenForWriter = true };
        await using var store = new TestStore(TestStore.OptionsOf(1, _folder)[0], files);
        var failure = await Assert.ThrowsAsync<ServerFailedException>(store.StartAsync);
        Assert.StartsWith(sentence, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_disk_that_cannot_even_be_looked_at_is_told_in_a_sentence()
    {
        await using var store = new TestStore(TestStore.OptionsOf(1, _folder)[0], new FailingFiles { IsGone = true });
        var failure = await Assert.ThrowsAsync<ServerFailedException>(store.StartAsync);
        Assert.Contains("cannot be used: stat of", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_peer_port_in_use_is_told_before_anything_is_written()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        using var holder = Hold(options.PeerEndpoint);
        await using var store = new TestStore(options);
        var failure = await Assert.ThrowsAsync<ServerFailedException>(store.StartAsync);
        Assert.Contains($"peer port {options.PeerEndpoint} is in use", failure.Message, StringComparison.Ordinal);
        Assert.Contains("--listen-peer-urls", failure.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(options.DataPath));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_client_port_in_use_is_told_before_anything_is_written()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        using var holder = Hold(options.ClientEndpoints[0]);
        await using var store = new TestStore(options);
        var failure = await Assert.ThrowsAsync<ServerFailedException>(store.StartAsync);
        Assert.Contains(
            $"client port {options.ClientEndpoints[0]} is in use", failure.Message, StringComparison.Ordinal);
        Assert.Contains("--listen-client-urls", failure.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(options.DataPath));
    }

    [Theory]
    [InlineData("clients", "Cannot listen for clients at 192.0.2.7:", "(--listen-client-urls): ")]
    [InlineData("peers", "Cannot listen for peers at 192.0.2.7:", "(--listen-peer-urls): ")]
    [InlineData("more peers", "Cannot listen for peers at 192.0.2.7:", "(--listen-peer-urls): ")]
    [Trait("Level", "Slow")]
    public async Task An_address_of_another_machine_is_told_with_its_setting(
        string whose, string what, string setting)
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        var foreign = new IPEndPoint(IPAddress.Parse("192.0.2.7"), options.ClientEndpoints[0].Port);
        await using var store = new TestStore(whose switch
        {
            "clients" => options with { ClientEndpoints = [foreign] },
            "peers" => options with { PeerEndpoint = foreign },
            _ => options with { MorePeerEndpoints = [foreign] },
        });
        var failure = await Assert.ThrowsAsync<ServerFailedException>(store.StartAsync);
        Assert.StartsWith(what, failure.Message, StringComparison.Ordinal);
        Assert.Contains(setting, failure.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(options.DataPath));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_member_of_a_cluster_that_exists_starts_as_such()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        await using (var store = await new TestStore(options).StartAsync())
        {
            await store.PutAsync("key", "value");
        }

        await using var again = await new TestStore(options with { IsNewCluster = false }).StartAsync();
        Assert.Equal("value", await again.GetAsync("key"));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Without_a_majority_the_health_names_the_missing_members()
    {
        await using var cluster = await TestCluster.StartAsync(TestStore.OptionsOf(3, _folder));
        await cluster.Stores[0].PutAsync("key", "value");

        // Another member may not be active yet. Then it gives that as the reason.
        var leader = cluster.Stores.First(store => store.Server.Status is { IsLeader: true });
        var others = cluster.Stores.Where(store => store != leader).ToArray();
        foreach (var other in others)
        {
            await other.DisposeAsync();
        }

        string health;
        do
        {
            // It may still believe that it leads, or not have noticed yet that both connections are closed.
            health = await (await leader.Http.GetAsync("/health")).Content.ReadAsStringAsync();
        }
        while (!others.All(other => health.Contains($"({other.Options.Self.Name})", StringComparison.Ordinal)));
        Assert.Contains("RAFT NO LEADER: no connection to ", health, StringComparison.Ordinal);
        Assert.DoesNotContain($"({leader.Options.Self.Name})", health, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_first_start_says_for_whom_it_waits()
    {
        var options = TestStore.OptionsOf(3, _folder);
        await using var cluster = await TestCluster.StartAsync(options[..2]);
        var store = cluster.Stores[0];
        var line = await store.Lines.WhenAsync("1 did; missing: store");
        Assert.EndsWith(" (store2)", line, StringComparison.Ordinal);
        Assert.Matches(@"store [0-9a-f]+ \(store0\) is not active in group 1 yet: first, 2 of its 2 other", line);
        Assert.Equal(line, store.Server.Complaint);
        var health = await (await store.Http.GetAsync("/health")).Content.ReadAsStringAsync();
        Assert.Contains("RAFT NO LEADER: store ", health, StringComparison.Ordinal);
        Assert.Contains("(store2)", health, StringComparison.Ordinal);

        await using var third = await new TestStore(options[2]).StartAsync();
        await store.Lines.WhenAsync("this store is active in its group");
        Assert.Null(store.Server.Complaint);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_start_that_failed_does_not_say_that_it_stopped()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        using var holder = Hold(options.PeerEndpoint);
        var store = new TestStore(options);
        await Assert.ThrowsAsync<ServerFailedException>(store.StartAsync);
        await store.DisposeAsync();
        Assert.DoesNotContain("stopped", store.Lines.All);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_directory_of_another_cluster_a_later_version_or_a_running_store_is_refused()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        var other = TestStore.OptionsOf(1, _folder, ("initial-cluster-token", "other"))[0];
        await using (var store = await new TestStore(options).StartAsync())
        {
            var ports = TestStore.OptionsOf(1, _folder)[0];
            await AssertRefusedAsync(
                options with { ClientEndpoints = ports.ClientEndpoints, PeerEndpoint = ports.PeerEndpoint },
                "the data directory .* is in use by another process\\.");
        }

        await AssertRefusedAsync(other, "the data directory .* belongs to cluster .*\\.");
        var identity = Path.Combine(options.DataPath, "store.json");
        File.WriteAllText(
            identity,
            File.ReadAllText(identity).Replace("\"format\": 3", "\"format\": 4", StringComparison.Ordinal));
        await AssertRefusedAsync(options, "store.json has format 4, .* was used by a later version");
    }

    /// <summary>
    /// An operator who sees this error has a server that does not run. The message must keep the operator from
    /// repairing the log by hand.
    /// </summary>
    [Theory]
    [InlineData(true, "log damaged: batch [0-9]+ is bad, but .*\\.log; groups: 1\\)\\. ")]
    [InlineData(false, "log damaged: this store has run before, but its log is gone .*\\)\\. ")]
    [Trait("Level", "Slow")]
    public async Task A_damaged_log_is_refused_with_what_to_do(bool isThere, string sentence)
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        await using (var store = await new TestStore(options).StartAsync())
        {
            await store.PutAsync("key", "damaged");
        }

        var log = Path.Combine(options.DataPath, "log");
        if (isThere)
        {
            var segment = Directory.GetFiles(log, "*.log").Single();
            var bytes = await File.ReadAllBytesAsync(segment);
            bytes[bytes.AsSpan().IndexOf("damaged"u8)] ^= 1;
            await File.WriteAllBytesAsync(segment, bytes);
        }
        else
        {
            Directory.Delete(log, recursive: true);
        }

        await AssertRefusedAsync(
            options,
            sentence + "Unless a part of .* this copy of the data is lost: .* \\(`sampan member` does this; see "
            + "\"Members\" in docs/operate/cluster\\.md\\)\\. If the other members are not a majority, see");
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Folders_above_the_data_directory_are_made()
    {
        var options = TestStore.OptionsOf(1, Path.Combine(_folder, "a", "b"))[0];
        await using var store = await new TestStore(options).StartAsync();
        Assert.True(Directory.Exists(Path.Combine(_folder, "a", "b", "store0", "log")));
    }

    [Fact]
    public void Options_that_are_out_of_bounds_build_no_server() => Assert.Throws<ArgumentException>(
        () => new TestStore(TestStore.OptionsOf(1, _folder)[0] with { QuotaBytes = 0 }));

    // The store has lost all data, so it must not answer that a key does not exist (I-70). It still reports its status.
    private static async Task AssertKnowsNothingAsync(TestStore wiped)
    {
        var request = new RangeRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("key"), Serializable = true };
        var refusal = await Assert.ThrowsAsync<RpcException>(
            () => wiped.CallAsync<RangeRequest, RangeResponse>(request));
        Assert.Equal(StatusCode.Unavailable, refusal.StatusCode);
        Assert.Contains("is not active in group 1", refusal.Status.Detail, StringComparison.Ordinal);
        var health = await wiped.Http.GetAsync("/health?serializable=true");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, health.StatusCode);

        var status = await wiped.CallAsync<StatusRequest, StatusResponse>(new StatusRequest());
        Assert.Equal(["etcdserver: no leader", refusal.Status.Detail], status.Errors);
        Assert.Equal(wiped.Options.Self.Id, status.Header.MemberId);
        var list = await wiped.CallAsync<MemberListRequest, MemberListResponse>(new MemberListRequest());
        Assert.Equal(3, list.Members.Count);
    }

    private static Socket Hold(IPEndPoint endpoint)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(endpoint);
        socket.Listen();
        return socket;
    }

    private static async Task AssertRefusedAsync(ServerOptions options, string pattern)
    {
        await using var store = new TestStore(options);
        var failure = await Assert.ThrowsAsync<ServerFailedException>(store.StartAsync);
        Assert.Matches(pattern, failure.Message);
    }

    private static async Task AssertWholeAsync(TestCluster cluster)
    {
        foreach (var reader in cluster.Stores)
        {
            foreach (var writer in cluster.Stores)
            {
                Assert.Equal(
                    "written at " + writer.Options.Name, await reader.GetAsync(writer.Options.Name));
            }
        }
    }

    private static async Task AssertMembersAsync(TestCluster cluster)
    {
        await Task.WhenAll(cluster.Stores.Select(store => store.Lines.WhenAsync("published as")));
        foreach (var store in cluster.Stores)
        {
            var list = await store.CallAsync<MemberListRequest, MemberListResponse>(
                new MemberListRequest { Linearizable = true });
            Assert.Equal(
                cluster.Stores.Select(other =>
                    (other.Options.Self.Id, other.Options.Name, other.Options.ClientUrls[0])).Order(),
                list.Members.Select(member => (member.ID, member.Name, member.ClientURLs.Single())).Order());
            Assert.Equal(store.Options.ClusterId, list.Header.ClusterId);
            Assert.Equal(store.Options.Self.Id, list.Header.MemberId);
        }
    }
}
