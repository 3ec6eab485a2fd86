using Sampan.Model;
using Sampan.Queue.Machine;

namespace Sampan.Queue.Hosting;

/// <summary>A partition for whose next batch a reader waits.</summary>
/// <param name="Region">Its region.</param>
/// <param name="Partition">The partition.</param>
/// <param name="EndOffset">Its end offset when it was read.</param>
internal readonly record struct AwaitedPartition(GroupId Region, PartitionId Partition, long EndOffset);
