using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Connections;
using Sampan.Protocol.Mvcc;
using Sampan.TestClusters;

namespace Sampan.EtcdClient.Tests;

/// <summary>Purpose: a wrong key or value is skipped with one warning, and never reaches the code behind.</summary>
[Trait("Level", "Slow")]
public sealed partial class RecordReaderTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private const string NotRecord = "its value is not the expected record, or lacks a required member";

    [Theory]
    [InlineData("""{"name":"a"}""", null)]
    [InlineData("""{"name":"a","values":{"b":null},"input":"\ud83d\ude00","newer":1}""", null)]
    [InlineData("", "its value is not JSON")]
    [InlineData("""{"name":"secret""", "its value is not JSON")]
    [InlineData("{\"name\":\"\u00fc\"}", "its value is not UTF-8 text")]
    [InlineData("null", NotRecord)]
    [InlineData("[]", NotRecord)]
    [InlineData("{}", "its member name is missing or wrong")]
    [InlineData("""{"name":null}""", "its member name is missing or wrong")]
    [InlineData("""{"name":1}""", "its member name is missing or wrong")]
    [InlineData("""{"name":"\ud800"}""", "its member name is missing or wrong")]
    [InlineData("""{"name":"a","day":9}""", "its member day is missing or wrong")]
    [InlineData("""{"name":"a","parts":[null]}""", "its member parts[] is missing or wrong")]
    [InlineData("""{"name":"a","parts":[{}]}""", "its member parts[].name is missing or wrong")]
    [InlineData("""{"name":"a","labels":{"b":null}}""", "its member labels[] is missing or wrong")]
    [InlineData("""{"name":"a","input":["\ud800"]}""", "its member input is missing or wrong")]
    [InlineData("""{"name":""}""", "it has no name")]
    public void A_value_is_a_record_or_has_a_problem(string latin1, string? expected)
    {
        var (record, problem) = RecordReader.Parse(
            Encoding.Latin1.GetBytes(latin1), Json.Default.Sample, one => one.Length == 0 ? "it has no name" : null);
        Assert.Equal(expected, problem);
        Assert.Equal(expected is null ? "a" : null, record?.Name);
    }

    [Fact]
    public void Each_wrong_key_gets_one_warning_up_to_a_limit()
    {
        var (time, warnings) = (new SetTime(), new List<string>());
        using var connection = new EtcdConnection(
            new EtcdClientOptions { Endpoints = { "http://127.0.0.1:1" } }, time, NullLogger.Instance);
        connection.Warnings.Print = warnings.Add;
        void Read(string name) => Assert.Null(RecordReader.Read(
            new EtcdKeyValue(new KeyValue { Key = KeyNames.Encode(name) }, connection.Warnings), Json.Default.Sample));

        Read("a\e");
        Read("a\e");
        Read("m\uDCFCller");
        Assert.Equal(
            [
                "the key a  is ignored: its value is not JSON",
                "the key m\uFFFDller is ignored: its name is not UTF-8 text",
            ],
            warnings);

        for (var i = 0; i < 1_000; i++)
        {
            Read($"{i}");
        }

        Assert.Equal(RecordWarnings.WarningsMax, warnings.Count);
        Assert.Contains("further wrong keys", warnings[^1], StringComparison.Ordinal);
        time.Now += RecordWarnings.Pause;
        Read("late");
        Assert.Contains("key late", warnings[^1], StringComparison.Ordinal);
        Assert.Contains("not JSON", warnings[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void Any_key_is_converted_to_its_name_and_back()
    {
        var random = new Random(1);
        for (var round = 0; round < 5_000; round++)
        {
            var key = ByteString.CopyFrom(random.GetItems<byte>(
                [0x61, 0x80, 0x98, 0x9F, 0xB2, 0xBD, 0xBF, 0xC3, 0xED, 0xEF, 0xF0, 0xFF], random.Next(10)));
            var name = KeyNames.Decode(key);
            Assert.Equal(key, KeyNames.Encode(name));
            Assert.Equal(System.Text.Unicode.Utf8.IsValid(key.Span), KeyNames.IsText(name));
        }
    }

    [Fact]
    public async Task Keys_that_are_not_text_are_read_followed_and_deleted_one_by_one()
    {
        using var connection = (await clusters.GetAsync(ServerKind.Sampan)).Connect();
        var (first, second) = ("latin/m\uDCFCller", "latin/m\uDCFFller");
        await connection.WriteAsync(new EtcdTransaction().Put(first, "1", 0).Put(second, "2", 0), default);
        await using var cache = new KeyRangeCache(connection, EtcdRange.Prefix("latin/"));
        var keys = (await cache.ReadNextAsync(default)).Keys;
        Assert.Equal(("1", "2"), (keys.All[first].Text, keys.All[second].Text));
        Assert.Single((await connection.ReadAsync(EtcdRange.Prefix("latin/m\uDCFF"), default)).All);

        await connection.WriteAsync(new EtcdTransaction().Delete(first, keys.All[first].ModRevision), default);
        Assert.Equal("2", Assert.Single((await cache.ReadNextAsync(default)).Keys.All).Value.Text);
    }

    internal sealed record Sample
    {
        public string Name { get; init; } = null!; // The reader must find that it is absent.

        public int Length => Name.Length;

        public DayOfWeek? Day { get; init; }

        public IReadOnlyList<Sample>? Parts { get; init; }

        public SortedDictionary<string, string>? Labels { get; init; }

        [MayContainNull]
        public Dictionary<string, string?>? Values { get; init; }

        public JsonElement? Input { get; init; }
    }

    [JsonSerializable(typeof(Sample))]
    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
    internal sealed partial class Json : JsonSerializerContext;

    private sealed class SetTime : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
