using Sampan.Queue.Machine.Records;

namespace Sampan.Queue.Records;

/// <summary>Reads the messages of batches with any compression.</summary>
internal static class BatchMessageReader
{
    /// <summary>
    /// Returns the messages of one batch. The check of a batch does not examine compressed messages, so the enumeration
    /// throws an <see cref="InvalidDataException"/> if they are damaged, or expand too much.
    /// </summary>
    public static IEnumerable<BatchMessage> Read(ReadOnlyMemory<byte> batch) =>
        BatchParser.Read(batch, Decompression.Expand);
}
