namespace Sampan.Queue.Catalog.Consumers;

/// <summary>The limits of consumer groups. They bound the memory of the catalog and the size of its commands.</summary>
internal static class ConsumerLimits
{
    /// <summary>The number of consumer groups at which new ones are refused.</summary>
    public const int GroupsMax = 10_000;

    /// <summary>The longest name of a consumer group or of a protocol.</summary>
    public const int NameLengthMax = 255;

    /// <summary>The most members of a consumer group, including those that only have an ID so far.</summary>
    public const int MembersMax = 1000;

    /// <summary>The most protocols that a consumer can offer.</summary>
    public const int ProtocolsMax = 16;

    /// <summary>The most bytes of JSON for the members of one consumer group. They must fit in one log entry.</summary>
    public const int GroupBytesMax = 1000 * 1000;

    /// <summary>The most bytes for the members of all consumer groups together.</summary>
    public const int AllGroupsBytesMax = 64 * 1024 * 1024;

    /// <summary>The most committed offsets of all consumer groups together.</summary>
    public const int OffsetsMax = 100_000;

    /// <summary>The longest text that a consumer can store with an offset, as in Kafka.</summary>
    public const int MetadataLengthMax = 4096;

    /// <summary>The greatest length of the texts of all offsets together.</summary>
    public const int AllMetadataLengthMax = 8 * 1024 * 1024;

    /// <summary>The shortest session timeout.</summary>
    public const int SessionTimeoutMsMin = 1000;

    /// <summary>The longest session timeout, as in Kafka.</summary>
    public const int SessionTimeoutMsMax = 30 * 60 * 1000;

    /// <summary>The time after which a consumer group without members and commits is deleted.</summary>
    public static TimeSpan IdleTimeMax => TimeSpan.FromDays(7);

    /// <summary>Whether a consumer group can have this name. Control characters would damage terminal output.</summary>
    public static bool IsValidName(string name) =>
        name.Length is > 0 and <= NameLengthMax && !name.Any(char.IsControl);
}
