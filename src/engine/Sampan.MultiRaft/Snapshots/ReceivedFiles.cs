using System.Buffers;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Snapshots;

/// <summary>
/// A copy in memory of the own files of a snapshot with attached files, from which the factory learns what is missing.
/// The stored snapshot cannot be read yet: once it is committed, a restart could install it without its attached files.
/// </summary>
internal sealed class ReceivedFiles(SnapshotMeta meta, ReadOnlyMemory<byte> manifest, IReadOnlyList<SnapshotFile> files)
    : ISnapshotSource
{
    /// <summary>The limit for all own files of such a snapshot.</summary>
    public const long LengthBytesMax = 512 * 1024 * 1024;

    private readonly ArrayBufferWriter<byte>[] _contents = [.. files.Select(_ => new ArrayBufferWriter<byte>())];
    private long _lengthBytes;

    /// <inheritdoc/>
    public SnapshotMeta Meta => meta;

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Manifest => manifest;

    /// <inheritdoc/>
    public IReadOnlyList<SnapshotFile> Files => files;

    /// <summary>Appends bytes to a file. Throws <see cref="StorageDamagedException"/> above the limit.</summary>
    public void Append(int file, ReadOnlySpan<byte> bytes)
    {
        _lengthBytes += bytes.Length;
        if (_lengthBytes > LengthBytesMax)
        {
            throw new StorageDamagedException($"a snapshot with attached files has more than {LengthBytesMax} bytes");
        }

        _contents[file].Write(bytes);
    }

    /// <summary>Throws <see cref="StorageDamagedException"/> if a file differs from the manifest.</summary>
    public void Validate()
    {
        for (var i = 0; i < files.Count; i++)
        {
            if (Crc32C.Of(_contents[i].WrittenSpan) != files[i].Crc32C)
            {
                throw new StorageDamagedException($"the CRC of the received file {files[i].Name} is wrong");
            }
        }
    }

    /// <inheritdoc/>
    public int Read(string file, long offsetBytes, Span<byte> into)
    {
        for (var i = 0; i < files.Count; i++)
        {
            if (string.Equals(files[i].Name, file, StringComparison.Ordinal))
            {
                var rest = _contents[i].WrittenSpan[(int)Math.Min(offsetBytes, _contents[i].WrittenCount)..];
                var count = Math.Min(rest.Length, into.Length);
                rest[..count].CopyTo(into);
                return count;
            }
        }

        throw new StorageDamagedException($"the received snapshot has no file {file}");
    }

    /// <inheritdoc/>
    public void Dispose()
    {
    }
}
