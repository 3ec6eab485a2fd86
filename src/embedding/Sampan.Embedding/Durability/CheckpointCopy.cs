using Sampan.Io;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Durability;

/// <summary>Builds the directory with the state of a snapshot. The current state stays as it is.</summary>
internal sealed class CheckpointCopy(StateFolder folder, ISnapshotSource snapshot)
{
    private readonly byte[] _buffer = new byte[HashedFile.PartBytes];
    private readonly IFileSystem _files = folder.Files;
    private long _contentsOffset;

    /// <summary>
    /// Fills <see cref="StateFolder.NextPath"/> and syncs it. Throws a <see cref="StorageDamagedException"/> if a file
    /// is missing or wrong.
    /// </summary>
    public void Run()
    {
        var list = CheckpointList.Read(snapshot) ?? throw new InvalidDataException(
            "The snapshot is not one of a state on disk. A group cannot change how it stores its state, so add a new "
            + "group, and copy the data with commands.");
        _files.DeleteDirectory(folder.NextPath);
        folder.EnsureDirectory(folder.NextPath);
        try
        {
            Fill(list);
        }
        catch
        {
            // The log must not lack the space until the next start.
            _files.DeleteDirectory(folder.NextPath);
            throw;
        }
    }

    private void Fill(CheckpointList list)
    {
        var checkpoint = folder.PathOf(new CheckpointId(snapshot.Meta.Last.Index, list.Token));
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

    private void Take(CheckpointFile listed, string path)
    {
        if (!_files.FileExists(path))
        {
            throw new StorageDamagedException($"{path} is missing");
        }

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
