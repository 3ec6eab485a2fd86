using Sampan.Io;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Durability;

/// <summary>
/// Prepares the directory with the state of a snapshot. That is the checkpoint itself, so the disk needs no space for a
/// second copy. Only a backup, and a checkpoint that is being sent, are copied. The current state stays as it is.
/// </summary>
internal sealed class CheckpointCopy(StateFolder folder, ISnapshotSource snapshot)
{
    private readonly byte[] _buffer = new byte[HashedFile.PartBytes];
    private readonly IFileSystem _files = folder.Files;
    private long _contentsOffset;

    /// <summary>
    /// Prepares <see cref="StateFolder.Replace"/>. Throws a <see cref="StorageDamagedException"/> if a file is missing
    /// or wrong, and a <see cref="StorageFullException"/> if a copy does not fit. Both methods can be called again if
    /// the installation fails later.
    /// </summary>
    public void Run()
    {
        var list = CheckpointList.Read(snapshot) ?? throw new InvalidDataException(
            "The snapshot is not one of a state on disk. A group cannot change how it stores its state, so add a new "
            + "group, and copy the data with commands.");
        var id = new CheckpointId(snapshot.Meta.Last.Index, list.Token);
        folder.Unclaim();
        try
        {
            if (CheckpointList.HasContents(snapshot) || !folder.TryClaim(id))
            {
                Copy(list, folder.PathOf(id));
            }
            else if (!folder.HasAdopted(id))
            {
                Verify(list, folder.PathOf(id));
            }
        }
        catch (Exception failure)
        {
            // The log must not lack the space until the next start.
            folder.Unclaim();
            _files.DeleteDirectory(folder.NextPath);
            if (failure is FileSystemException { Failure: FileFailure.NoSpace })
            {
                throw new StorageFullException(failure.Message, failure);
            }

            throw;
        }
    }

    private void Verify(CheckpointList list, string checkpoint)
    {
        foreach (var listed in list.Files)
        {
            var path = Path.Combine(checkpoint, listed.Name);
            RequireFile(path);
            if (listed.IsImmutable)
            {
                continue;
            }

            using var file = new HashedFile(_files, path, FileOpenMode.Read);
            while (!file.Read(_buffer).IsEmpty)
            {
                // Reading computes the hash.
            }

            file.Require(listed);
        }

        // An interrupted transfer can have left a part of a file that was linked later.
        foreach (var name in _files.List(checkpoint).Where(name => !CheckpointList.IsName(name)))
        {
            _files.DeleteFile(Path.Combine(checkpoint, name));
        }
    }

    private void Copy(CheckpointList list, string checkpoint)
    {
        _files.DeleteDirectory(folder.NextPath);
        folder.EnsureDirectory(folder.NextPath);
        foreach (var file in list.Files)
        {
            if (CheckpointList.HasContents(snapshot))
            {
                Write(file, ReadContents);
            }
            else
            {
                Take(file, Path.Combine(checkpoint, file.Name));
            }
        }

        folder.Sync(folder.NextPath);
    }

    private void RequireFile(string path)
    {
        if (!_files.FileExists(path))
        {
            throw new StorageDamagedException($"{path} is missing");
        }
    }

    private void Take(CheckpointFile listed, string path)
    {
        RequireFile(path);
        if (!listed.IsImmutable || !_files.TryLink(path, Path.Combine(folder.NextPath, listed.Name)))
        {
            using var source = _files.Open(path, FileOpenMode.Read);
            Write(listed, source.Read);
        }
    }

    private int ReadContents(long offsetInFile, Span<byte> into)
    {
        var count = snapshot.Read(CheckpointList.ContentsName, _contentsOffset, into);
        _contentsOffset += count;
        return count;
    }

    private void Write(CheckpointFile listed, Func<long, Span<byte>, int> read)
    {
        using var target = new HashedFile(_files, Path.Combine(folder.NextPath, listed.Name), FileOpenMode.CreateNew);
        for (var count = 1; count > 0 && target.OffsetBytes < listed.LengthBytes;)
        {
            var part = _buffer.AsSpan(0, (int)Math.Min(_buffer.Length, listed.LengthBytes - target.OffsetBytes));
            count = read(target.OffsetBytes, part);
            target.Write(part[..count]);
        }

        target.Require(listed);
        target.Sync();
    }
}
