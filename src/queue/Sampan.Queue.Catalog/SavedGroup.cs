using System.Text.Json;
using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Catalog;

/// <summary>The committed offsets of a consumer group in a backup.</summary>
internal sealed record SavedGroup(string Name, TopicOffsets[] Topics)
{
    /// <summary>Marks a restored group until the new catalog knows the time, from which its retention counts.</summary>
    public static DateTimeOffset AnyTime => DateTimeOffset.MaxValue;

    /// <summary>Copies all groups that have offsets or handlers.</summary>
    public static SavedGroup[] CopyAll(CatalogState state)
    {
        var handlers = HandlerGroups.FindTopics(state);
        return
        [
            .. state.Consumers.Groups.Where(group => group.Value.Offsets.Count > 0 || handlers.Contains(group.Key))
                .Select(group => new SavedGroup(group.Key, group.Value.CopyOffsets())),
        ];
    }

    /// <summary>Decodes what <see cref="Encode"/> has returned; null if it is not valid.</summary>
    public static SavedGroup? Decode(byte[] json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, CatalogJson.Default.SavedGroup) is (not null, { } topics) group
                && topics.All(topic => topic is (not null, { } offsets) && offsets.All(one => one?.Metadata != null))
                    ? group
                    : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Encodes it.</summary>
    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, CatalogJson.Default.SavedGroup);

    /// <summary>Adds the group to a catalog that gets its topics.</summary>
    public void Restore(CatalogState state)
    {
        state.Consumers.Use(Name, AnyTime);
        foreach (var (topic, offsets) in Topics)
        {
            Array.ForEach(offsets, offset => state.Consumers.TrySetOffset(Name, topic, offset, AnyTime));
        }
    }
}
