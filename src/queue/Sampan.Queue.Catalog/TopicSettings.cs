using System.Collections.Immutable;
using static Sampan.Queue.Catalog.SettingKind;

namespace Sampan.Queue.Catalog;

/// <summary>
/// The settings of topics. Commands check values against this table when they are applied, so a release that accepts
/// other values needs new names for these commands.
/// </summary>
internal static class TopicSettings
{
    /// <summary>Whether old messages are deleted. With only <c>compact</c>, the topic keeps all messages.</summary>
    public const string CleanupPolicy = "cleanup.policy";

    /// <summary>The largest batch.</summary>
    public const string MaxMessageBytes = "max.message.bytes";

    /// <summary>The size of a partition above which messages are deleted, or -1.</summary>
    public const string RetentionBytes = "retention.bytes";

    /// <summary>The age at which messages are deleted, or -1.</summary>
    public const string RetentionMs = "retention.ms";

    /// <summary>Whether the producer or the leader sets the timestamps of messages.</summary>
    public const string TimestampType = "message.timestamp.type";

    private const string Unlimited = "9223372036854775807";
    private const string Either = "true, false";

    /// <summary>All settings that a topic can have.</summary>
    public static ImmutableArray<SettingDefinition> All { get; } =
    [
        new(CleanupPolicy, List, "delete", "delete, compact"),
        new(MaxMessageBytes, Number, "1048588", Max: 1_048_588),
        new(RetentionBytes, LongNumber, "-1", Min: -1),
        new(RetentionMs, LongNumber, "604800000", Min: -1),
        new(TimestampType, Word, "CreateTime", "CreateTime, LogAppendTime"),

        // Any other value would promise something that Sampan does not do.
        new("max.compaction.lag.ms", LongNumber, Unlimited, Min: long.MaxValue),
        new("message.timestamp.after.max.ms", LongNumber, Unlimited, Min: long.MaxValue),
        new("message.timestamp.before.max.ms", LongNumber, Unlimited, Min: long.MaxValue),
        new("message.timestamp.difference.max.ms", LongNumber, Unlimited, Min: long.MaxValue),
        new("remote.storage.enable", SettingKind.Boolean, "false", "false"),

        // These settings only tune Kafka. They are stored, so that existing scripts work, and have no effect.
        new("compression.type", Word, "producer", "producer, uncompressed, gzip, snappy, lz4, zstd"),
        new("delete.retention.ms", LongNumber, "86400000"),
        new("file.delete.delay.ms", LongNumber, "60000"),
        new("flush.messages", LongNumber, "1"),
        new("flush.ms", LongNumber, "0"),
        new("index.interval.bytes", Number, "262144", Max: int.MaxValue),
        new("message.downconversion.enable", SettingKind.Boolean, "false", Either),
        new("min.cleanable.dirty.ratio", Fraction, "0.5"),
        new("min.compaction.lag.ms", LongNumber, "0"),
        new("min.insync.replicas", Number, "1", Min: 1, Max: int.MaxValue),
        new("preallocate", SettingKind.Boolean, "false", Either),
        new("segment.bytes", Number, "67108864", Max: int.MaxValue),
        new("segment.index.bytes", Number, "10485760", Max: int.MaxValue),
        new("segment.jitter.ms", LongNumber, "0"),
        new("segment.ms", LongNumber, "604800000"),
        new("unclean.leader.election.enable", SettingKind.Boolean, "false", Either),
    ];

    /// <summary>Returns the definition of a setting, or null if topics have no such setting.</summary>
    public static SettingDefinition? Find(string name)
    {
        foreach (var definition in All)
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
    public static string? FindProblem(IReadOnlyList<TopicSetting> settings)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (name, value) in settings)
        {
            var problem = Find(name) is not { } definition ? DescribeUnknown(name)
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
}
