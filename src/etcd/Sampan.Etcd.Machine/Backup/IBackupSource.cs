namespace Sampan.Etcd.Machine.Backup;

/// <summary>The bytes of a snapshot file.</summary>
internal interface IBackupSource
{
    /// <summary>The size of the data, without a checksum after it.</summary>
    long LengthBytes { get; }

    /// <summary>Reads from a position. Returns fewer bytes than requested only at the end.</summary>
    int Read(long offsetBytes, Span<byte> into);
}
