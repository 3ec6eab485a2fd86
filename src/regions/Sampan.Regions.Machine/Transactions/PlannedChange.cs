using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Transactions;

/// <summary>What an operation would do to its key.</summary>
/// <param name="Kind">The intent that it needs.</param>
/// <param name="Key">The key.</param>
/// <param name="Next">The value afterwards.</param>
/// <param name="PreviousExpiresTicks">When the value expires that the operation has read; 0 for never.</param>
internal readonly record struct PlannedChange(
    RowKind Kind, ReadOnlyMemory<byte> Key, StoredValue Next, long PreviousExpiresTicks);
