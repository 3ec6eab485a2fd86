using System.Security.Cryptography;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Durability;

/// <summary>An open file that is read or written from its start, and the hash of the bytes so far.</summary>
internal sealed class HashedFile(IFileSystem files, string path, FileOpenMode mode) : IDisposable
{
    /// <summary>The size of a buffer for one step. It stays out of the heap for large objects.</summary>
    public const int PartBytes = 64 * 1024;

    // A large file is synced in parts. At its end, syncs of the log would otherwise wait until the disk has all of it.
    private const long SyncBytes = 16 * 1024 * 1024;

    private readonly IFile _file = files.Open(path, mode);
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private long _syncedBytes;

    /// <summary>The length of the file.</summary>
    public long LengthBytes => _file.LengthBytes;

    /// <summary>The number of bytes in the hash.</summary>
    public long OffsetBytes { get; private set; }

    /// <summary>The hash.</summary>
    public byte[] Hash => _hash.GetCurrentHash();

    /// <summary>Reads the next bytes. They are fewer than the buffer has only at the end.</summary>
    public Span<byte> Read(Span<byte> buffer)
    {
        var read = buffer[.._file.Read(OffsetBytes, buffer)];
        _hash.AppendData(read);
        OffsetBytes += read.Length;
        return read;
    }

    /// <summary>Writes the next bytes.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        _file.Write(OffsetBytes, bytes);
        _hash.AppendData(bytes);
        OffsetBytes += bytes.Length;
        if (OffsetBytes - _syncedBytes >= SyncBytes)
        {
            Sync();
        }
    }

    /// <summary>Makes the file durable.</summary>
    public void Sync()
    {
        _file.Sync();
        _syncedBytes = OffsetBytes;
    }

    /// <summary>Whether the bytes so far are exactly a listed file.</summary>
    public bool Is(CheckpointFile listed) => OffsetBytes == listed.LengthBytes && Hash.SequenceEqual(listed.Hash);

    /// <summary>Throws a <see cref="StorageDamagedException"/> unless <see cref="Is"/>.</summary>
    public void Require(CheckpointFile listed)
    {
        if (!Is(listed))
        {
            throw new StorageDamagedException($"{path} differs from the file {listed.Name} of its checkpoint");
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _file.Dispose();
        _hash.Dispose();
    }
}
