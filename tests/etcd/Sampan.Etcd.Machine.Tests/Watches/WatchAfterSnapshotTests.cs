using Google.Protobuf;
using Sampan.Etcd.Machine.Backup;
using Sampan.Etcd.Machine.Tests.Snapshots;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;

namespace Sampan.Etcd.Machine.Tests.Watches;

/// <summary>Purpose: a watch begins exactly at its start revision, also on a state from a snapshot.</summary>
public sealed class WatchAfterSnapshotTests
{
    private static readonly ByteString _key = ByteString.CopyFromUtf8("key");

    private readonly MachineUnderTest _source = new();
    private readonly TableUnderTest _table = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_delete_at_the_compact_revision_survives(bool isBackup)
    {
        _source.Put("key", "2");
        _source.Apply<DeleteRangeResponse>(EtcdCommandKind.DeleteRange, new DeleteRangeRequest { Key = _key });
        _source.Apply<CompactionResponse>(EtcdCommandKind.Compaction, new CompactionRequest { Revision = 3 });
        _table.Machine.Install(isBackup ? SnapshotOfBackup() : _source.Snapshot());

        var stream = _table.Table.Open();
        TableUnderTest.Create(stream, new WatchCreateRequest { Key = _key, StartRevision = 3 });
        var deleted = Assert.Single(_table.ReadAll(stream).SelectMany(response => response.Events));
        Assert.Equal((Event.Types.EventType.Delete, 3L), (deleted.Type, deleted.Kv.ModRevision));
        Assert.Equal(_source.Hash(), _table.Machine.Hash());
        Assert.Equal(4, _table.Machine.Put("key", "4").Header.Revision);
    }

    [Fact]
    public void A_watcher_of_a_future_revision_gets_no_earlier_event_and_no_early_notification()
    {
        var stream = _table.Table.Open();
        TableUnderTest.Create(stream, new WatchCreateRequest { Key = _key, StartRevision = 5, ProgressNotify = true });
        Assert.True(Assert.Single(_table.ReadAll(stream)).Created);
        _source.Put("key", "2");
        _table.Machine.Install(_source.Snapshot());
        _table.Machine.Put("key", "3");
        stream.NotifyIdle();
        Assert.Empty(_table.ReadAll(stream));

        // A client continues after the revision of a notification, so revision 4 is the first one that is safe.
        _table.Machine.Put("key", "4");
        stream.NotifyIdle();
        _table.Machine.Put("key", "5");
        Assert.Equal(
            [(4L, 0), (5L, 1)],
            _table.ReadAll(stream).Select(response => (response.Header.Revision, response.Events.Count)));
    }

    private MemorySnapshotFile SnapshotOfBackup()
    {
        var snapshot = new MemorySnapshotFile { Index = 1 };
        using var writer = RestoredState.Read(_source.Backup()).BeginSnapshot();
        while (writer.WriteNext(snapshot))
        {
            // Writes all parts.
        }

        return snapshot;
    }
}
