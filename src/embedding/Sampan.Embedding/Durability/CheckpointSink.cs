using Sampan.Io;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Durability;

/// <summary>
/// Completes the checkpoint of a received snapshot, one file after the other. It first tries the files that this store
/// has, and then requests the file. Snapshot worker only.
/// </summary>
/// <remarks>
/// Only a part file is ever written. A file with its final name can be a link to a file of the running state. Only
/// immutable files are linked, because any checkpoint can become the state, which then changes the other files.
/// </remarks>
internal sealed class CheckpointSink : IAttachedSink
{
    // So many parts are hashed before the worker does other work.
    private const int StepParts = 64;

    private readonly byte[] _buffer = new byte[HashedFile.PartBytes];
    private readonly StateFolder _folder;
    private readonly IFileSystem _files;
    private readonly CheckpointList _list;
    private readonly CheckpointId _id;
    private readonly string _path;

    // The current file, the local files that may equal it, and the one of them or the part file that is open.
    private int _position;
    private Queue<string>? _candidates;
    private HashedFile? _open;
    private bool _isPart;

    /// <summary>Keeps the directory of the checkpoint until it is disposed.</summary>
    public CheckpointSink(StateFolder folder, ulong index, CheckpointList list)
    {
        _folder = folder;
        _files = folder.Files;
        _list = list;
        _id = new CheckpointId(index, list.Token);
        _path = folder.PathOf(_id);
        folder.Pin(_id);
    }

    private CheckpointFile Current => _list.Files[_position];

    private string FinalPath => Path.Combine(_path, Current.Name);

    private string PartPath => Path.Combine(_path, $"{CheckpointList.ReservedPrefix}-part-{_position}");

    /// <inheritdoc/>
    public AttachedRange? NextMissing()
    {
        try
        {
            return Continue();
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
        {
            throw new StorageFullException(failure.Message, failure);
        }
    }

    /// <inheritdoc/>
    public void Write(string file, long offsetBytes, ReadOnlySpan<byte> bytes)
    {
        Base.Invariant.Holds(_isPart && _open?.OffsetBytes == offsetBytes);
        try
        {
            _open?.Write(bytes);
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
        {
            throw new StorageFullException(failure.Message, failure);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _open?.Dispose();
        _folder.Unpin(_id);
    }

    private AttachedRange? Continue()
    {
        if (_position == 0 && _candidates is null)
        {
            _folder.EnsureDirectory(_path);
        }

        if (_position == _list.Files.Count)
        {
            _folder.Sync(_path);
            return null;
        }

        _open ??= OpenNext();
        for (var i = 0; i < StepParts; i++)
        {
            if (_open.Read(_buffer).IsEmpty)
            {
                return AfterHashing(_open);
            }
        }

        return AttachedRange.NotYet;
    }

    private HashedFile OpenNext()
    {
        _candidates ??= new Queue<string>(Current.IsImmutable ? FindCandidates() : []);
        var isLocal = _files.FileExists(FinalPath);
        while (!isLocal && _candidates.TryDequeue(out var candidate))
        {
            isLocal = HasLength(candidate) && _files.TryLink(candidate, FinalPath);
        }

        _isPart = !isLocal;
        var path = isLocal ? FinalPath : PartPath;
        return new HashedFile(_files, path, _files.FileExists(path) ? FileOpenMode.ReadWrite : FileOpenMode.CreateNew);
    }

    private IEnumerable<string> FindCandidates() => _folder.ListCheckpoints().Where(id => id != _id)
        .Select(_folder.PathOf).Append(_folder.StatePath).Select(directory => Path.Combine(directory, Current.Name));

    // The state or the job that deletes checkpoints can remove the file at any time.
    private bool HasLength(string candidate)
    {
        try
        {
            using var file = _files.Open(candidate, FileOpenMode.Read);
            return file.LengthBytes == Current.LengthBytes;
        }
        catch (FileSystemException)
        {
            return false;
        }
    }

    private AttachedRange AfterHashing(HashedFile open)
    {
        if (_isPart && open.OffsetBytes < Current.LengthBytes)
        {
            return new AttachedRange(Current.Name, open.OffsetBytes, Current.LengthBytes - open.OffsetBytes);
        }

        var isRight = open.Is(Current);
        if (isRight)
        {
            open.Sync();
        }

        open.Dispose();
        _open = null;
        if (isRight)
        {
            Accept();
        }
        else
        {
            Reject();
        }

        return AttachedRange.NotYet;
    }

    private void Accept()
    {
        if (_isPart)
        {
            _files.Rename(PartPath, FinalPath);
        }

        _position++;
        _candidates = null;
    }

    private void Reject()
    {
        _files.DeleteFile(_isPart ? PartPath : FinalPath);
        if (_isPart)
        {
            throw new StorageDamagedException($"the received file {Current.Name} has a wrong hash");
        }
    }
}
