using System.Globalization;
using System.Text.Json.Serialization;

namespace Sampan.Queue.Catalog;

/// <summary>A topic. The object never changes, so threads can share it; commands replace it.</summary>
/// <param name="Name">The name.</param>
/// <param name="Id">The ID. A later topic has a higher ID, even if it has the same name.</param>
/// <param name="Regions">For each partition, the value of the group ID of its queue region.</param>
/// <param name="Settings">The settings that were set explicitly, ordered by name.</param>
/// <param name="FirstProducerId">
/// A producer with a lower ID may have sent to an earlier topic with this name, so its sequence numbers do not have to
/// begin with 0. For librdkafka, a refusal would be a fatal error.
/// </param>
internal sealed record Topic(string Name, long Id, ulong[] Regions, TopicSetting[] Settings, long FirstProducerId = 0)
{
    /// <summary>The longest name, as in Kafka.</summary>
    public const int NameLengthMax = 249;

    /// <summary>The end of the name of a topic with dead letters.</summary>
    public const string DeadSuffix = ".dead";

    /// <summary>The end of the name of a topic with retries.</summary>
    public const string RetrySuffix = ".retry";

    /// <summary>The end of a deleted partition whose region did not answer.</summary>
    public const long UnknownOffset = -1;

    /// <summary>The lives of each partition, by ascending epoch and offset; null if none is stored.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public EpochEntry[][]? Lives { get; init; }

    /// <summary>The end of the previous topic with this name; null if none is stored.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TopicEnd? Predecessor { get; init; }

    /// <summary>The number of partitions.</summary>
    [JsonIgnore]
    public int Partitions => Regions.Length;

    /// <summary>The age in milliseconds at which messages are deleted; null if there is no limit.</summary>
    [JsonIgnore]
    public long? RetentionMs => FindRetention(TopicSettings.RetentionMs);

    /// <summary>The size of a partition above which messages are deleted; null if there is no limit.</summary>
    [JsonIgnore]
    public long? RetentionBytes => FindRetention(TopicSettings.RetentionBytes);

    /// <summary>The largest batch that a producer may send to this topic, including its header.</summary>
    [JsonIgnore]
    public int BatchBytesMax => Math.Max((int)GetNumber(TopicSettings.MaxMessageBytes), InheritedBytesMax);

    /// <summary>The result of <see cref="CatalogView.FindInheritedLimit"/>, in a view.</summary>
    [JsonIgnore]
    public int InheritedBytesMax { get; init; }

    /// <summary>Whether the leader replaces the timestamps of the producer with its own time.</summary>
    [JsonIgnore]
    public bool HasAppendTime => FindSetting(TopicSettings.TimestampType) is "LogAppendTime";

    /// <summary>The number of copies that an acknowledged message must have.</summary>
    [JsonIgnore]
    public int ReplicasMin => (int)GetNumber(TopicSettings.MinReplicas);

    /// <summary>Whether a setting needs format 2.</summary>
    [JsonIgnore]
    public bool HasExtendedSettings => !Settings.All(TopicSettings.IsBasic);

    /// <summary>Returns why a topic cannot have this name, or null if it can.</summary>
    public static string? FindNameProblem(string name) =>
        name.Length is > 0 and <= NameLengthMax && name is not ("." or "..")
            && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-')
            ? null
            : $"the name of a topic has 1 to {NameLengthMax} ASCII letters, digits, '.', '_' and '-', "
                + "and is not '.' or '..'";

    /// <summary>Returns the stored lives of a partition.</summary>
    public EpochEntry[] LivesOf(int number) => Lives?.ElementAtOrDefault(number) ?? [];

    /// <summary>Returns the offset at which a partition begins: the end of its predecessor, if that is known.</summary>
    public long FirstOffsetOf(int number) => Math.Max(0, Predecessor?.Offsets.ElementAtOrDefault(number) ?? 0);

    /// <summary>Returns what this topic leaves to the next one, given the end of each partition; 0 if unused.</summary>
    public TopicEnd EndAt(long[] ends, int epoch)
    {
        // An earlier topic can have had more partitions.
        var earlier = Predecessor?.Offsets ?? [];
        return new([.. Enumerable.Range(0, Math.Max(earlier.Length, Partitions)).Select(EndOf)], epoch);

        long EndOf(int number) =>
            ends.ElementAtOrDefault(number) is not 0 and var end ? end : earlier.ElementAtOrDefault(number);
    }

    /// <summary>Returns the value of a setting if it was set explicitly, otherwise null.</summary>
    public string? FindSetting(string name)
    {
        foreach (var setting in Settings)
        {
            if (string.Equals(setting.Name, name, StringComparison.Ordinal))
            {
                return setting.Value;
            }
        }

        return null;
    }

    /// <summary>Returns the value of one of <see cref="TopicSettings.All"/>, or its default.</summary>
    /// <remarks>Dead letters wait for a person, so by default they do not expire.</remarks>
    public string GetSetting(string name) => FindSetting(name)
        ?? (name is TopicSettings.RetentionMs && Name.EndsWith(DeadSuffix, StringComparison.Ordinal)
            ? "-1"
            : TopicSettings.GetDefault(name));

    private long GetNumber(string name) => long.Parse(GetSetting(name), CultureInfo.InvariantCulture);

    // A topic that is only compacted keeps the latest message of each key, whatever its limits are.
    private long? FindRetention(string name) =>
        GetSetting(TopicSettings.CleanupPolicy).Contains("delete", StringComparison.Ordinal)
            && GetNumber(name) is >= 0 and var limit ? limit : null;
}
