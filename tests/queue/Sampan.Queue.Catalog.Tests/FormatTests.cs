using System.Text.Json;
using System.Text.Json.Nodes;

namespace Sampan.Queue.Catalog.Tests;

/// <summary>Data directories contain these texts, so later releases must read them in the same way.</summary>
public sealed class FormatTests
{
    private const string Members = """
        {"Revision":3,"Generation":2,"ProtocolType":"consumer","Protocol":"range","Members":[
          {"Id":"app-1-1","InstanceId":"pod-0","ClientId":"app","ClientHost":"10.0.0.9","SessionTimeoutMs":45000,
           "RebalanceTimeoutMs":300000,"Protocols":[{"Name":"range","Metadata":"AAEAAAAA"}],"Assignment":"AQI="}]}
        """;

    private const string State = $$"""
        {"Format":1,"Members":{"900":{"Store":900,"KafkaId":0,"Host":"a","Port":9092} },
         "Topics":{"orders":{"Name":"orders","Id":86400000,"Regions":[7,8,9],
           "Settings":[{"Name":"cleanup.policy","Value":"delete,compact"},{"Name":"retention.ms","Value":"5"}],
           "FirstProducerId":90596966400000} },
         "Consumers":{"Groups":{"packing":{"Membership":{{Members}},"UsedAt":"1970-01-02T00:00:00+00:00",
           "Offsets":{"orders":{"1":{"Partition":1,"Offset":42,"Metadata":"note","LeaderEpoch":0} } } } },
           "OffsetCount":1,"MetadataLength":4},
         "Version":8,"NextKafkaId":2,"LastTopicId":86400001,"LastProducerId":90596966400005,
         "FirstProducerId":90596966400000,"DeletedTopics":["old"]}
        """;

    private const string ExtendedState = """
        {"Format":2,"Members":{},"Topics":{"a":{"Name":"a","Id":86400000,"Regions":[7],
           "Settings":[{"Name":"local.retention.ms","Value":"-2"},{"Name":"max.message.bytes","Value":"2000000"}],
           "FirstProducerId":0}},
         "Consumers":{"Groups":{},"OffsetCount":0,"MetadataLength":0},"Version":2,"NextKafkaId":0,
         "LastTopicId":86400000,"LastProducerId":0,"FirstProducerId":0,"DeletedTopics":[],"RefusedTopics":["b"]}
        """;

    private const string Shares = """
        {"Revision":3,"Generation":5,"ProtocolType":"consumer","Protocol":"range","Members":[
          {"Id":"m","InstanceId":null,"ClientId":"app","ClientHost":"10.0.0.9","SessionTimeoutMs":45000,
           "RebalanceTimeoutMs":300000,"Protocols":[],"Assignment":"","Share":{"Epoch":4,"PreviousEpoch":2,
           "IsAway":false,"Topics":["a"],"Pattern":"b.*","Matches":["b"],"Assignor":"range","Rack":"r",
           "Assigned":[{"Topic":"a","Id":7,"Partitions":[0]}],"Revoking":[{"Topic":"b","Id":8,"Partitions":[1]}]}}]}
        """;

    private const string SharesState = $$"""
        {"Format":2,"Members":{"9":{"Store":9,"KafkaId":0,"Host":"a","Port":1,
           "Listeners":[{"Name":"host","Host":"b","Port":2}]} },"Topics":{},
         "Consumers":{"Groups":{"g":{"Membership":{{Shares}},"UsedAt":"1970-01-02T00:00:00+00:00","Offsets":{} } },
           "OffsetCount":0,"MetadataLength":0},
         "Version":3,"NextKafkaId":1,"LastTopicId":0,"LastProducerId":0,"FirstProducerId":90596966400000,
         "DeletedTopics":[]}
        """;

    private const string LivesState = """
        {"Format":3,"Members":{},"Topics":{"a":{"Name":"a","Id":86400002,"Regions":[7],"Settings":[],
           "FirstProducerId":1,"Lives":[[{"Epoch":6,"Offset":10,"Term":4},{"Epoch":9,"Offset":12,"Term":70}]],
           "Predecessor":{"Offsets":[10,-1],"Epoch":5}}},
         "Consumers":{"Groups":{},"OffsetCount":0,"MetadataLength":0},"Version":8,"NextKafkaId":0,
         "LastTopicId":86400002,"LastProducerId":0,"FirstProducerId":0,"DeletedTopics":["a","b"],
         "TopicEnds":{"b":{"Offsets":[3],"Epoch":5}},"RegionTerms":{"7":70},"Losses":1}
        """;

    private static readonly (string Name, string Json)[] _livesLog =
    [
        ("create-topic", """{"Name":"a","Partitions":2,"Settings":[],"Regions":[7],"IsDryRun":false}"""),
        ("create-topic", """{"Name":"b","Partitions":1,"Settings":[],"Regions":[7],"IsDryRun":false}"""),
        ("end-topic", """
            {"Name":"a","Id":86400000,"Offsets":[10,-1],"Terms":{"7":{"Term":4,"RecoveryGeneration":0}}}
            """),
        ("delete-topic", """{"Name":"a","Id":0}"""),
        ("end-topic", """{"Name":"b","Id":86400001,"Offsets":[3],"Terms":{"7":{"Term":4,"RecoveryGeneration":0}}}"""),
        ("delete-topic", """{"Name":"b","Id":0}"""),
        ("create-topic", """{"Name":"a","Partitions":1,"Settings":[],"Regions":[7],"IsDryRun":false}"""),
        ("cut-partitions", """
            {"Region":7,"Lost":{"Term":6,"RecoveryGeneration":0},"Term":70,"Ends":{"86400002":{"0":12}}}
            """),
    ];

