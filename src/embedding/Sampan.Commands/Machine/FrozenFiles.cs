using System.Buffers;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Machine;

/// <summary>Writes files that are complete in memory as a snapshot, in parts.</summary>
internal sealed class FrozenFiles : ISnapshotWriter
{
    private const int PartBytes = 256 * 1024;

    private int _file;
    private long _written;

    /// <summary>A writer of these files, in this order.</summary>
    public FrozenFiles(params (string Name, ReadOnlySequence<byte> Bytes)[] files) => Files = files;

    /// <summary>All files.</summary>
    public IReadOnlyList<(string Name, ReadOnlySequence<byte> Bytes)> Files { get; }

    /// <inheritdoc/>
    public bool WriteNext(ISnapshotSink sink)
    {
        var (name, bytes) = Files[_file];
        if (_written == 0)
        {
            sink.BeginFile(name);
        }

        var part = Math.Min(bytes.Length - _written, PartBytes);
        foreach (var piece in bytes.Slice(_written, part))
        {
            sink.Write(piece.Span);
        }

        _written += part;
        if (_written == bytes.Length)
        {
            _file++;
            _written = 0;
        }

        return _file < Files.Count;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // The bytes are in memory only.
    }
}
