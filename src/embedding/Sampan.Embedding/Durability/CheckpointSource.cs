using Sampan.Io;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Durability;

/// <summary>
/// Reads the files of a checkpoint for another store. It verifies each file that it sends from its start, so that the
/// leader replaces a damaged checkpoint instead of sending it again and again. Snapshot worker only.
/// </summary>
internal sealed class CheckpointSource : IAttachedSource
{
    private readonly StateFolder _folder;
    private readonly CheckpointId _id;
    private readonly Dictionary<string, CheckpointFile> _listed;
    private (string Name, HashedFile File)? _verified;

    /// <summary>
    /// Keeps a checkpoint until it is disposed. Throws a <see cref="StorageDamagedException"/> if the checkpoint has
    /// become the state, so that the leader takes a new one.
    /// </summary>
    public CheckpointSource(StateFolder folder, ulong index, CheckpointList list)
    {
        _folder = folder;
        _id = new CheckpointId(index, list.Token);
        _listed = list.Files.ToDictionary(file => file.Name, StringComparer.Ordinal);
        if (!folder.Files.DirectoryExists(folder.PathOf(_id)))
        {
            throw new StorageDamagedException($"the checkpoint {_id} no longer exists");
        }

        folder.Pin(_id);
    }

    /// <inheritdoc/>
    public void Read(string file, long offsetBytes, Span<byte> into)
    {
        var path = Path.Combine(_folder.PathOf(_id), file);
        if (!_listed.TryGetValue(file, out var listed) || !_folder.Files.FileExists(path)
            || offsetBytes > listed.LengthBytes - into.Length)
        {
            throw new StorageDamagedException($"the checkpoint {_id} lacks the requested part of a file");
        }

        if (offsetBytes == 0)
        {
            _verified?.File.Dispose();
            _verified = (file, new HashedFile(_folder.Files, path, FileOpenMode.Read));
        }

        if (ReadPart(listed, path, offsetBytes, into) < into.Length)
        {
            throw new StorageDamagedException($"{path} is truncated");
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _verified?.File.Dispose();
        _folder.Unpin(_id);
    }

    private int ReadPart(CheckpointFile listed, string path, long offsetBytes, Span<byte> into)
    {
        if (_verified is not var (name, hashed) || !string.Equals(name, listed.Name, StringComparison.Ordinal)
            || hashed.OffsetBytes != offsetBytes)
        {
            using var resumed = _folder.Files.Open(path, FileOpenMode.Read);
            return resumed.Read(offsetBytes, into);
        }

        var count = hashed.Read(into).Length;
        if (hashed.OffsetBytes == listed.LengthBytes)
        {
            hashed.Require(listed);
        }

        return count;
    }
}
