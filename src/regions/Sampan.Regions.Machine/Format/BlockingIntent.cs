namespace Sampan.Regions.Machine.Format;

/// <summary>The intent of an unfinished write, for which a request must wait.</summary>
/// <param name="Key">Its key.</param>
/// <param name="LastRow">For a read, the region's last row. The repeated read ignores later intents.</param>
internal readonly record struct BlockingIntent(ReadOnlyMemory<byte> Key, ulong LastRow = 0);
