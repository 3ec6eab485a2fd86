using System.Text;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Identity;
using Sampan.Storage.Log;
using Sampan.Storage.Snapshots;

namespace Sampan.Storage.Recovery;

/// <summary>
/// Creates the data directory of a new store whose groups begin with given states instead of empty ones: each with a
/// snapshot. The other initial members get the same states in the same way, so all begin with equal logs. From then on
/// they are like other new members: each becomes active when enough others have recorded it.
/// </summary>
/// <remarks>
/// Throws <see cref="StoreRefusedException"/> if the directory is not empty, and <see cref="FileSystemException"/> or
/// <see cref="StorageFullException"/> if the disk fails. Then nothing is left of the new store. After a crash, the
/// directory has no identity, so no store starts in it, and it can be written again.
/// </remarks>
internal sealed class FirstState
{
    /// <summary>
    /// The file that names the origin of the state. In a cluster of etcd's members, their IDs depend on it, so that
    /// members of another cluster with the same addresses are never taken for members of this one.
    /// </summary>
    public const string OriginName = "restored";

    private const int OriginBytesMax = 4096;
    private const int EntryBytesMax = 4096;

    // The records of so many groups fit into a batch.
    private const int BatchGroups = 256;

    private readonly IFileSystem _files;
    private readonly string _path;

    /// <summary>Creates it for this directory, whose parent must exist.</summary>
    public FirstState(IFileSystem files, string path)
    {
        _files = files;
        _path = path;
    }

    /// <summary>The identity of the store, with a new incarnation.</summary>
    public required StoreIdentity Identity { get; init; }

    /// <summary>The size of the log's segments. Later starts can use larger ones.</summary>
    public int SegmentBytes { get; init; } = 64 << 20;

    /// <summary>The content of the file <see cref="OriginName"/>.</summary>
    public required ReadOnlyMemory<byte> Origin { get; init; }

    /// <summary>Further groups, which begin without a state, each with its initial members.</summary>
    public IReadOnlyList<KeyValuePair<GroupId, Configuration>> EmptyGroups { get; init; } = [];

    /// <summary>Refuses a directory that is not empty. Changes nothing.</summary>
    public static void RequireEmpty(IFileSystem files, string path) => StoreDirectory.RequireEmpty(files, path);

    /// <summary>
    /// Returns the content of the file <see cref="OriginName"/> in a directory; null if there is none, or if it cannot
    /// be read. Then the start of the store says why.
    /// </summary>
    public static string? OriginIn(IFileSystem files, string path)
    {
        var originPath = Path.Combine(path, OriginName);
        try
        {
            if (!files.FileExists(originPath))
            {
                return null;
            }

            using var file = files.Open(originPath, FileOpenMode.Read);
            var bytes = new byte[OriginBytesMax];
            return Encoding.UTF8.GetString(bytes.AsSpan(0, file.Read(0, bytes)));
        }
        catch (FileSystemException)
        {
            return null;
        }
    }

    /// <summary>Writes the directory, and returns when it is durable.</summary>
    public void Write(IReadOnlyCollection<FirstGroup> groups) => StoreDirectory.Create(_files, _path, Identity, () =>
    {
        foreach (var group in groups)
        {
            WriteSnapshot(group);
        }

        WriteLog(groups);
        WriteOrigin();
    });

    private void WriteSnapshot(FirstGroup group)
    {
        var snapshots = new SnapshotStorage(_files, StoreDirectory.SnapshotPathOf(_path));
        using var sink = snapshots.Create(group.Group, group.Meta);
        while (group.State.WriteNext(sink))
        {
            // Writes all parts.
        }

        sink.Commit();
    }

    private void WriteLog(IReadOnlyCollection<FirstGroup> groups)
    {
        var options = new LogOptions
        {
            SegmentBytes = SegmentBytes,
            EntryBytesMax = EntryBytesMax,
            Owner = Identity.Incarnation,
            PreallocatesFirst = false,
        };
        using var log = SegmentedLog.Open(_files, StoreDirectory.LogPathOf(_path), options, out _);
        var all = groups.Select(group => KeyValuePair.Create(group.Group, group.Members)).Concat(EmptyGroups);
        foreach (var some in all.Chunk(BatchGroups))
        {
            log.Append([], [.. some.Select(group => new StoreRecord
            {
                Kind = StoreRecordKind.BootstrapMark,
                Group = group.Key,
                Replica = group.Value.Members.ToArray().Single(member => member.Store == Identity.Store).Replica,
                Configuration = group.Value,
            })]);
        }

        foreach (var some in groups.Chunk(BatchGroups))
        {
            // As if each member had received the snapshot from a leader of that term.
            log.Append(
                [.. some.Select(group => new PersistTask(group.Group, number: 1)
                {
                    HardState = new HardState(group.Term, ReplicaId.None, group.Last.Index),
                    Snapshot = group.Meta,
                })],
                []);
        }

        log.MarkIdle();
    }

    private void WriteOrigin()
    {
        using var file = _files.Open(Path.Combine(_path, OriginName), FileOpenMode.CreateNew);
        file.Write(0, Origin.Span);
        file.Sync();
    }
}
