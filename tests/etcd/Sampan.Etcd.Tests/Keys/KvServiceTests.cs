using Google.Protobuf;
using Sampan.Etcd.Tests.Fixture;
using Sampan.Grpc;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using static Sampan.Etcd.Tests.Fixture.Requests;
using static Sampan.Protocol.Etcd.Compare.Types;
using static Sampan.Protocol.Etcd.RangeRequest.Types;

namespace Sampan.Etcd.Tests.Keys;

/// <summary>Purpose: the KV service behaves like that of etcd, and wrong requests get etcd's errors.</summary>
public sealed class KvServiceTests
{
    private readonly ServicesUnderTest _services = new();

    /// <summary>Requests that are refused before anything is proposed.</summary>
    public static TheoryData<string, string, byte[], Enum, string> Refusals { get; } = new()
    {
        { "put without key", "KV/Put", Bytes(new PutRequest()), GrpcStatusCode.InvalidArgument, "key is not provided" },
        {
            "value beside ignore_value", "KV/Put", Bytes(new PutRequest(Put("k", "v")) { IgnoreValue = true }),
            GrpcStatusCode.InvalidArgument, "value is provided"
        },
        {
            "lease beside ignore_lease", "KV/Put",
            Bytes(new PutRequest(Put("k", "v")) { IgnoreLease = true, Lease = 1 }), GrpcStatusCode.InvalidArgument,
            "lease is provided"
        },
        {
            "too large", "KV/Put", Bytes(Put("k", new string('v', 1_572_864))), GrpcStatusCode.InvalidArgument,
            "request is too large"
        },
        {
            "range without key", "KV/Range", Bytes(new RangeRequest()), GrpcStatusCode.InvalidArgument,
            "key is not provided"
        },
        {
            "unknown sort order", "KV/Range", Bytes(new RangeRequest(Range("k")) { SortOrder = (SortOrder)3 }),
            GrpcStatusCode.InvalidArgument, "invalid sort option"
        },
        {
            "unknown sort target", "KV/Range", Bytes(new RangeRequest(Range("k")) { SortTarget = (SortTarget)9 }),
            GrpcStatusCode.InvalidArgument, "invalid sort option"
        },
        {
            "delete without key", "KV/DeleteRange", Bytes(new DeleteRangeRequest { RangeEnd = Utf8("z") }),
            GrpcStatusCode.InvalidArgument, "key is not provided"
        },
        {
            "compare without key", "KV/Txn", Bytes(new TxnRequest { Compare = { new Compare() } }),
            GrpcStatusCode.InvalidArgument, "key is not provided"
        },
        {
            "operation without key", "KV/Txn", Bytes(new TxnRequest { Failure = { Op(Put(string.Empty, "v")) } }),
            GrpcStatusCode.InvalidArgument, "key is not provided"
        },
        {
            "empty operation", "KV/Txn", Bytes(new TxnRequest { Success = { new RequestOp() } }),
            GrpcStatusCode.InvalidArgument, "key not found"
        },
        {
            "129 operations", "KV/Txn",
            Bytes(new TxnRequest { Success = { Enumerable.Range(0, 129).Select(i => Op(Put($"{i}", "v"))) } }),
            GrpcStatusCode.InvalidArgument, "too many operations in txn request"
        },
        {
            "129 nested operations", "KV/Txn",
            Bytes(new TxnRequest
            {
                Success =
                {
                    Op(new TxnRequest { Failure = { Enumerable.Range(0, 128).Select(i => Op(Put($"{i}", "v"))) } }),
                },
            }),
            GrpcStatusCode.InvalidArgument, "too many operations in txn request"
        },
        {
            "one key put twice", "KV/Txn", Bytes(new TxnRequest { Success = { Op(Put("k", "1")), Op(Put("k", "2")) } }),
            GrpcStatusCode.InvalidArgument, "duplicate key given in txn request"
        },
    };

    [Theory]
    [MemberData(nameof(Refusals), DisableDiscoveryEnumeration = true)]
    public async Task What_is_wrong_with_a_request_is_told_at_the_door(
        string what, string method, byte[] request, Enum code, string text)
    {
        Assert.NotEmpty(what);
        var answer = await _services.CallAsync(method, request, CancellationToken.None);
        answer.IsRefused((GrpcStatusCode)code, $"etcdserver: {text}");
        Assert.Equal((0, 0), (_services.Group.Proposals, _services.Group.Reads.Count));
    }

