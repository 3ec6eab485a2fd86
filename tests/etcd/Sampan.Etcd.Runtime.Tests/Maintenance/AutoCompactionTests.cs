using Google.Protobuf;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Messages;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Runtime.Maintenance;
using Sampan.Etcd.Runtime.Tests.Fixture;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Testing;

namespace Sampan.Etcd.Runtime.Tests.Maintenance;

/// <summary>Purpose: the history is kept as long as requested, and not much longer.</summary>
public sealed class AutoCompactionTests
{
    private readonly ManualTime _time = new();
    private readonly FakeGroup _group = new();

    [Fact]
    public async Task History_is_kept_for_its_time()
    {
        var compaction = Create(new HistoryRetention { Age = TimeSpan.FromHours(1) });
        Assert.Equal(TimeSpan.FromMinutes(3), compaction.Interval);
        for (var i = 0; i < 100; i++)
        {
            // One revision a minute, the first of which is 2.
            Put();
            Put();
            Put();
            await CheckAsync(compaction);
            var compacted = await CompactedAsync();
            Assert.InRange(compacted, i <= 20 ? -1 : (3 * (i - 21)) + 4, i < 20 ? -1 : (3 * (i - 20)) + 4);
            _time.Advance(compaction.Interval);
        }
    }

    [Fact]
    public async Task The_newest_revisions_are_kept()
    {
        var compaction = Create(new HistoryRetention { Revisions = 10 });
        for (var i = 0; i < 30; i++)
        {
            Put();
            await CheckAsync(compaction);
            // The revision is i + 2.
            Assert.Equal(i < 9 ? -1 : i - 8, await CompactedAsync());
        }

        var proposals = _group.Proposals;
        await CheckAsync(compaction);
        Assert.Equal(proposals, _group.Proposals);
    }

    [Fact]
    public async Task Only_the_leader_compacts_and_a_new_one_continues()
    {
        var compaction = Create(new HistoryRetention { Age = TimeSpan.FromSeconds(20) });
        _group.Leader = new ReplicaId(102);
        for (var i = 0; i < 40; i++)
        {
            Put();
            await CheckAsync(compaction);
            _time.Advance(compaction.Interval);
        }

        Assert.Equal(-1, await CompactedAsync());
        _group.Leader = new ReplicaId(101);
        await CheckAsync(compaction);
        Assert.InRange(await CompactedAsync(), 20, 22);
    }

    [Fact]
    public async Task Authentication_does_not_prevent_compactions()
    {
        var user = new AuthUserAddRequest { Name = "root", HashedPassword = "x" };
        Change(AuthChangeKind.UserAdd, user);
        Change(AuthChangeKind.UserGrantRole, new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        var put = EtcdCodec.Encode(
            EtcdCommandKind.Put, new PutRequest { Key = ByteString.CopyFromUtf8("a") }.ToByteArray());
        _group.Apply(put);
        _group.Apply(put);
        _group.Apply([(byte)EtcdCommandKind.AuthChange, (byte)AuthChangeKind.Enable, .. new byte[32]]);
        await CheckAsync(Create(new HistoryRetention { Revisions = 1 }));
        Assert.Equal(2, await CompactedAsync());
    }

    [Fact]
    public void Both_rules_at_once_or_none_are_refused()
    {
        Assert.Throws<ArgumentException>(() => Create(new HistoryRetention()));
        Assert.Throws<ArgumentException>(() => Create(new HistoryRetention { Age = TimeSpan.Zero }));
        Assert.Throws<ArgumentException>(() => Create(new HistoryRetention { Revisions = -1 }));
        Assert.Throws<ArgumentException>(
            () => Create(new HistoryRetention { Revisions = 1, Age = TimeSpan.FromHours(1) }));
    }

    private AutoCompaction Create(HistoryRetention retention) => new(retention, TimeSpan.FromSeconds(7), _time);

    private Task CheckAsync(AutoCompaction compaction) =>
        compaction.CheckAsync(new FakeDirectory { Group = _group }, CancellationToken.None);

    private void Put() => _group.Apply(EtcdCodec.Encode(
        EtcdCommandKind.Put, new PutRequest { Key = ByteString.CopyFromUtf8("a") }.ToByteArray()));

    private void Change(AuthChangeKind kind, IMessage message) =>
        _group.Apply([(byte)EtcdCommandKind.AuthChange, (byte)kind, .. message.ToByteArray()]);

    private async Task<long> CompactedAsync()
    {
        var read = await _group.ReadAsync(
            EtcdCodec.Encode(EtcdQueryKind.HashKv, []), ReadConsistency.Local, CancellationToken.None);
        using var answer = Assert.IsType<DeferredAnswer>(read.View);
        EtcdCodec.Decode(answer.Read(), out var bytes);
        return HashKVResponse.Parser.ParseFrom(bytes.Span).CompactRevision;
    }
}
