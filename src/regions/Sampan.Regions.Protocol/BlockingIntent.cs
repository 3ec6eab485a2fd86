using Sampan.Base;

namespace Sampan.Regions.Protocol;

/// <summary>The intent of an unfinished write, for which a request must wait.</summary>
/// <param name="Key">Its key.</param>
/// <param name="LastRow">For a read, the region's last row. The repeated read ignores later intents.</param>
/// <param name="Busy">The keys that a read must reserve, or their intents might never end; null for none.</param>
internal readonly record struct BlockingIntent(ReadOnlyMemory<byte> Key, ulong LastRow = 0, KeyRange? Busy = null);
