using Sampan.Model;

namespace Sampan.Queue.Machine.Delays;

/// <summary>The topics to which delayed messages are delivered.</summary>
internal interface IDelayTargets
{
    /// <summary>Returns the ID of a topic and its number of partitions; null if it was deleted.</summary>
    (long Id, int Partitions)? FindTopic(string name);

    /// <summary>Returns the region of a partition; the default value if its topic was deleted.</summary>
    GroupId FindRegion(PartitionId partition);
}
