namespace Sampan.Queue.Machine;

/// <summary>The result of reading batches.</summary>
/// <param name="Outcome">Whether the read succeeded.</param>
/// <param name="LengthBytes">The size of the whole batches that were returned; 0 at the end of the partition.</param>
/// <param name="NextOffset">The offset after the last returned batch, or else the requested offset.</param>
/// <param name="StartOffset">The offset of the partition's first message.</param>
/// <param name="EndOffset">The offset after the partition's last message, or the requested one after a jump.</param>
internal readonly record struct BatchRead(
    QueueOutcome Outcome, int LengthBytes, long NextOffset, long StartOffset, long EndOffset)
{
    /// <summary>The size of the first batch, if the read has found one and it exceeds the limit; otherwise 0.</summary>
    public int OmittedBytes { get; init; }
}
