using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Sampan.Queue.Kafka;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Server.Tests.Queue;

/// <summary>
/// Purpose: each announced version of each request succeeds, and its response has exactly the fields that Kafka's own
/// definitions list.
/// </summary>
[Trait("Level", "Slow")]
public sealed class KafkaDefinitionTests : IDisposable
{
    private const string Part = "kafka";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-definitions-").FullName;
    private readonly SortedSet<string> _emptyArrays = new(StringComparer.Ordinal);

    // The values of a request's fields, by name. Other numbers are 0, and other strings are null or "x".
    private Dictionary<string, string> _given = [];
    private List<(string Name, string Value)> _got = [];
    private JsonNode _response = 0;
    private int _version;

    [ConformanceTheory(Part)]
    [InlineData(33)]
    public async Task Each_version_of_each_request_has_the_defined_fields(int kinds)
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var socket = new KafkaSocket(member);
        var names = ConformanceFolder.Files(Part, "*Request.json").Cast<string>()
            .ToDictionary(file => (int?)Load(file)["apiKey"] ?? -1, file => file[..^"Request.json".Length]);
        var listed = await socket.CallAsync("18 0");
        Assert.Equal(0, listed.ReadInt16());
        var apis = listed.ReadStructs(() => (listed.ReadInt16(), listed.ReadInt16(), listed.ReadInt16()));
        Assert.Equal(kinds, apis.Count);
        foreach (var (key, first, last) in apis)
        {
            for (var version = first; version <= last; version++)
            {
                using var fresh = new KafkaSocket(member);
                await PrepareAsync(member, fresh, names[key], version);
                await CallAsync(fresh, names[key], version);
                var error = names[key] is "DescribeAcls" ? "54" : "0";
                Assert.All(
                    _got.Where(field => field.Name is "ErrorCode"),
                    field => Assert.Equal((names[key], version, error), (names[key], version, field.Value)));
            }
        }

        // The elements of all other arrays were checked in each version.
        Assert.Equal(["AbortedTransactions", "OfflineReplicas", "RecordErrors", "Resources"], _emptyArrays);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static JsonNode Load(string file) => JsonNode.Parse(
        ConformanceFolder.ReadText(Part, file), null, new() { CommentHandling = JsonCommentHandling.Skip }) ?? 0;

    private async Task PrepareAsync(TestStore member, KafkaSocket socket, string request, int version)
    {
        var name = $"{request}{version}";
        var topic = request is "CreateTopics" ? "other" + name : name;
        await socket.CreateTopicAsync(topic);
        Assert.Equal((KafkaError.None, 0), await socket.ProduceAsync(topic));
        _given = new(StringComparer.Ordinal)
        {
            ["Acks"] = "-1",
            ["MaxBytes"] = "9999",
            ["PartitionMaxBytes"] = "9999",
            ["ResourceType"] = "2",
            ["SessionTimeoutMs"] = "600000",
            ["MemberId"] = string.Empty,
            ["ProtocolType"] = "consumer",
            ["Protocols.Name"] = "range",
            ["Mechanism"] = "PLAIN",
            ["NumPartitions"] = "1",
            ["Count"] = "2",
            ["ReplicationFactor"] = "1",
            ["Configs.Name"] = "retention.ms",
            ["ConfigurationKeys"] = "retention.ms",
            ["Value"] = "600000",
            ["IncludeSynonyms"] = "1",
            ["StatesFilter"] = "Stable",
            ["TypesFilter"] = "Classic",
        };
        foreach (var field in "Name Topic TopicNames ResourceName GroupId Groups GroupsNames".Split(' '))
        {
            _given[field] = name;
        }

        if (request is "SaslAuthenticate")
        {
            await CallAsync(socket, "SaslHandshake", 1);
        }
        else if (request is "OffsetDelete" or "DeleteGroups" or "OffsetCommit" or "OffsetFetch")
        {
            _given["GenerationIdOrMemberEpoch"] = "-1";
            await QueueMembers.UntilAsync(() => member.Server.Queue.Catalog.Status is { IsLeader: true });
            await CallAsync(socket, "OffsetCommit", 2);
        }
        else if (request.StartsWith("ConsumerGroup", StringComparison.Ordinal))
        {
            (_given["GroupIds"], _given["SubscribedTopicNames"], _given["RebalanceTimeoutMs"]) = (name, name, "9000");
            _given["MemberId"] = "member";
            await CallAsync(socket, "ConsumerGroupHeartbeat", 0);
        }
        else if (request.Contains("Group", StringComparison.Ordinal) || request is "Heartbeat")
        {
            // From version 4 on, the first join only gets the member ID. An unchanged second join is a retry.
            await CallAsync(socket, "JoinGroup", request is "JoinGroup" && version >= 4 ? 4 : 0);
            (_given["MemberId"], _given["GenerationId"]) = (_got.Find(one => one.Name is "MemberId").Value, "1");
            _emptyArrays.Remove(request is "JoinGroup" && version >= 4 ? "Members" : string.Empty);
            if (request is not ("JoinGroup" or "SyncGroup"))
            {
                await CallAsync(socket, "SyncGroup", 0);
            }
        }
    }

