using Sampan.Queue.Catalog.Commands;

namespace Sampan.Queue.Catalog.Tests;

public sealed class TopicTests
{
    private readonly TestCatalog _catalog = new();

    [Fact]
    public void New_partitions_go_to_the_regions_with_the_fewest()
    {
        Assert.Equal([8, 9, 8], _catalog.Apply(new CreateTopic("a", 3, [], [7, 8, 9])).Topic?.Regions ?? []);
        Assert.Equal([8, 9, 8, 9, 7], _catalog.Apply(new AddPartitions("a", 5, [7, 8, 9])).Topic?.Regions ?? []);
    }

    [Fact]
    public void IDs_ascend_also_after_the_state_was_lost()
    {
        var (topic, producer) = (_catalog.State.LastTopicId, _catalog.Apply(new NextProducerId()));
        var next = _catalog.Apply(new NextProducerId(NextProducerId.OwnerOf("ann")));
        Assert.True(next > producer);
        Assert.Equal((true, false), (NextProducerId.BelongsTo(next, "ann"), NextProducerId.BelongsTo(next, "bob")));
        _catalog.Apply(new DeleteTopic("orders"));
        Assert.Equal(topic + 1, _catalog.Apply(new CreateTopic("orders", 1, [], [7])).Topic?.Id);

        var restored = new TestCatalog();
        restored.Advance(2);

        Assert.True(restored.Apply(new NextProducerId()) > next);
        Assert.True(restored.Apply(new CreateTopic("later", 1, [], [7])).Topic?.Id > topic + 1);
    }

    [Fact]
    public void A_member_keeps_its_ID_and_no_other_gets_it()
    {
        Assert.Equal(0, _catalog.Apply(new SetMember(900, "a", 9092)));
        Assert.Equal(0, _catalog.Apply(new SetMember(900, "b", 9092)));
        Assert.True(_catalog.Apply(new RemoveMember(900)));
        Assert.Equal(1, _catalog.Apply(new SetMember(800, "b", 9092)));
    }

    [Fact]
    public void Refusals_and_dry_runs_change_nothing()
    {
        var view = CatalogView.Of(_catalog.State, null);
        SettingChange[] halfWrong =
            [new("retention.ms", default, "1"), new("retention.ms", SettingOperation.Append, "1")];
        (ICommand<CatalogState, TopicResult> Command, TopicStatus Status)[] cases =
        [
            (new CreateTopic("orders", 1, [], [7]), TopicStatus.AlreadyExists),
            (new CreateTopic("a/b", 1, [], [7]), TopicStatus.InvalidName),
            (new CreateTopic("..", 1, [], [7]), TopicStatus.InvalidName),
            (new CreateTopic(new string('a', 250), 1, [], [7]), TopicStatus.InvalidName),
            (new CreateTopic("a", 0, [], [7]), TopicStatus.InvalidPartitions),
            (new CreateTopic("a", 9_999, [], [7]), TopicStatus.TooManyPartitions),
            (new CreateTopic("a", 9_998, [], [7], IsDryRun: true), TopicStatus.Done),
            (new AddPartitions("orders", 2, [7]), TopicStatus.InvalidPartitions),
            (new AddPartitions("orders", int.MaxValue, [7]), TopicStatus.TooManyPartitions),
            (new AddPartitions("orders", 3, [7], IsDryRun: true), TopicStatus.Done),
            (new ChangeSettings("orders", halfWrong), TopicStatus.InvalidSetting),
            (new ChangeSettings("orders", halfWrong[..1], IsDryRun: true), TopicStatus.Done),
            (new DeleteTopic("orders", Id: 1), TopicStatus.UnknownTopic),
        ];

        Assert.All(cases, one => Assert.Equal(one.Status, _catalog.Apply(one.Command).Status));
        Assert.Same(view, CatalogView.Of(_catalog.State, view));
        Assert.Same(view.FindTopic("orders"), Assert.Single(_catalog.State.Topics.Values));
    }

    [Theory]
    [InlineData("retention.ms", "soon")]
    [InlineData("retention.bytes", "-2")]
    [InlineData("retention.minutes", "1")]
    [InlineData("cleanup.policy", "")]
    [InlineData("max.message.bytes", "2000000")]
    [InlineData("max.compaction.lag.ms", "1000")]
    [InlineData("message.timestamp.type", "ReceiveTime")]
    [InlineData("min.cleanable.dirty.ratio", "NaN")]
    public void A_wrong_setting_is_refused_with_its_name(string name, string value)
    {
        var result = _catalog.Apply(new CreateTopic("a", 1, [new(name, value)], [7]));

        Assert.Equal(TopicStatus.InvalidSetting, result.Status);
        Assert.Contains(name, result.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_default_is_a_valid_value() =>
        Assert.All(TopicSettings.All, setting => Assert.Null(setting.FindProblem(setting.Default)));

    [Fact]
    public void Retention_applies_only_while_the_policy_includes_delete()
    {
        Assert.Equal((604_800_000, 10), Change(new("retention.bytes", SettingOperation.Set, "10")));
        Assert.Equal((604_800_000, 10), Change(new("cleanup.policy", SettingOperation.Append, "compact")));
        Assert.Equal((null, null), Change(new("cleanup.policy", SettingOperation.Subtract, "delete")));
        Assert.Equal((604_800_000, 10), Change(new("cleanup.policy", SettingOperation.Delete, "")));
        Assert.Equal((null, null), Change(new("retention.ms", SettingOperation.Set, "-1"), resetsOthers: true));

        (long?, long?) Change(SettingChange change, bool resetsOthers = false)
        {
            Assert.Null(_catalog.Apply(new ChangeSettings("orders", [change], resetsOthers)).Reason);
            var topic = _catalog.State.Topics["orders"];
            return (topic.RetentionMs, topic.RetentionBytes);
        }
    }
}