    private static readonly (string Name, string Json)[] _sharesLog =
    [
        ("set-member", """{"Store":9,"Host":"a","Port":1}"""),
        ("set-listeners", """{"Store":9,"Listeners":[{"Name":"host","Host":"b","Port":2}]}"""),
        ("save-shares", $$"""{"Group":"g","Membership":{{Shares}}}"""),
        ("commit-member-offsets", """{"Group":"g","MemberId":"m","Epoch":4,"Topics":[]}"""),
    ];

    private static readonly (string Name, string Json)[] _log =
    [
        ("set-member", """{"Store":900,"Host":"a","Port":9092}"""),
        ("set-member", """{"Store":800,"Host":"b","Port":9092}"""),
        ("remove-member", """{"Store":800}"""),
        ("next-producer-id", """{"Owner":5}"""),
        ("create-topic", """
            {"Name":"orders","Partitions":2,"Settings":[{"Name":"retention.ms","Value":"5"}],"Regions":[7,8],
             "IsDryRun":false}
            """),
        ("create-topic", """{"Name":"old","Partitions":1,"Settings":[],"Regions":[7],"IsDryRun":false}"""),
        ("delete-topic", """{"Name":"old","Id":86400001}"""),
        ("add-partitions", """{"Name":"orders","Partitions":3,"Regions":[7,8,9],"IsDryRun":false}"""),
        ("change-settings", """
            {"Name":"orders","Changes":[{"Name":"cleanup.policy","Operation":2,"Value":"compact"}],
             "ResetsOthers":false,"IsDryRun":false}
            """),
        ("save-membership", $$"""{"Group":"packing","Membership":{{Members}}}"""),
        ("commit-offsets", """
            {"Group":"packing","Generation":2,"Topics":[{"Topic":"orders","Offsets":[
              {"Partition":0,"Offset":7,"Metadata":"","LeaderEpoch":-1},
              {"Partition":1,"Offset":42,"Metadata":"note","LeaderEpoch":0}]}]}
            """),
        ("delete-offsets", """{"Group":"packing","Topics":[{"Topic":"orders","Partitions":[0]}]}"""),
        ("delete-consumer-group", """{"Group":"packing","IfExpired":false}"""),
    ];

    private static readonly (string Name, string Json)[] _extendedLog =
    [
        ("create-topic", """{"Name":"b","Partitions":0,"Settings":[],"Regions":[],"IsDryRun":false}"""),
        ("create-extended-topic", """
            {"Command":{"Name":"a","Partitions":1,"Settings":[{"Name":"max.message.bytes","Value":"2000000"}],
             "Regions":[7],"IsDryRun":false}}
            """),
        ("change-extended-settings", """
            {"Command":{"Name":"a","Changes":[{"Name":"local.retention.ms","Operation":0,"Value":"-2"}],
             "ResetsOthers":false,"IsDryRun":false}}
            """),
    ];

    [Theory]
    [InlineData(State)]
    [InlineData(ExtendedState)]
    [InlineData(SharesState)]
    [InlineData(LivesState)]
    public void The_commands_of_a_format_lead_to_its_state(string expected)
    {
        var log = expected switch
        {
            State => _log,
            ExtendedState => _extendedLog,
            SharesState => _sharesLog,
            _ => _livesLog,
        };
        var commands = CatalogCommands.CreateSet();
        var state = new CatalogState();
        var context = new CommandContext(default, DateTimeOffset.UnixEpoch.AddDays(1));
        foreach (var (name, json) in log)
        {
            var type = commands.Find(System.Text.Encoding.UTF8.GetBytes(name), isCommand: true);
            Assert.NotNull(type);
            var command = Assert.IsAssignableFrom<IStateCommand<CatalogState>>(
                JsonSerializer.Deserialize(json, type.Json));
            Assert.Equal(Compact(json), Compact(JsonSerializer.Serialize(command, type.Json)));
            command.Run(state, context, new Json.ResultWriter(commands.Results));
        }

        Assert.Equal(Compact(expected), Compact(JsonSerializer.Serialize(state, TestCatalog.StateJson)));
        var tested = _log.Concat(_extendedLog).Concat(_sharesLog).Concat(_livesLog).Select(entry => entry.Name);
        Assert.Empty(commands.CommandNames.Except(tested, StringComparer.Ordinal));
    }

    [Fact]
    public void A_state_of_format_1_is_read_completely()
    {
        var state = JsonSerializer.Deserialize(State, TestCatalog.StateJson);

        Assert.NotNull(state);
        Assert.Equal(Compact(State), Compact(JsonSerializer.Serialize(state, TestCatalog.StateJson)));
        Assert.Same(StringComparer.Ordinal, state.Topics.Comparer);
        Assert.Same(StringComparer.Ordinal, state.Consumers.Groups.Comparer);
        Assert.Same(StringComparer.Ordinal, state.Consumers.Groups["packing"].Offsets.Comparer);
    }

    [Fact]
    public void The_topics_that_were_deleted_in_use_are_an_optional_field() => Assert.Equal(
        ["old"], JsonSerializer.Deserialize("""{"DeletedInUse":["old"]}""", TestCatalog.StateJson)?.DeletedInUse ?? []);

    [Fact]
    public void A_later_format_is_refused() => Assert.Throws<InvalidDataException>(
        () => JsonSerializer.Deserialize("""{"Format":4}""", TestCatalog.StateJson));

    private static string? Compact(string json) => JsonNode.Parse(json)?.ToJsonString();
}
