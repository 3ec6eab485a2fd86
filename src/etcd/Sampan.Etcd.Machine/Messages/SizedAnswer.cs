using System.Buffers;

namespace Sampan.Etcd.Machine.Messages;

/// <summary>
/// A result that is encoded when its bytes are first read. Until then, it only refers to the stored keys and values,
/// which never change. Its length is known, so the receiver can first reserve memory for it. One thread at a time.
/// </summary>
internal sealed class SizedAnswer : MemoryManager<byte>
{
    /// <summary>A result of up to this size is encoded at once, because its description is hardly smaller.</summary>
    public const int EncodedBytesMax = 4096;

    private Func<byte[]>? _write;
    private byte[] _bytes = [];

    private SizedAnswer(Func<byte[]> write) => _write = write;

    /// <summary>Returns a result of this size, which <see cref="EtcdCodec.Decode"/> decodes.</summary>
    public static ReadOnlyMemory<byte> Of(long sizeBytes, Func<byte[]> write) =>
        sizeBytes <= EncodedBytesMax ? write() : new SizedAnswer(write).CreateMemory((int)sizeBytes);

    /// <inheritdoc/>
    public override Span<byte> GetSpan() => Encode();

    /// <inheritdoc/>
    public override MemoryHandle Pin(int elementIndex = 0) => Encode().AsMemory(elementIndex).Pin();

    /// <inheritdoc/>
    public override void Unpin()
    {
        // The handle belongs to the array.
    }

    /// <inheritdoc/>
    protected override bool TryGetArray(out ArraySegment<byte> segment)
    {
        segment = Encode();
        return true;
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        // The garbage collector owns the bytes.
    }

    private byte[] Encode()
    {
        _bytes = _write?.Invoke() ?? _bytes;
        _write = null;
        return _bytes;
    }
}
