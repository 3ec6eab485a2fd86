using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Backups;

namespace Sampan.Cli.Snapshots;

/// <summary>
/// Passes a backup on to a stream, and checks it on the way. The checksum is written only if it is correct, so the
/// output of a failed save cannot be restored.
/// </summary>
internal sealed class BackupOutput(Stream output) : IDisposable
{
    private const int HeaderBytes = 9, OmissionBytesMax = 1 << 20;

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly List<byte> _firstLine = [], _header = [], _omissions = [];

    // The last bytes that were received, which can be the checksum.
    private byte[] _held = [];

    // The current record; its kind is null for the first line.
    private (ArchiveRecordKind? Kind, ulong LeftBytes) _record = (null, (ulong)BackupArchive.FirstLine.Length);

    /// <summary>The number of bytes that were received.</summary>
    public long LengthBytes { get; private set; }

    /// <summary>Whether the backup has all messages and consumer offsets.</summary>
    public bool HasAllMessages => _firstLine.SequenceEqual(BackupArchive.FirstLineOf(hasMessages: true));

    /// <summary>"TOPIC: reason" for each incomplete topic.</summary>
    public string[] Omissions =>
        Encoding.UTF8.GetString([.. _omissions]).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Takes the next part.</summary>
    public async Task WriteAsync(ReadOnlyMemory<byte> part, CancellationToken cancellation)
    {
        byte[] bytes = [.. _held, .. part.Span];
        var body = bytes.AsMemory(0, Math.Max(0, bytes.Length - SHA256.HashSizeInBytes));
        (_held, LengthBytes) = (bytes[body.Length..], LengthBytes + part.Length);
        _hash.AppendData(body.Span);
        Follow(body.Span);

        // A full pipe ignores the token.
        await output.WriteAsync(body, cancellation).AsTask().WaitAsync(cancellation);
    }

    /// <summary>Writes the checksum, or throws a <see cref="StorageDamagedException"/>.</summary>
    public Task CompleteAsync(CancellationToken cancellation) => _held.AsSpan().SequenceEqual(_hash.GetHashAndReset())
        ? output.WriteAsync(_held, cancellation).AsTask().WaitAsync(cancellation)
        : throw new StorageDamagedException("the checksum is wrong");

    /// <inheritdoc/>
    public void Dispose() => _hash.Dispose();

    private void Follow(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var count = (int)Math.Clamp(_record.LeftBytes, 1, (ulong)bytes.Length);
            if (_record.LeftBytes > 0)
            {
                var kept = _record.Kind is null ? _firstLine
                    : _record.Kind is ArchiveRecordKind.Omissions && _omissions.Count < OmissionBytesMax ? _omissions
                    : null;
                kept?.AddRange(bytes[..count]);
                _record.LeftBytes -= (ulong)count;
            }
            else
            {
                _header.Add(bytes[0]);
                if (_header.Count == HeaderBytes)
                {
                    var length = BinaryPrimitives.ReadUInt64LittleEndian([.. _header[1..]]);
                    _record = ((ArchiveRecordKind)_header[0], length);
                    _header.Clear();
                }
            }

            bytes = bytes[count..];
        }
    }
}
