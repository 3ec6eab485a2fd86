using System.Collections.Immutable;
using static Sampan.Queue.Catalog.SettingKind;

namespace Sampan.Queue.Catalog;

/// <summary>
/// The settings of topics. Commands check values against these tables when they are applied, so a release that accepts
/// other values needs a further table, and new names for these commands.
/// </summary>
internal static class TopicSettings
{
    /// <summary>Whether messages are deleted by their age, by later messages with their key, or both.</summary>
    public const string CleanupPolicy = "cleanup.policy";

    /// <summary>The largest batch.</summary>
    public const string MaxMessageBytes = "max.message.bytes";

    /// <summary>The highest <see cref="MaxMessageBytes"/> of format 1.</summary>
    public const int BasicBatchBytesMax = 1_048_588;

    /// <summary>The size of a partition above which messages are deleted, or -1.</summary>
    public const string RetentionBytes = "retention.bytes";

    /// <summary>The age at which messages are deleted, or -1.</summary>
    public const string RetentionMs = "retention.ms";

    /// <summary>Whether the producer or the leader sets the timestamps of messages.</summary>
    public const string TimestampType = "message.timestamp.type";

    /// <summary>The number of replicas that have a message before it is acknowledged.</summary>
    public const string MinReplicas = "min.insync.replicas";

    /// <summary>How far a timestamp may lie in the future.</summary>
    public const string TimestampAfter = "message.timestamp.after.max.ms";

    /// <summary>How far a timestamp may lie in the past.</summary>
    public const string TimestampBefore = "message.timestamp.before.max.ms";

    /// <summary>The default of both limits for timestamps.</summary>
    public const string TimestampDifference = "message.timestamp.difference.max.ms";

    private const string Unlimited = "9223372036854775807";
    private const string Either = "true, false";

    /// <summary>The settings and values of format 1, which every release accepts.</summary>
    public static ImmutableArray<SettingDefinition> Basic { get; } =
    [
        new(CleanupPolicy, List, "delete", "delete, compact"),
        new(MaxMessageBytes, Number, "1048588", Max: BasicBatchBytesMax),
        new(RetentionBytes, LongNumber, "-1", Min: -1),
        new(RetentionMs, LongNumber, "604800000", Min: -1),
        new(TimestampType, Word, "CreateTime", "CreateTime, LogAppendTime"),
        new("max.compaction.lag.ms", LongNumber, Unlimited, Min: long.MaxValue),
        new(TimestampAfter, LongNumber, Unlimited, Min: long.MaxValue),
        new(TimestampBefore, LongNumber, Unlimited, Min: long.MaxValue),
        new(TimestampDifference, LongNumber, Unlimited, Min: long.MaxValue),
        new("remote.storage.enable", SettingKind.Boolean, "false", "false"),
        new("compression.type", Word, "producer", "producer, uncompressed, gzip, snappy, lz4, zstd"),
        new("delete.retention.ms", LongNumber, "86400000"),
        new("file.delete.delay.ms", LongNumber, "60000"),
        new("flush.messages", LongNumber, "1"),
        new("flush.ms", LongNumber, "0"),
        new("index.interval.bytes", Number, "262144", Max: int.MaxValue),
        new("message.downconversion.enable", SettingKind.Boolean, "false", Either),
        new("min.cleanable.dirty.ratio", Fraction, "0.5"),
        new("min.compaction.lag.ms", LongNumber, "0"),
        new(MinReplicas, Number, "1", Min: 1, Max: int.MaxValue),
        new("preallocate", SettingKind.Boolean, "false", Either),
        new("segment.bytes", Number, "67108864", Max: int.MaxValue),
        new("segment.index.bytes", Number, "10485760", Max: int.MaxValue),
        new("segment.jitter.ms", LongNumber, "0"),
        new("segment.ms", LongNumber, "604800000"),
        new("unclean.leader.election.enable", SettingKind.Boolean, "false", Either),
    ];

    /// <summary>All settings that a topic can have, with the values of format 2.</summary>
    public static ImmutableArray<SettingDefinition> All { get; } = Extend(
        new(CleanupPolicy, List, "delete", "delete, compact") { MayBeEmpty = true },
        new(MaxMessageBytes, Number, "1048588", Max: int.MaxValue),
        new("max.compaction.lag.ms", LongNumber, Unlimited, Min: 1),
        new(TimestampAfter, LongNumber, Unlimited),
        new(TimestampBefore, LongNumber, Unlimited),
        new(TimestampDifference, LongNumber, Unlimited),
        new("compression.gzip.level", Number, "-1", Min: -1, Max: 9),
        new("compression.lz4.level", Number, "9", Min: 1, Max: 17),
        new("compression.zstd.level", Number, "3", Min: -131_072, Max: 22),
        new("follower.replication.throttled.replicas", List, string.Empty),
        new("leader.replication.throttled.replicas", List, string.Empty),
        new("local.retention.bytes", LongNumber, "-2", Min: -2),
        new("local.retention.ms", LongNumber, "-2", Min: -2),
        new("message.format.version", Word, "3.0-IV1"),
        new("remote.log.copy.disable", SettingKind.Boolean, "false", Either),
        new("remote.log.delete.on.disable", SettingKind.Boolean, "false", Either));

    /// <summary>Whether Kafka 4 no longer has a setting, and so refuses a request that names it.</summary>
    public static bool IsRemoved(string name) =>
        name is TimestampDifference or "message.downconversion.enable" or "message.format.version";

    /// <summary>Whether a setting with this value belongs to <see cref="Basic"/>.</summary>
    public static bool IsBasic(TopicSetting setting) => FindProblem([setting], Basic) is null;

    /// <summary>Returns the definition of a setting, or null if topics have no such setting.</summary>
    public static SettingDefinition? Find(string name, ImmutableArray<SettingDefinition>? table = null)
    {
        foreach (var definition in table ?? All)
        {
            if (string.Equals(definition.Name, name, StringComparison.Ordinal))
            {
                return definition;
            }
        }

        return null;
    }

    /// <summary>Returns the default of a setting that exists.</summary>
    public static string GetDefault(string name) =>
        Find(name)?.Default ?? throw new ArgumentException($"Topics have no setting {name}.", nameof(name));

    /// <summary>Returns why a topic cannot have these settings, or null if it can.</summary>
    public static string? FindProblem(IReadOnlyList<TopicSetting> settings, ImmutableArray<SettingDefinition> table)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (name, value) in settings)
        {
            var problem = Find(name, table) is not { } definition ? DescribeUnknown(name)
                : !names.Add(name) ? $"{name} is set twice"
                : definition.FindProblem(value);
            if (problem is not null)
            {
                return problem;
            }
        }

        return null;
    }

    /// <summary>Returns the error for an unknown setting. It quotes only a name that is safe to print.</summary>
    public static string DescribeUnknown(string name) => Topic.FindNameProblem(name) is null
        ? $"Unknown name: topics have no setting {name}"
        : "the name of a setting is not valid";

    private static ImmutableArray<SettingDefinition> Extend(params SettingDefinition[] changed) =>
    [
        .. changed.UnionBy(Basic, setting => setting.Name, StringComparer.Ordinal)
            .Select(setting => setting with { QuotesValue = true }),
    ];
}
