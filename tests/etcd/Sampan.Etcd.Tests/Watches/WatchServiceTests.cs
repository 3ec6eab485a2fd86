using Google.Protobuf;
using Sampan.Etcd.Tests.Fixture;
using Sampan.Grpc;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;

namespace Sampan.Etcd.Tests.Watches;

/// <summary>Purpose: the Watch service answers as etcd's.</summary>
public sealed class WatchServiceTests
{
    private readonly ServicesUnderTest _services = new();

    [Fact]
    public async Task A_watcher_gets_changes_with_previous_versions()
    {
        await PutAsync("a", "1");
        using var client = _services.Watch();
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a"), PrevKv = true });
        var created = await client.ReadAsync();
        Assert.Equal((0, true, false, 2L), (
            created.WatchId, created.Created, created.Canceled, created.Header.Revision));
        Assert.Equal((ServicesUnderTest.ClusterId, ServicesUnderTest.MemberId, 5UL), (
            created.Header.ClusterId, created.Header.MemberId, created.Header.RaftTerm));

        await PutAsync("b", "other");
        await PutAsync("a", "2");
        var put = await client.ReadAsync();
        Assert.Equal(4, put.Header.Revision);
        Assert.Equal("PUT a=2, was 1", Shown(Assert.Single(put.Events)));
        await CallAsync("KV/DeleteRange", new DeleteRangeRequest { Key = Requests.Utf8("a") });
        Assert.Equal("DELETE a=, was 2", Shown(await client.NextAsync()));
    }

    [Fact]
    public async Task A_watcher_that_begins_in_the_past_gets_the_history_and_then_new_changes()
    {
        for (var i = 2; i < 50; i++)
        {
            await PutAsync("a", $"{i}");
        }

        using var client = _services.Watch();
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a"), StartRevision = 10 });
        Assert.True((await client.ReadAsync()).Created);
        for (var i = 10; i < 60; i++)
        {
            if (i >= 50)
            {
                await PutAsync("a", $"{i}");
            }

            Assert.Equal($"PUT a={i}", Shown(await client.NextAsync()));
        }
    }

    /// <summary>A client that was at a member which is ahead resumes here.</summary>
    [Fact]
    public async Task A_watcher_that_begins_in_the_future_gets_nothing_before()
    {
        using var client = _services.Watch();
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a"), StartRevision = 4 });
        Assert.True((await client.ReadAsync()).Created);
        await client.RequestProgressAsync();
        await PutAsync("a", "2");
        await PutAsync("a", "3");
        var progress = await client.ReadAsync();
        Assert.Equal((-1L, 3L, 0), (progress.WatchId, progress.Header.Revision, progress.Events.Count));
        await PutAsync("a", "4");
        Assert.Equal("PUT a=4", Shown(await client.NextAsync()));
    }

