using Sampan.Base;

namespace Sampan.Regions.Protocol;

/// <summary>Compares keys by their bytes.</summary>
internal sealed class ByteEquality : IEqualityComparer<ReadOnlyMemory<byte>>, IEqualityComparer<byte[]>
{
    /// <inheritdoc/>
    public bool Equals(ReadOnlyMemory<byte> x, ReadOnlyMemory<byte> y) => x.Span.SequenceEqual(y.Span);

    /// <inheritdoc/>
    public int GetHashCode(ReadOnlyMemory<byte> obj) => unchecked((int)Crc32C.Of(obj.Span));

    /// <inheritdoc/>
    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    /// <inheritdoc/>
    public int GetHashCode(byte[] obj) => GetHashCode(obj.AsMemory());
}
