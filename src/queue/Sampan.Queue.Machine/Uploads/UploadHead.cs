using Sampan.Base;
using Sampan.Queue.Machine.Format;

namespace Sampan.Queue.Machine.Uploads;

/// <summary>What the first command of an upload says about its batch.</summary>
/// <param name="Partition">The partition that gets the batch.</param>
/// <param name="Header">The header of the batch.</param>
/// <param name="Resumes">See <see cref="QueueCommandKind.Resume"/>.</param>
/// <param name="Source">The partition from which the batch copies one message, as a delivery does.</param>
/// <param name="SourceOffset">The offset of that message; -1 if the batch is no copy.</param>
internal readonly record struct UploadHead(
    PartitionId Partition, ReadOnlyMemory<byte> Header, bool Resumes, PartitionId Source, long SourceOffset)
{
    /// <summary>The size in a command and in the state.</summary>
    public const int EncodedBytes = 33 + RecordBatch.HeaderBytes;

    /// <summary>The size of the whole batch.</summary>
    public int SizeBytes => (int)RecordBatch.SizeBytes(Header.Span);

    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    public static UploadHead Read(ref ByteReader reader) => new(
        reader.Partition(),
        reader.Raw(RecordBatch.HeaderBytes).ToArray(),
        reader.Flag(),
        reader.Partition(),
        reader.Int64());

    /// <summary>Writes the fields.</summary>
    public void Write(ref FieldWriter writer)
    {
        writer.Partition(Partition);
        writer.Raw(Header.Span);
        writer.Flag(Resumes);
        writer.Partition(Source);
        writer.Int64(SourceOffset);
    }

    /// <summary>Whether the fields that were read are valid.</summary>
    public bool Validate() =>
        Partition.IsValid && SourceOffset is >= -1 and < long.MaxValue && RecordBatch.CanBeginUpload(Header.Span);

    /// <summary>Returns the header as the file has it: with the offset 0, because no offset is known yet.</summary>
    public byte[] CopyStoredHeader()
    {
        var stored = Header.ToArray();
        RecordBatch.Place(stored, 0);
        return stored;
    }
}