    private async Task CallAsync(KafkaSocket socket, string name, int version)
    {
        (_version, _got) = (version, []);
        var definition = Load($"{name}Request.json");
        var isFlexible = Includes(definition["flexibleVersions"]);
        var body = new KafkaWriter(isFlexible);
        body.WriteTags();
        Write(body, definition, name);
        await socket.SendAsync(
            [.. KafkaFrames.Request($"{definition["apiKey"]} {version}"), .. KafkaFrames.BytesOf(body)]);
        var bytes = await socket.ReceiveAsync();
        Assert.True(bytes is not null, $"{name} {version} closed the connection");
        var response = new KafkaReader(bytes, isFlexible);
        Assert.Equal(77, response.ReadInt32());
        if (name is not "ApiVersions")
        {
            response.SkipTags();
        }

        _response = Load($"{name}Response.json");
        if (name is "ConsumerGroupDescribe" && _response["validVersions"]?.ToString() is "0")
        {
            // Kafka 4.0 added this field to the members.
            _response["fields"]?[1]?["fields"]?[7]?["fields"]?.AsArray()
                .Add(JsonNode.Parse("""{"name":"MemberType","type":"int8","versions":"1+"}"""));
        }

        Read(response, _response);
        Assert.True(response.Rest.IsEmpty, $"the response of {name} {version} has more than the defined fields");
    }

    private bool Includes(JsonNode? versions) => ((string?)versions)?.Replace("+", "-999", StringComparison.Ordinal)
        is { } range and not "none" && range.Split('-') is var bounds
        && _version >= int.Parse(bounds[0], CultureInfo.InvariantCulture)
        && _version <= int.Parse(bounds[^1], CultureInfo.InvariantCulture);

    private IEnumerable<(JsonNode Field, string Name, string Type)> FieldsOf(JsonNode structure) =>
        (structure["fields"]?.AsArray() ?? []).OfType<JsonNode>()
        .Where(field => Includes(field["versions"]) && field["tag"] is null)
        .Select(field => (field, $"{field["name"]}", $"{field["type"]}"));

    private void Write(KafkaWriter request, JsonNode structure, string parent)
    {
        foreach (var (field, name, type) in FieldsOf(structure))
        {
            var value = _given.GetValueOrDefault($"{parent}.{name}") ?? _given.GetValueOrDefault(name);
            var number = long.TryParse(value, CultureInfo.InvariantCulture, out var parsed) ? parsed : 0;

            // Replicas cannot be assigned, and a member that joins has no partitions.
            var count = (name, parent) is ("Assignments", not "SyncGroup") or ("TopicPartitions", _) ? 0 : 1;
            if (type[0] == '[')
            {
                request.WriteLength(count);
            }

            Action write = type.TrimStart('[', ']') switch
            {
                _ when count == 0 => () => { }
                ,
                "bool" or "int8" => () => request.WriteInt8((sbyte)number),
                "int16" => () => request.WriteInt16((short)number),
                "int32" => () => request.WriteInt32((int)number),
                "int64" => () => request.WriteInt64(number),
                "uuid" => () => request.WriteUuid(0),
                "string" => () => request.WriteString(value ?? (Includes(field["nullableVersions"]) ? null : "x")),
                "bytes" => () => request.WriteBytes(name is "AuthBytes" ? "\0ann\0secret"u8.ToArray() : new byte[6]),
                "records" => () => request.WriteBytes(KafkaFrames.Batch()),
                _ => () => Write(request, field, name),
            };
            write();
        }

        request.WriteTags();
    }

    private void Read(KafkaReader response, JsonNode structure)
    {
        foreach (var (field, name, type) in FieldsOf(structure))
        {
            if (type[0] != '[')
            {
                _got.Add((name, ReadValue(response, field, type)));
            }
            else if (response.ReadValues(() => ReadValue(response, field, type[2..])).Count == 0
                && type is not "[]OngoingTopicReassignment")
            {
                _emptyArrays.Add(name);
            }
        }

        response.SkipTags();
    }

    private string ReadValue(KafkaReader response, JsonNode field, string type)
    {
        var common = _response["commonStructs"]?.AsArray()
            .FirstOrDefault(one => type.Equals($"{one?["name"]}", StringComparison.Ordinal));
        if (field["fields"] is not null || common is not null)
        {
            // A single structure that can be null begins with a mark.
            Assert.True(
                $"{field["type"]}"[0] == '[' || !Includes(field["nullableVersions"]) || response.ReadInt8() == 1);
            Read(response, common ?? field);
            return string.Empty;
        }

        return type switch
        {
            "bool" or "int8" => $"{response.ReadInt8()}",
            "int16" => $"{response.ReadInt16()}",
            "int32" => $"{response.ReadInt32()}",
            "int64" => $"{response.ReadInt64()}",
            "uuid" => $"{response.ReadUuid()}",
            "string" when Includes(field["nullableVersions"]) => $"{response.ReadNullableString()}",
            "string" => response.ReadString(),
            _ => $"{response.ReadBytes().Length}",
        };
    }
}
