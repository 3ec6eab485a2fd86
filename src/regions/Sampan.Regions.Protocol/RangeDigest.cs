using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Sampan.Regions.Protocol;

/// <summary>Hashes the keys of a range with their revisions, in ascending order. One thread at a time.</summary>
internal sealed class RangeDigest : IDisposable
{
    /// <summary>The size of a digest.</summary>
    public const int SizeBytes = SHA256.HashSizeInBytes;

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    /// <summary>The number of keys.</summary>
    public ulong Count { get; private set; }

    /// <summary>Adds the revision (8), the length of the key (4), and the key.</summary>
    public void Add(ReadOnlySpan<byte> key, ulong revision)
    {
        Span<byte> header = stackalloc byte[sizeof(ulong) + sizeof(int)];
        BinaryPrimitives.WriteUInt64LittleEndian(header, revision);
        BinaryPrimitives.WriteInt32LittleEndian(header[sizeof(ulong)..], key.Length);
        _hash.AppendData(header);
        _hash.AppendData(key);
        Count++;
    }

    /// <summary>Returns the digest. No key may follow.</summary>
    public byte[] Finish() => _hash.GetHashAndReset();

    /// <inheritdoc/>
    public void Dispose() => _hash.Dispose();
}
