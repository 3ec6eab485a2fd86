using System.Buffers;
using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Snapshots;

namespace Sampan.Storage.Backups;

/// <summary>
/// Encodes a frozen state as a backup file (docs/internals/disk-format.md, Backup files). The manifest comes last, so
/// that the state is written once, and is never in memory as a whole. One thread at a time.
/// </summary>
internal sealed class BackupEncoder : IDisposable
{
    private const int PartBytesMax = 256 * 1024;

    private readonly ISnapshotWriter _state;
    private readonly Sink _sink;
    private ReadOnlyMemory<byte> _rest;

    /// <summary>Creates an encoder, which owns the state.</summary>
    public BackupEncoder(GroupId group, SnapshotMeta meta, ISnapshotWriter state)
    {
        _state = state;
        _sink = new Sink(group, meta);
    }

    /// <summary>Returns the next bytes of the file, which are valid until the next call; none at its end.</summary>
    public ReadOnlyMemory<byte> ReadNext()
    {
        while (_rest.IsEmpty && !_sink.IsCommitted)
        {
            _sink.Written.ResetWrittenCount();
            if (!_state.WriteNext(_sink))
            {
                _sink.Commit();
            }

            _rest = _sink.Written.WrittenMemory;
        }

        var part = _rest[..Math.Min(_rest.Length, PartBytesMax)];
        _rest = _rest[part.Length..];
        return part;
    }

    /// <inheritdoc/>
    public void Dispose() => _state.Dispose();

    private sealed class Sink(GroupId group, SnapshotMeta meta) : ISnapshotSink
    {
        private readonly List<SnapshotFile> _files = [];

        public ArrayBufferWriter<byte> Written { get; } = new();

        public bool IsCommitted { get; private set; }

        public SnapshotMeta Meta => meta;

        public IReadOnlyList<SnapshotFile> ExpectedFiles => [];

        public long LengthBytes => _files.Sum(file => file.LengthBytes);

        public void BeginFile(string name)
        {
            var isNew = !_files.Exists(file => string.Equals(file.Name, name, StringComparison.Ordinal));
            if (!isNew || !PlainName.IsPlain(name) || _files.Count == SnapshotManifest.FilesMax)
            {
                throw new ArgumentException($"a snapshot cannot have \"{name}\" as its next file", nameof(name));
            }

            _files.Add(new SnapshotFile(name, LengthBytes: 0, Crc32C: 0));
        }

        public void Write(ReadOnlySpan<byte> bytes)
        {
            var file = _files[^1];
            _files[^1] = file with
            {
                LengthBytes = file.LengthBytes + bytes.Length,
                Crc32C = Crc32C.Append(file.Crc32C, bytes),
            };
            Written.Write(bytes);
        }

        public void Commit()
        {
            var manifest = SnapshotManifest.Encode(group, Meta, _files).Bytes.Span;
            Written.Write(manifest);
            BinaryPrimitives.WriteInt32LittleEndian(Written.GetSpan(sizeof(int)), manifest.Length);
            Written.Advance(sizeof(int));
            IsCommitted = true;
        }

        public void Dispose()
        {
            // It has only memory.
        }
    }
}