    /// <summary>The limit includes the bytes that etcd adds to a request.</summary>
    [Fact]
    public async Task The_largest_request_is_as_large_as_with_etcd()
    {
        const int Largest = 1_572_864 - 18;
        var put = Put("k", string.Empty);
        put.Value = ByteString.CopyFrom(new byte[Largest - 7]);
        Assert.Equal(Largest, put.CalculateSize());
        (await _services.CallAsync("KV/Put", put)).As<PutResponse>();
        put.Value = ByteString.CopyFrom(new byte[Largest - 6]);
        (await _services.CallAsync("KV/Put", put))
            .IsRefused(GrpcStatusCode.InvalidArgument, "etcdserver: request is too large");
    }

    [Theory]
    [InlineData("KV/Put")]
    [InlineData("KV/Range")]
    [InlineData("KV/DeleteRange")]
    [InlineData("KV/Txn")]
    [InlineData("KV/Compact")]
    [InlineData("Maintenance/HashKV")]
    [InlineData("Maintenance/Status")]
    [InlineData("Cluster/MemberList")]
    public async Task Bytes_that_are_no_message_are_told_as_gRPC_tells_them(string method)
    {
        var answer = await _services.CallAsync(method, [0xff, 0xff, 0xff], CancellationToken.None);
        Assert.Equal(GrpcStatusCode.Internal, answer.Code);
        Assert.StartsWith("grpc: error unmarshalling request: ", answer.Message, StringComparison.Ordinal);
        Assert.Equal(0, _services.Group.Proposals);
    }

    [Fact]
    public async Task What_the_store_refuses_has_etcds_codes_and_texts()
    {
        for (var i = 0; i < 4; i++)
        {
            await _services.CallAsync("KV/Put", Put("k", $"{i}"));
        }

        (await _services.CallAsync("KV/Compact", new CompactionRequest { Revision = 4 })).As<CompactionResponse>();
        const string Compacted = "etcdserver: mvcc: required revision has been compacted";
        const string Future = "etcdserver: mvcc: required revision is a future revision";
        await Refused("KV/Compact", new CompactionRequest { Revision = 4 }, GrpcStatusCode.OutOfRange, Compacted);
        await Refused("KV/Compact", new CompactionRequest { Revision = 6 }, GrpcStatusCode.OutOfRange, Future);
        await Refused(
            "KV/Range", new RangeRequest(Range("k")) { Revision = 3 }, GrpcStatusCode.OutOfRange, Compacted);
        await Refused("KV/Range", new RangeRequest(Range("k")) { Revision = 6 }, GrpcStatusCode.OutOfRange, Future);
        await Refused(
            "KV/Txn",
            new TxnRequest { Success = { Op(Put("a", "1")), Op(new RangeRequest(Range("k")) { Revision = 3 }) } },
            GrpcStatusCode.OutOfRange,
            Compacted);
        await Refused(
            "KV/Put",
            new PutRequest { Key = Utf8("none"), IgnoreValue = true },
            GrpcStatusCode.InvalidArgument,
            "etcdserver: key not found");
        await Refused(
            "KV/Put",
            new PutRequest(Put("k", "v")) { Lease = 9 },
            GrpcStatusCode.NotFound,
            "etcdserver: requested lease not found");
        await Refused(
            "Maintenance/HashKV", new HashKVRequest { Revision = 3 }, GrpcStatusCode.OutOfRange, Compacted);
        (await _services.CallAsync("Maintenance/HashKV", new HashKVRequest { Revision = 4 })).As<HashKVResponse>();
        (await _services.CallAsync("Maintenance/HashKV", new HashKVRequest { Revision = 5 })).As<HashKVResponse>();
        await Refused("Maintenance/HashKV", new HashKVRequest { Revision = 6 }, GrpcStatusCode.OutOfRange, Future);

        async Task Refused(string method, IMessage request, GrpcStatusCode code, string text) =>
            (await _services.CallAsync(method, request)).IsRefused(code, text);
    }

