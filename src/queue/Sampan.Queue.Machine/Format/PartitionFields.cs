using Sampan.Base;

namespace Sampan.Queue.Machine.Format;

/// <summary>The field that names a partition: the topic (8) and the number (4).</summary>
internal static class PartitionFields
{
    /// <summary>Reads the field.</summary>
    public static PartitionId Partition(this ref ByteReader reader) => new(reader.Int64(), reader.Int32());
}
