using System.Globalization;
using System.Security.Cryptography;
using Sampan.Etcd.Machine.Backup;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Server;

namespace Sampan.Cli.Inspect;

/// <summary>The part of <c>sampan recover</c> for etcd's group. It saves the history before it compacts it.</summary>
internal sealed class EtcdRecovery(IFileSystem files, TimeProvider time, string dataPath)
{
    /// <summary>The members that stay. Set before <see cref="Rewrite"/>.</summary>
    public StoreId[] Members { get; set; } = [];

    /// <summary>The file with the former state; null if the state was not changed.</summary>
    public string? SavedPath { get; private set; }

    /// <summary>Returns the new state; null for a group of an embedded store.</summary>
    public ISnapshotWriter? Rewrite(ISnapshotSource? snapshot, IEnumerable<Command> commands)
    {
        if (RestoredState.Replay(snapshot, commands) is not { } state)
        {
            return null;
        }

        var name = string.Create(CultureInfo.InvariantCulture, $"before-recovery-{state.Revision}.db");
        SavedPath = Path.Combine(dataPath, name);
        try
        {
            Save(state, SavedPath);
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
        {
            // A truncated file would look like a backup.
            files.DeleteFile(SavedPath);
            using var backup = state.BeginBackup();
            var advice = $"the disk is full. Free {(2 * backup.Measure() >> 20) + 1} MiB, and run the command again";
            throw new FileSystemException(FileFailure.NoSpace, failure.Operation, SavedPath, advice);
        }

        MemberRestore.ForgetMembers(files, dataPath, [.. Members.Select(member => member.Value)]);
        return MemberRestore.Recover(state, time.GetUtcNow());
    }

    private void Save(RestoredState state, string path)
    {
        // An interrupted recovery has left this file.
        files.DeleteFile(path);
        using var file = files.Open(path, FileOpenMode.CreateNew);
        using var backup = state.BeginBackup();
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (lengthBytes, position) = (backup.Measure(), 0L);
        foreach (var part in backup.Write())
        {
            file.Write(position, part.Span);
            hash.AppendData(part.Span);
            position += part.Length;
        }

        file.Write(lengthBytes, hash.GetHashAndReset());
        file.Sync();
        files.SyncDirectory(dataPath);
    }
}
