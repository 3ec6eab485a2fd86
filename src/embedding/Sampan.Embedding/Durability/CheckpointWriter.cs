using Sampan.Io;
using Sampan.Json;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Durability;

/// <summary>
/// Lets the application complete a checkpoint, and then writes its list as a snapshot. A backup also gets the contents
/// of the files. <see cref="Prepare"/> runs on a thread of its own, before the other methods.
/// </summary>
internal sealed class CheckpointWriter : IPreparedWriter
{
    private readonly TaskCompletionSource<string?> _prepared = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<CheckpointFile> _files = [];
    private readonly byte[] _buffer = new byte[HashedFile.PartBytes];
    private readonly StateFolder _folder;
    private readonly CheckpointId _id;
    private readonly FrozenWork _work;
    private HashedFile? _current;
    private int _next = -1;
    private bool _isDisposed;

    /// <summary>
    /// Freezes a state for the directory of a checkpoint, which stays until this writer is both prepared and disposed.
    /// </summary>
    public CheckpointWriter(StateFolder folder, CheckpointId id, Func<string, FrozenWork> freeze)
    {
        _folder = folder;
        _id = id;
        folder.Pin(id);
        folder.Pin(id);
        _work = freeze(Directory);
    }

    /// <inheritdoc/>
    public Task<string?> Prepared => _prepared.Task;

    /// <inheritdoc/>
    public long AttachedBytes => _files.Sum(file => file.LengthBytes);

    private string Directory => _folder.PathOf(_id);

    private bool IsBackup => _id.Index == 0;

    /// <summary>Runs the application's work, and then lists and syncs its files. Returns the failure, if any.</summary>
    public Exception? Prepare(Func<string, bool> isImmutable, CancellationToken stopping)
    {
        var failure = _work.Run() ?? UserCode.Try(() => ListFiles(isImmutable, stopping));
        _folder.Unpin(_id);
        _prepared.SetResult(failure is null ? null : $"The state could not write a checkpoint: {failure.Message}");
        return failure;
    }

    /// <inheritdoc/>
    public bool WriteNext(ISnapshotSink sink)
    {
        if (_next < 0)
        {
            sink.BeginFile(CheckpointList.FileName);
            sink.Write(new CheckpointList(_id.Token, _files).Encode());
            _next = 0;
            if (IsBackup)
            {
                sink.BeginFile(CheckpointList.ContentsName);
            }

            return IsBackup;
        }

        _current ??= new HashedFile(_folder.Files, Path.Combine(Directory, _files[_next].Name), FileOpenMode.Read);
        var part = _current.Read(_buffer);
        sink.Write(part);
        if (part.Length < _buffer.Length)
        {
            _current.Require(_files[_next]);
            _current.Dispose();
            _current = null;
            _next++;
        }

        return _next < _files.Count;
    }

    /// <summary>Lets the checkpoint complete without a reader. It replaces <see cref="Dispose"/>.</summary>
    public void Abandon()
    {
        _isDisposed = true;
        _folder.Unpin(_id);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (!_isDisposed)
        {
            _isDisposed = true;
            _work.Cancel();
            _current?.Dispose();
            _folder.Unpin(_id);
        }
    }

    private void ListFiles(Func<string, bool> isImmutable, CancellationToken stopping)
    {
        var files = _folder.Files;
        foreach (var name in files.DirectoryExists(Directory) ? files.List(Directory) : [])
        {
            var path = Path.Combine(Directory, name);
            if (!CheckpointList.IsName(name) || files.DirectoryExists(path))
            {
                throw new InvalidDataException(
                    $"{path} is not allowed. A checkpoint has no subdirectories, and {CheckpointList.NameRule}.");
            }

            // Windows syncs only a file that is open for writing.
            using var file = new HashedFile(files, path, FileOpenMode.ReadWrite);
            while (!file.Read(_buffer).IsEmpty)
            {
                stopping.ThrowIfCancellationRequested();
            }

            file.Sync();
            _files.Add(new CheckpointFile(name, file.OffsetBytes, isImmutable(name), file.Hash));
        }

        if (_files.Count == 0)
        {
            throw new InvalidDataException($"BeginCheckpoint has written no file to {Directory}.");
        }

        _folder.Sync(Directory);
    }
}
