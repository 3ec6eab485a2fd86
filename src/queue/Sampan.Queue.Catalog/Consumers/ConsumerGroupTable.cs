using System.Text.Json.Serialization;

namespace Sampan.Queue.Catalog.Consumers;

/// <summary>The consumer groups in the state of the catalog. Its methods keep the totals for the limits.</summary>
internal sealed class ConsumerGroupTable
{
    /// <summary>The consumer groups, by name.</summary>
    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    public SortedDictionary<string, ConsumerGroup> Groups { get; } = new(StringComparer.Ordinal);

    /// <summary>The number of offsets in all consumer groups.</summary>
    public int OffsetCount { get; set; }

    /// <summary>The length of the texts of these offsets.</summary>
    public int MetadataLength { get; set; }

    /// <summary>Returns the consumer group with this name, or null.</summary>
    public ConsumerGroup? Find(string name) => Groups.GetValueOrDefault(name);

    /// <summary>Returns the consumer group with this name, created if necessary, and marks it as used.</summary>
    public ConsumerGroup Use(string name, DateTimeOffset now)
    {
        if (!Groups.TryGetValue(name, out var group))
        {
            Groups.Add(name, group = new ConsumerGroup());
        }

        group.UsedAt = now;
        return group;
    }

    /// <summary>Stores an offset, unless this would exceed a limit.</summary>
    public bool TrySetOffset(string name, string topic, CommittedOffset offset, DateTimeOffset now)
    {
        var known = Find(name);
        var before = known?.FindOffset(topic, offset.Partition);
        var count = OffsetCount + (before is null ? 1 : 0);
        var length = MetadataLength + offset.Metadata.Length - (before?.Metadata.Length ?? 0);
        if (count > ConsumerLimits.OffsetsMax || length > ConsumerLimits.AllMetadataLengthMax
            || (known is null && Groups.Count >= ConsumerLimits.GroupsMax))
        {
            return false;
        }

        var offsets = Use(name, now).Offsets;
        if (!offsets.TryGetValue(topic, out var partitions))
        {
            offsets.Add(topic, partitions = []);
        }

        partitions[offset.Partition] = offset;
        (OffsetCount, MetadataLength) = (count, length);
        return true;
    }

    /// <summary>Deletes the offset of a partition, if there is one.</summary>
    public void RemoveOffset(ConsumerGroup group, string topic, int partition)
    {
        if (group.Offsets.TryGetValue(topic, out var partitions) && partitions.Remove(partition, out var offset))
        {
            Subtract([offset]);
            if (partitions.Count == 0)
            {
                group.Offsets.Remove(topic);
            }
        }
    }

    /// <summary>Deletes the offsets of all consumer groups for a topic.</summary>
    public void RemoveTopic(string topic)
    {
        foreach (var group in Groups.Values)
        {
            if (group.Offsets.Remove(topic, out var partitions))
            {
                Subtract(partitions.Values);
            }
        }
    }

    /// <summary>Deletes a consumer group with its offsets, if it exists.</summary>
    public void Remove(string name)
    {
        if (Groups.Remove(name, out var group))
        {
            Subtract(group.Offsets.Values.SelectMany(partitions => partitions.Values));
        }
    }

    private void Subtract(IEnumerable<CommittedOffset> offsets)
    {
        foreach (var offset in offsets)
        {
            OffsetCount--;
            MetadataLength -= offset.Metadata.Length;
        }
    }
}
