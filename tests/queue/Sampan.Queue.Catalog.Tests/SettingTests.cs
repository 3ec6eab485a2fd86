using Sampan.Queue.Catalog.Commands;

namespace Sampan.Queue.Catalog.Tests;

public sealed class SettingTests
{
    // The 33 settings of Kafka 4.3, and the three that Kafka 4 has removed.
    private static readonly (string Name, string Valid, int Format, string Wrong)[] _settings =
    [
        ("cleanup.policy", "", 2, "keep"),
        ("compression.gzip.level", "9", 2, "10"),
        ("compression.lz4.level", "17", 2, "0"),
        ("compression.type", "zstd", 1, "brotli"),
        ("compression.zstd.level", "-5", 2, "23"),
        ("delete.retention.ms", "0", 1, "-1"),
        ("file.delete.delay.ms", "1", 1, "-1"),
        ("flush.messages", "1000", 1, "-1"),
        ("flush.ms", "1000", 1, "-1"),
        ("follower.replication.throttled.replicas", "0:1,1:2", 2, "\n"),
        ("index.interval.bytes", "4096", 1, "-1"),
        ("leader.replication.throttled.replicas", "", 2, "\n"),
        ("local.retention.bytes", "-2", 2, "-3"),
        ("local.retention.ms", "-2", 2, "-3"),
        ("max.compaction.lag.ms", "1", 2, "0"),
        ("max.message.bytes", "1048589", 2, "2147483648"),
        ("message.downconversion.enable", "true", 1, "yes"),
        ("message.format.version", "2.8-IV1", 2, "\n"),
        ("message.timestamp.after.max.ms", "3600000", 2, "-1"),
        ("message.timestamp.before.max.ms", "0", 2, "-1"),
        ("message.timestamp.difference.max.ms", "1000", 2, "-1"),
        ("message.timestamp.type", "LogAppendTime", 1, "Now"),
        ("min.cleanable.dirty.ratio", "0.01", 1, "2"),
        ("min.compaction.lag.ms", "1000", 1, "-1"),
        ("min.insync.replicas", "3", 1, "0"),
        ("preallocate", "true", 1, "yes"),
        ("remote.log.copy.disable", "true", 2, "yes"),
        ("remote.log.delete.on.disable", "true", 2, "yes"),
        ("remote.storage.enable", "false", 1, "true"),
        ("retention.bytes", "-1", 1, "much"),
        ("retention.ms", "-1", 1, "-2"),
        ("segment.bytes", "1073741824", 1, "-1"),
        ("segment.index.bytes", "1024", 1, "-1"),
        ("segment.jitter.ms", "1", 1, "-1"),
        ("segment.ms", "100", 1, "-1"),
        ("unclean.leader.election.enable", "true", 1, "yes"),
    ];

    [Fact]
    public void Topics_have_the_settings_of_Kafka() => Assert.Equal(
        _settings.Select(row => row.Name), TopicSettings.All.Select(one => one.Name).Order(StringComparer.Ordinal));

    [Fact]
    public void A_value_is_stored_in_the_oldest_format_that_has_it() => Assert.All(_settings, row =>
    {
        var (created, changed) = (new TestCatalog(), new TestCatalog());
        var create = new CreateTopic("a", 1, [new(row.Name, row.Valid)], [7]);
        var change = new ChangeSettings("orders", [new(row.Name, SettingOperation.Set, row.Valid)]);

        // An entry of an old log, and one that an old member applies too, must keep its result.
        Assert.Equal(row.Format == 1, created.Apply(create with { IsDryRun = true }).Status == TopicStatus.Done);
        Assert.Equal(row.Format == 1, changed.Apply(change with { IsDryRun = true }).Status == TopicStatus.Done);

        var (first, second) = (create.InOldestFormat(), change.InOldestFormat(changed.State.Topics["orders"]));
        Assert.Equal((row.Format == 1, row.Format == 1), (first is CreateTopic, second is ChangeSettings));
        Assert.Equal(row.Valid, created.Apply(first).Topic?.FindSetting(row.Name));
        Assert.Equal(row.Valid, changed.Apply(second).Topic?.FindSetting(row.Name));
        Assert.Equal((row.Format, row.Format), (created.State.Format, changed.State.Format));
    });

    [Fact]
    public void A_refusal_names_the_setting_and_a_printable_value() => Assert.All(_settings, row => Assert.Matches(
        row.Wrong is "\n" ? $"^{row.Name} must .* characters$" : $"^{row.Name} must .*'{row.Wrong}'",
        new TestCatalog().Apply(new CreateExtendedTopic(new("a", 1, [new(row.Name, row.Wrong)], [7]))).Reason));
}
