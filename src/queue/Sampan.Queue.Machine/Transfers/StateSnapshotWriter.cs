using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine.Files;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Transfers;

/// <summary>
/// Writes a snapshot, which contains only the state. It first syncs the attached files, because the engine installs a
/// replica's own snapshot after a restart if that is newer than the checkpoint.
/// </summary>
internal sealed class StateSnapshotWriter : ISnapshotWriter
{
    private const int PartBytes = 256 * 1024;

    private readonly RegionFolder _folder;
    private readonly FrozenState _state;
    private int _synced;
    private byte[]? _bytes;
    private int _writtenBytes;

    /// <summary>Creates a writer of this state.</summary>
    public StateSnapshotWriter(RegionFolder folder, FrozenState state) => (_folder, _state) = (folder, state);

    /// <inheritdoc/>
    public bool WriteNext(ISnapshotSink sink)
    {
        try
        {
            if (_synced < _state.Unsynced.Count)
            {
                // A file is gone only after a later checkpoint. The snapshot is then neither installed nor sent.
                _folder.TrySync(_state.Unsynced[_synced++].File.Name);
                return true;
            }

            if (_bytes is null)
            {
                _folder.SyncNames();
            }
        }
        catch (FileSystemException thrown)
        {
            _folder.ReportFailure(thrown);
            throw;
        }

        if (_bytes is null)
        {
            _bytes = QueueState.Join(_state.Parts);
            sink.BeginFile(QueueState.FileName);
        }

        var part = _bytes.AsSpan(_writtenBytes, Math.Min(PartBytes, _bytes.Length - _writtenBytes));
        sink.Write(part);
        _writtenBytes += part.Length;
        return _writtenBytes < _bytes.Length;
    }

    /// <inheritdoc/>
    public void Dispose() => _bytes = null;
}
