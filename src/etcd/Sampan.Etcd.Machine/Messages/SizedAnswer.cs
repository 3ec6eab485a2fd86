namespace Sampan.Etcd.Machine.Messages;

/// <summary>
/// A result that is not encoded yet. Its size is known, so that the caller can first reserve memory for it.
/// </summary>
internal sealed class SizedAnswer
{
    private readonly Func<byte[]> _write;

    internal SizedAnswer(long sizeBytes, Func<byte[]> write)
    {
        SizeBytes = sizeBytes;
        _write = write;
    }

    /// <summary>The size of the encoded result.</summary>
    public long SizeBytes { get; }

    /// <summary>Encodes the result. <see cref="EtcdCodec.Decode"/> decodes it.</summary>
    public ReadOnlyMemory<byte> Write() => _write();

    internal static SizedAnswer Of(byte[] result) => new(result.Length, () => result);
}