    [Fact]
    public async Task Refused_watchers_have_no_ID_and_etcds_reason()
    {
        using var client = _services.Watch();
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a"), WatchId = 7 });
        Assert.Equal(7, (await client.ReadAsync()).WatchId);
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a"), WatchId = 7 });
        IsRefused(await client.ReadAsync(), "mvcc: duplicate watch ID provided on the WatchStream");
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("b"), RangeEnd = Requests.Utf8("a") });
        IsRefused(await client.ReadAsync(), "mvcc: watcher range is empty");
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("b"), StartRevision = -1 });
        IsRefused(await client.ReadAsync(), "etcdserver: mvcc: required revision has been compacted");

        // The server chooses free IDs.
        await client.CreateAsync(new WatchCreateRequest());
        Assert.Equal(0, (await client.ReadAsync()).WatchId);
        await client.CreateAsync(new WatchCreateRequest());
        Assert.Equal(1, (await client.ReadAsync()).WatchId);
    }

    [Fact]
    public async Task After_its_cancellation_a_watcher_gets_nothing()
    {
        using var client = _services.Watch();
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a") });
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a") });
        await client.CancelAsync(0);
        await client.CancelAsync(0);
        Assert.True((await client.ReadAsync()).Created);
        Assert.True((await client.ReadAsync()).Created);
        var canceled = await client.ReadAsync();
        Assert.Equal((0L, true, string.Empty), (canceled.WatchId, canceled.Canceled, canceled.CancelReason));
        await PutAsync("a", "1");
        Assert.Equal(1, (await client.ReadAsync()).WatchId);
    }

    [Fact]
    public async Task A_watcher_that_needs_a_compacted_revision_ends_with_the_compact_revision()
    {
        for (var i = 2; i < 10; i++)
        {
            await PutAsync("a", $"{i}");
        }

        await CallAsync("KV/Compact", new CompactionRequest { Revision = 6 });
        using var client = _services.Watch();
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a"), StartRevision = 5 });
        Assert.Equal((0L, true, false), Kind(await client.ReadAsync()));
        var compacted = await client.ReadAsync();
        Assert.Equal((0L, false, true), Kind(compacted));
        Assert.Equal((6L, 0L), (compacted.CompactRevision, compacted.Header.Revision));
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a"), StartRevision = 6 });
        Assert.Equal((1L, true, false), Kind(await client.ReadAsync()));
        Assert.Equal("PUT a=6", Shown(await client.NextAsync()));
    }

    /// <summary>etcd loses this event in some versions.</summary>
    [Fact]
    public async Task A_delete_of_the_compact_revision_can_still_be_watched()
    {
        await PutAsync("a", "2");
        await CallAsync("KV/DeleteRange", new DeleteRangeRequest { Key = Requests.Utf8("a") });
        await PutAsync("b", "4");
        await CallAsync("KV/Compact", new CompactionRequest { Revision = 3 });
        await CallAsync("Maintenance/Defragment", new DefragmentRequest());
        using var client = _services.Watch();
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a"), StartRevision = 3 });
        Assert.True((await client.ReadAsync()).Created);
        Assert.Equal("DELETE a=", Shown(await client.NextAsync()));
    }

    [Fact]
    public async Task Idle_watchers_get_periodic_progress_notifications_if_they_want_them()
    {
        using var client = _services.Watch();
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a"), ProgressNotify = true });
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("b"), ProgressNotify = true });
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("c") });
        for (var i = 0; i < 3; i++)
        {
            Assert.True((await client.ReadAsync()).Created);
        }

        await PutAsync("b", "2");
        Assert.Equal("PUT b=2", Shown(await client.NextAsync()));
        _services.Advance(TimeSpan.FromMinutes(11));
        var progress = await client.ReadAsync();
        Assert.Equal((0L, 2L, 0), (progress.WatchId, progress.Header.Revision, progress.Events.Count));

        // The second one is idle since then.
        _services.Advance(TimeSpan.FromMinutes(11));
        Assert.Equal(0, (await client.ReadAsync()).WatchId);
        Assert.Equal(1, (await client.ReadAsync()).WatchId);
    }

    [Fact]
    public async Task A_client_that_reads_slowly_gets_everything_and_delays_nobody()
    {
        const int Events = 500;
        var filler = new string('x', 200);
        using var slow = _services.Watch();
        using var fast = _services.Watch();
        foreach (var client in new[] { slow, fast })
        {
            await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a") });
            Assert.True((await client.ReadAsync()).Created);
        }

        for (var i = 0; i < Events; i++)
        {
            await PutAsync("a", $"{i} {filler}");
            Assert.Equal($"PUT a={i} {filler}", Shown(await fast.NextAsync()));
        }

        Assert.Equal(1, _services.Watches.GetCounts().SlowWatchers);
        for (var i = 0; i < Events; i++)
        {
            Assert.Equal($"PUT a={i} {filler}", Shown(await slow.NextAsync()));
        }

        await slow.RequestProgressAsync();
        Assert.Equal(Events + 1, (await slow.ReadAsync()).Header.Revision);
        Assert.Equal(0, _services.Watches.GetCounts().SlowWatchers);
    }

    [Fact]
    public async Task Large_responses_are_split_if_the_client_allows_it()
    {
        using var client = _services.Watch();
        var all = new WatchCreateRequest { Key = Requests.Utf8("a"), RangeEnd = Requests.Utf8("b") };
        await client.CreateAsync(all);
        await client.CreateAsync(new WatchCreateRequest(all) { Fragment = true });
        Assert.True((await client.ReadAsync()).Created);
        Assert.True((await client.ReadAsync()).Created);
        var txn = new TxnRequest();
        var value = ByteString.CopyFrom(new byte[900_000]);
        for (var i = 0; i < 5; i++)
        {
            txn.Success.Add(Requests.Op(new PutRequest { Key = Requests.Utf8($"a{i}"), Value = value }));
        }

        _services.Group.Apply(Machine.EtcdCodec.EncodeTxn(100, txn.ToByteArray()));
        var answers = new List<WatchResponse>();
        while (answers.Sum(answer => answer.Events.Count) < 10)
        {
            answers.Add(await client.ReadAsync());
        }

        Assert.Equal(5, answers.Single(answer => answer.WatchId == 0).Events.Count);
        Assert.Equal([(2, true), (2, true), (1, false)], answers.Where(answer => answer.WatchId == 1)
            .Select(answer => (answer.Events.Count, answer.Fragment)));
    }

    [Fact]
    public async Task A_client_that_sends_no_more_requests_still_gets_events()
    {
        using var client = _services.Watch();
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a") });
        await client.EndRequestsAsync();
        Assert.True((await client.ReadAsync()).Created);
        await PutAsync("a", "1");
        Assert.Equal("PUT a=1", Shown(await client.NextAsync()));
    }

    /// <summary>A client whose member was killed comes to another one during the election.</summary>
    [Fact]
    public async Task A_stream_that_begins_without_a_leader_waits_for_one()
    {
        var leader = _services.Group.Leader;
        _services.Group.Leader = ReplicaId.None;
        using var client = _services.Watch(("hasleader", "true"));
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a") });
        Assert.True((await client.ReadAsync()).Created);
        _services.Advance(TimeSpan.FromSeconds(2));
        _services.Group.Leader = leader;
        _services.Advance(TimeSpan.FromSeconds(10));
        await PutAsync("a", "1");
        Assert.Equal("PUT a=1", Shown(await client.NextAsync()));
    }

    [Fact]
    public async Task A_store_without_usable_state_refuses_watches()
    {
        _services.Group.Lack = new RaftException(RaftErrorCode.Unavailable, RequestOutcome.NotApplied, "no data");
        using var client = _services.Watch();
        Assert.Equal(GrpcStatusCode.Unavailable, (await client.EndAsync())?.Code);
    }

    [Fact]
    public async Task A_client_that_disconnects_leaves_nothing()
    {
        var client = _services.Watch();
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a") });
        Assert.True((await client.ReadAsync()).Created);
        Assert.Equal((1, 1), (_services.Watches.GetCounts().Streams, _services.Watches.GetCounts().Watchers));
        client.Dispose();
        await client.EndAsync();
        Assert.Equal((0, 0), (_services.Watches.GetCounts().Streams, _services.Watches.GetCounts().Watchers));
    }

    [Fact]
    public async Task A_watcher_that_a_compaction_ended_is_subtracted_from_the_count_once()
    {
        await PutAsync("a", "2");
        await CallAsync("KV/Compact", new CompactionRequest { Revision = 2 });
        using var client = _services.Watch();
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a"), StartRevision = 1 });
        Assert.True((await client.ReadAsync()).Created);
        Assert.True((await client.ReadAsync()).Canceled);
        await client.CancelAsync(0);
        await client.CreateAsync(new WatchCreateRequest { Key = Requests.Utf8("a") });
        Assert.Equal((1L, true, false), Kind(await client.ReadAsync()));
        Assert.Equal((1, 0), (_services.Watches.GetCounts().Watchers, _services.Watches.GetCounts().SlowWatchers));
    }

    private static (long Id, bool IsCreated, bool IsCanceled) Kind(WatchResponse response) =>
        (response.WatchId, response.Created, response.Canceled);

    private static void IsRefused(WatchResponse response, string reason)
    {
        Assert.Equal((-1L, true, true), Kind(response));
        Assert.Equal(reason, response.CancelReason);
    }

    private static string Shown(Event change) => $"{change.Type.ToString().ToUpperInvariant()} "
        + $"{change.Kv.Key.ToStringUtf8()}={change.Kv.Value.ToStringUtf8()}"
        + (change.PrevKv is { } previous ? $", was {previous.Value.ToStringUtf8()}" : string.Empty);

    private Task PutAsync(string key, string value) => CallAsync("KV/Put", Requests.Put(key, value));

    private async Task CallAsync(string method, IMessage request) =>
        Assert.Equal(GrpcStatusCode.Ok, (await _services.CallAsync(method, request)).Code);
}