    [Fact]
    public async Task Keys_are_put_read_changed_and_deleted()
    {
        var put = (await _services.CallAsync("KV/Put", Put("a", "1"))).As<PutResponse>();
        Assert.Equal(
            new ResponseHeader { ClusterId = 77, MemberId = 1, Revision = 2, RaftTerm = 4 }, put.Header);
        var txn = new TxnRequest
        {
            Compare = { new Compare { Target = CompareTarget.Value, Key = Utf8("a"), Value = Utf8("1") } },
            Success = { Op(Put("b", "2")), Op(Range("a")) },
        };
        Assert.True((await _services.CallAsync("KV/Txn", txn)).As<TxnResponse>().Succeeded);
        var range = (await _services.CallAsync("KV/Range", Range("a", "z"))).As<RangeResponse>();
        Assert.Equal(["1", "2"], range.Kvs.Select(pair => pair.Value.ToStringUtf8()));
        var delete = new DeleteRangeRequest { Key = Utf8("a"), RangeEnd = Utf8("z"), PrevKv = true };
        var deleted = (await _services.CallAsync("KV/DeleteRange", delete)).As<DeleteRangeResponse>();
        Assert.Equal((2, 2, 4), (deleted.Deleted, deleted.PrevKvs.Count, deleted.Header.Revision));
        Assert.Equal(0, (await _services.CallAsync("KV/Range", Range("a"))).As<RangeResponse>().Count);
    }

    [Fact]
    public async Task A_transaction_may_look_at_so_many_keys_and_no_more()
    {
        var services = new ServicesUnderTest(options => options with { TxnKeysMax = 3 });
        foreach (var key in new[] { "a", "b", "c" })
        {
            await services.CallAsync("KV/Put", Put(key, "1"));
        }

        var txn = new TxnRequest
        {
            Compare = { new Compare { Key = Utf8("a"), RangeEnd = Utf8("z"), Target = CompareTarget.Create } },
        };
        Assert.False((await services.CallAsync("KV/Txn", txn)).As<TxnResponse>().Succeeded);
        txn.Success.Add(Op(Put("d", "1")));
        var refused = await services.CallAsync("KV/Txn", txn);
        refused.IsRefused(
            GrpcStatusCode.InvalidArgument,
            "sampan: the compares and ranges of the transaction read too many keys");
        Assert.Equal(0, (await services.CallAsync("KV/Range", Range("d"))).As<RangeResponse>().Count);
    }

    [Fact]
    public async Task Reads_are_as_fresh_as_they_ask()
    {
        await _services.CallAsync("KV/Range", Range("a"));
        await _services.CallAsync("KV/Range", new RangeRequest(Range("a")) { Serializable = true });
        await _services.CallAsync("KV/Range", new RangeRequest(Range("a", "b")) { Serializable = true, Limit = 1 });
        var local = Op(new RangeRequest(Range("a")) { Serializable = true });
        await _services.CallAsync("KV/Txn", new TxnRequest { Success = { local } });
        await _services.CallAsync("KV/Txn", new TxnRequest { Success = { local }, Failure = { Op(Range("a")) } });
        await _services.CallAsync("KV/Txn", new TxnRequest());
        await _services.CallAsync("KV/Txn", new TxnRequest { Compare = { new Compare { Key = Utf8("a") } } });
        const ReadConsistency Local = ReadConsistency.Local;
        const ReadConsistency Fresh = ReadConsistency.Linearizable;
        Assert.Equal([Fresh, Local, Local, Local, Fresh, Local, Fresh], _services.Group.Reads);
        Assert.Equal(0, _services.Group.Proposals);
    }

    [Fact]
    public async Task A_large_range_comes_whole()
    {
        for (var i = 0; i < 9; i++)
        {
            await _services.CallAsync("KV/Put", Put($"k{i}", "v"));
        }

        Assert.Equal(9, (await _services.CallAsync("KV/Range", Range("k", "l"))).As<RangeResponse>().Kvs.Count);
        var txn = new TxnRequest { Success = { Op(Range("k", "l")) } };
        var response = (await _services.CallAsync("KV/Txn", txn)).As<TxnResponse>();
        Assert.Equal(9, response.Responses[0].ResponseRange.Count);
        Assert.Equal(10, response.Header.Revision);
    }

    [Fact]
    public async Task A_physical_compaction_has_freed_what_it_can_when_it_answers()
    {
        for (var i = 0; i < 50; i++)
        {
            await _services.CallAsync("KV/Put", Put("k", new string('v', 1000)));
        }

        var before = (await _services.CallAsync("Maintenance/Status", new StatusRequest())).As<StatusResponse>().DbSize;
        (await _services.CallAsync("KV/Compact", new CompactionRequest { Revision = 51, Physical = true }))
            .As<CompactionResponse>();
        var after = (await _services.CallAsync("Maintenance/Status", new StatusRequest())).As<StatusResponse>().DbSize;
        Assert.True(before > 50_000 && after < 2_000, $"{before}, then {after}");
    }

