using System.Collections.Immutable;
using System.Globalization;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Hosting;
using Sampan.Queue.Kafka.Connections;

namespace Sampan.Queue.Kafka.Requests;

/// <summary>Describes a member with the names of Kafka's broker settings, which administration tools read.</summary>
internal static class MemberSettings
{
    /// <summary>
    /// Settings that only tune Kafka's threads. A member has no value for them. It accepts a change without effect, so
    /// that existing scripts work, as it does for such settings of topics.
    /// </summary>
    public static ImmutableArray<string> Tuning { get; } =
    [
        "background.threads", "log.cleaner.threads", "num.io.threads", "num.network.threads",
        "num.recovery.threads.per.data.dir", "num.replica.fetchers",
    ];

    /// <summary>Returns the options and limits of this member, and the defaults of topics.</summary>
    public static IEnumerable<SettingDefinition> ListShared(QueueStoreOptions options) =>
    [
        Of("auto.create.topics.enable", options.DefaultPartitions > 0),
        Of("auto.leader.rebalance.enable", true),
        Of("delete.topic.enable", true),
        new("group.consumer.assignors", SettingKind.List, $"{Assignors.Uniform},{Assignors.Ranges}"),
        Of("group.consumer.session.timeout.ms", (int)options.SessionTimeout.TotalMilliseconds),
        new("group.coordinator.rebalance.protocols", SettingKind.List, "classic,consumer"),
        Of("group.initial.rebalance.delay.ms", (int)options.InitialRebalanceDelay.TotalMilliseconds),
        Of("group.max.session.timeout.ms", ConsumerLimits.SessionTimeoutMsMax),
        Of("group.max.size", ConsumerLimits.MembersMax),
        Of("group.min.session.timeout.ms", ConsumerLimits.SessionTimeoutMsMin),
        Of("fetch.max.bytes", FetchRequest.ResponseBytesMax),
        Of("log.cleaner.enable", false),
        Of("log.retention.check.interval.ms", (int)options.RetentionInterval.TotalMilliseconds),
        Of("max.incremental.fetch.session.cache.slots", 0),
        Of("num.partitions", Math.Max(1, options.DefaultPartitions)),
        Of("offset.metadata.max.bytes", ConsumerLimits.MetadataLengthMax),
        Of("offsets.retention.minutes", (int)options.GroupRetention.TotalMinutes),
        Of("request.timeout.ms", (int)options.RequestTimeout.TotalMilliseconds),
        new("sasl.enabled.mechanisms", SettingKind.List, "PLAIN"),
        Of("sasl.server.max.receive.size", KafkaConnection.SmallRequestBytesMax),
        Of("socket.request.max.bytes", KafkaConnection.RequestBytesMax),
        .. TopicSettings.All.Where(HasDefault).Select(setting => setting with { Name = NameOfDefault(setting.Name) }),
    ];

    /// <summary>Returns the ID and the addresses of a member.</summary>
    public static IEnumerable<SettingDefinition> ListOwn(KafkaMember member)
    {
        var listeners =
            from one in (member.Listeners ?? []).Prepend(new("CLIENT", member.Host, member.Port))
            let host = one.Host.Contains(':', StringComparison.Ordinal) ? $"[{one.Host}]" : one.Host
            select string.Create(CultureInfo.InvariantCulture, $"{one.Name}://{host}:{one.Port}");
        return
        [
            new("advertised.listeners", SettingKind.Word, string.Join(',', listeners)),
            Of("broker.id", member.KafkaId),
            Of("node.id", member.KafkaId),
        ];
    }

    /// <summary>Returns why a member refuses a change; null if the change only tunes Kafka.</summary>
    public static string? FindProblem(SettingChange change) =>
        !Tuning.Contains(change.Name, StringComparer.Ordinal)
            ? $"{(Topic.FindNameProblem(change.Name) is null ? change.Name : "the setting")} cannot be changed: "
                + AdviceFor(change.Name)
        : change.Operation == SettingOperation.Delete ? null
        : new SettingDefinition(change.Name, SettingKind.Number, string.Empty, Max: int.MaxValue)
            .FindProblem(change.Operation == SettingOperation.Set ? change.Value : string.Empty);

    private static string AdviceFor(string name)
    {
        var inMilliseconds = name.Replace(".hours", ".ms", StringComparison.Ordinal)
            .Replace(".minutes", ".ms", StringComparison.Ordinal);
        return TopicSettings.All.FirstOrDefault(IsMeant) is { } setting
            ? $"the defaults of topics are fixed, so set {setting.Name} for each topic"
            : "`sampan server --help` lists the settings that a member gets when it starts";

        bool IsMeant(SettingDefinition one) => NameOfDefault(one.Name).Equals(inMilliseconds, StringComparison.Ordinal);
    }

    // Kafka has these settings only for topics.
    private static bool HasDefault(SettingDefinition setting) =>
        setting.Name.Split('.') is not (["remote", "log", ..] or [_, "replication", ..]);

    private static SettingDefinition Of(string name, bool value) =>
        new(name, SettingKind.Boolean, value ? "true" : "false");

    private static SettingDefinition Of(string name, int value) =>
        new(name, SettingKind.Number, value.ToString(CultureInfo.InvariantCulture));

    private static string NameOfDefault(string topicSetting) => topicSetting switch
    {
        "compression.type" or "min.insync.replicas" or "unclean.leader.election.enable" => topicSetting,
        "delete.retention.ms" or "max.compaction.lag.ms" or "min.compaction.lag.ms" => $"log.cleaner.{topicSetting}",
        "compression.gzip.level" or "compression.lz4.level" or "compression.zstd.level" => topicSetting,
        "file.delete.delay.ms" => "log.segment.delete.delay.ms",
        "flush.messages" => "log.flush.interval.messages",
        "flush.ms" => "log.flush.interval.ms",
        "max.message.bytes" => "message.max.bytes",
        "min.cleanable.dirty.ratio" => "log.cleaner.min.cleanable.ratio",
        "remote.storage.enable" => "remote.log.storage.system.enable",
        "segment.index.bytes" => "log.index.size.max.bytes",
        "segment.jitter.ms" => "log.roll.jitter.ms",
        "segment.ms" => "log.roll.ms",
        _ => $"log.{topicSetting}",
    };
}
