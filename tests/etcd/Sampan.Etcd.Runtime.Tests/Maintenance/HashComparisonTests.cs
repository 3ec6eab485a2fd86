using Google.Protobuf;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Maintenance;
using Sampan.Etcd.Machine.Messages;
using Sampan.Etcd.Runtime.Maintenance;
using Sampan.Etcd.Runtime.Tests.Fixture;
using Sampan.Protocol.Etcd;
using Sampan.Testing;

namespace Sampan.Etcd.Runtime.Tests.Maintenance;

/// <summary>Purpose: a member whose data differs from that of the others is found, and no other one.</summary>
public sealed class HashComparisonTests
{
    private static readonly TimeSpan _hour = TimeSpan.FromHours(1);

    private readonly ManualTime _time = new();
    private readonly HashComparison _comparison;
    private readonly FakeGroup _group;

    /// <summary>Creates the leader of three members.</summary>
    public HashComparisonTests()
    {
        _comparison = new HashComparison(1, _hour, TimeSpan.FromSeconds(7), _time);
        _group = new FakeGroup(hashes: _comparison);
    }

    [Fact]
    public async Task The_leader_reports_at_each_interval()
    {
        Put();
        Assert.Null(await CheckAsync());
        Assert.Equal(0, _group.Proposals);
        for (var i = 1; i < 4; i++)
        {
            // Not all hours have changes.
            _time.Advance(_hour);
            if (i == 1)
            {
                Put();
            }

            Assert.Null(await CheckAsync());
            Assert.Null(await CheckAsync());
            Assert.Equal(i, _group.Proposals);
        }
    }

    [Fact]
    public async Task A_follower_reports_the_revision_of_the_leader()
    {
        _group.Leader = new(102);
        Put();
        var revision = Put();
        var (hash, compacted) = await HashAsync();
        Put();
        _time.Advance(10 * _hour);
        Assert.Null(await CheckAsync());
        Assert.Equal(0, _group.Proposals);
        Report(2, revision, compacted, hash);
        Report(3, revision, compacted, hash);
        Assert.Null(await CheckAsync());
        Assert.Null(await CheckAsync());
        Assert.Equal(1, _group.Proposals);
    }

    [Fact]
    public async Task A_member_that_differs_from_the_majority_learns_it()
    {
        var compacted = (await HashAsync()).Compacted;
        (ulong Member, long Compacted, uint Hash)[] others =
            [(3, compacted, 0), (3, compacted, 2), (3, compacted + 5, 1), (4, compacted, 1)];
        foreach (var (member, theirs, difference) in others)
        {
            var equal = Put();
            var own = (await HashAsync()).Hash;
            Report(2, equal, compacted, own + 1);
            Report(member, equal, theirs, own + difference);
            Assert.Null(await CheckAsync());
        }

        var revision = Put();
        var hash = (await HashAsync()).Hash;
        Report(2, revision, compacted, hash + 1);
        Assert.Null(await CheckAsync());
        Report(3, revision, compacted, hash + 1);
        Assert.Contains(
            $"at revision {revision} differ from those of 2 other", await CheckAsync(), StringComparison.Ordinal);

        // The next comparison forgets the last one.
        Report(2, Put(), compacted, 7);
        Assert.Null(await CheckAsync());
    }

    /// <summary>After a restart, the log repeats what the former process reported.</summary>
    [Fact]
    public async Task Reports_from_before_a_restart_stop_no_member_and_cause_no_answers()
    {
        var revision = Put();
        foreach (var member in (ulong[])[1, 2, 3])
        {
            Report(member, revision, -1, member == 1 ? 1U : 2U);
        }

        Assert.Null(await CheckAsync());
        Report(2, revision, -1, 2);
        Assert.Null(await CheckAsync());
        Assert.Equal(0, _group.Proposals);
    }

    [Fact]
    public async Task A_revision_that_is_compacted_or_missing_is_not_reported()
    {
        var revision = Put();
        Put();
        _group.Apply(EtcdCodec.Encode(
            EtcdCommandKind.Compaction, new CompactionRequest { Revision = revision + 1 }.ToByteArray()));
        Report(2, revision, -1, 1);
        Assert.Null(await CheckAsync());
        Report(2, revision + 100, -1, 1);
        Assert.Null(await CheckAsync());
        Assert.Equal(0, _group.Proposals);
    }

    private long Put()
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("a") };
        EtcdCodec.Decode(
            _group.Apply(EtcdCodec.Encode(EtcdCommandKind.Put, put.ToByteArray())), out var response);
        return PutResponse.Parser.ParseFrom(response.Span).Header.Revision;
    }

    private void Report(ulong member, long revision, long compacted, uint hash) =>
        _group.Apply(new HashReport(member, revision, compacted, hash).Encode());

    private Task<string?> CheckAsync() =>
        _comparison.CheckAsync(new FakeDirectory { Group = _group }, CancellationToken.None);

    private async Task<(uint Hash, long Compacted)> HashAsync()
    {
        var read = await _group.ReadAsync(
            EtcdCodec.Encode(EtcdQueryKind.HashKv, []),
            MultiRaft.Abstractions.ReadConsistency.Local,
            CancellationToken.None);
        using var answer = Assert.IsType<DeferredAnswer>(read.View);
        EtcdCodec.Decode(answer.Read(), out var bytes);
        var response = HashKVResponse.Parser.ParseFrom(bytes.Span);
        return (response.Hash, response.CompactRevision);
    }
}