    /// <summary>
    /// If an encoder writes empty fields, etcd reads the request as one for all keys from the first one on.
    /// </summary>
    [Fact]
    public async Task An_empty_end_of_a_range_that_is_sent_means_no_end()
    {
        var services = new ServicesUnderTest();
        foreach (var key in (string[])["a", "b", "c"])
        {
            await services.CallAsync("KV/Put", Put(key, "v"));
        }

        Assert.Equal(1, await CountAsync(Bytes(Range("b"))));
        Assert.Equal(2, await CountAsync([.. Bytes(Range("b")), 0x12, 0]));
        Assert.Equal(1, await CountAsync([.. Bytes(Range("b")), 0x12, 0, 0x12, 1, (byte)'c']));

        async Task<long> CountAsync(byte[] request) =>
            (await services.CallAsync("KV/Range", request, CancellationToken.None)).As<RangeResponse>().Count;
    }

    /// <summary>As in etcd, a put needs space for its key, its value and 256 bytes more.</summary>
    [Theory]
    [InlineData(743, true)]
    [InlineData(742, false)]
    public async Task A_put_that_would_reach_the_quota_is_refused(int valueBytes, bool isRefused)
    {
        var services = new ServicesUnderTest(options => options with { QuotaBytes = 1_000 });
        var put = Put("k", new string('v', valueBytes));
        var branch = new TxnRequest { Success = { Op(put) } };
        TxnRequest[] requests =
        [
            branch, new() { Failure = { Op(put) } }, new() { Success = { Op(branch) } },
            new() { Success = { Op(put) }, Failure = { Op(put) } },
        ];
        foreach (var request in requests)
        {
            services = new ServicesUnderTest(options => options with { QuotaBytes = 1_000 });
            var answer = await services.CallAsync("KV/Txn", request);
            Assert.Equal(isRefused ? GrpcStatusCode.ResourceExhausted : GrpcStatusCode.Ok, answer.Code);
        }
    }

    [Fact]
    public async Task Beyond_the_quota_nothing_is_put_until_a_compaction_makes_room()
    {
        var services = new ServicesUnderTest(options => options with { QuotaBytes = 10_000 });
        // No time passes here. However fast the data grows, it stays below the quota.
        for (var i = 0; i < 8; i++)
        {
            (await services.CallAsync("KV/Put", Put("k", new string('v', 1000)))).As<PutResponse>();
        }

        const string NoSpace = "etcdserver: mvcc: database space exceeded";
        var large = Put("k", new string('v', 1200));
        (await services.CallAsync("KV/Put", large)).IsRefused(GrpcStatusCode.ResourceExhausted, NoSpace);
        (await services.CallAsync("KV/Txn", new TxnRequest { Failure = { Op(large) } }))
            .IsRefused(GrpcStatusCode.ResourceExhausted, NoSpace);
        var alarms = (await services.CallAsync("Maintenance/Alarm", new AlarmRequest())).As<AlarmResponse>();
        Assert.Equal(AlarmType.Nospace, Assert.Single(alarms.Alarms).Alarm);
        var corrupt = new AlarmRequest { Alarm = AlarmType.Corrupt };
        Assert.Empty((await services.CallAsync("Maintenance/Alarm", corrupt)).As<AlarmResponse>().Alarms);
        var status = (await services.CallAsync("Maintenance/Status", new StatusRequest())).As<StatusResponse>();
        Assert.Equal("memberID:1 alarm:NOSPACE ", Assert.Single(status.Errors));

        // Reads, deletes and compactions still work. The compaction does not wait until it is complete, and no further
        // commands are applied.
        (await services.CallAsync("KV/Range", Range("k"))).As<RangeResponse>();
        (await services.CallAsync("KV/DeleteRange", new DeleteRangeRequest { Key = Utf8("x") }))
            .As<DeleteRangeResponse>();
        (await services.CallAsync("KV/Compact", new CompactionRequest { Revision = 9 })).As<CompactionResponse>();
        (await services.CallAsync("KV/Put", large)).As<PutResponse>();
        Assert.Empty((await services.CallAsync("Maintenance/Alarm", new AlarmRequest())).As<AlarmResponse>().Alarms);
    }
}
