using System.Text.Json;
using Google.Protobuf;
using Sampan.Earlier;
using Sampan.Protocol.Mvcc;
using Sampan.Records;

namespace Sampan.Sagas.Tests.Records;

/// <summary>Tests the values in the cluster, in all formats that a release has stored.</summary>
public sealed class StoredSagaTests
{
    // An open saga, a result, and a result with the optional members values and noEffect, all in format 1.
    // Then an open saga and a result in each of the formats 2, 3 and 4.
    internal static string[] Examples { get; } = File.ReadAllLines(
        Path.Combine(AppContext.BaseDirectory, "Sampan.Sagas.Tests/stored-examples.txt"));

    [Fact]
    public void Stored_sagas_are_read_and_kept_with_members_of_later_versions()
    {
        var open = Parse(Examples[0]);
        Assert.Equal(
            (SagaState.Undoing, 0, "withdraw", "Retry"),
            (open?.State, open?.Position, open?.Steps[0].Name, $"{open?.Operator?.Action}"));
        Assert.Equal(Examples[0], TextOf(open));

        var ended = EarlierRecords.ParseEnded(KeyOf(Examples[1]));
        Assert.Equal((SagaState.Undone, "ann"), (ended?.State, ended?.Operator?.By));
    }

    [Fact]
    public void A_result_keeps_the_values_of_its_input_and_the_refusal_of_an_operator()
    {
        var (open, ended) = (Parse(Examples[0]), EarlierRecords.ParseEnded(KeyOf(Examples[2])));
        Assert.Equal(InputValues.HashOf(Assert.IsType<SagaRecord>(open).Input), ended?.InputHash);
        Assert.Equal("refuse", ended?.Operator?.Command);
    }

    [Fact]
    public void Format_2_has_results_signals_and_a_step_at_the_end()
    {
        var open = Assert.IsType<SagaRecord>(Parse(Examples[3]));
        Assert.Null(open.More);
        Assert.Equal((SagaState.Undoing, TimeSpan.FromDays(3)), (open.ShownState, open.Steps[1].Wait));
        Assert.Equal(Examples[3], TextOf(open));
        var ended = EarlierRecords.ParseEnded(KeyOf(Examples[4]));
        Assert.Equal(("""{"code":"F7"}""", 1), (ended?.Results?["flight"].GetRawText(), ended?.Signals?.Count));
    }

    [Fact]
    public void Format_3_has_items_confirmations_and_the_marks_of_a_restore()
    {
        var open = Assert.IsType<SagaRecord>(Parse(Examples[5]));
        Assert.Null(open.More ?? open.Steps[0].More ?? open.Steps[2].More);
        Assert.Equal(new("acme", "crm", "5f0c19e2ab345678"), Tenants.Tenant.Parse(open.Tenant));
        Assert.Equal(Examples[5], TextOf(open));
        var ended = EarlierRecords.ParseEnded(KeyOf(Examples[6]));
        Assert.Equal((open.Tenant, "17"), (ended?.Tenant, ended?.Id));
    }

    [Theory]
    [InlineData(7, "/sampan/sagas/pay/b/45/due/01a394d0aa00/17")]
    [InlineData(8, "/sampan/sagas/pay/b/45/end/01a394d0aa00/17")]
    public void Format_4_has_one_record_for_the_whole_life_of_a_saga(int example, string entry)
    {
        var record = Assert.IsType<SagaRecord>(Parse(Examples[example]));
        var keys = new SagaKeys("/sampan", "pay");

        Assert.Null(record.More ?? record.Steps.Select(step => step.More).FirstOrDefault(more => more is not null));
        Assert.Equal(Examples[example], TextOf(record));
        Assert.Equal(("/sampan/sagas/pay/b/45/id/17", entry), (keys.RecordOf("17"), keys.EntryOf("17", record)));
    }

    [Theory]
    [InlineData("[30, 30, 0, 0.05, -1]", "[30.00, 0.3E+2, -0.0, 5e-2, -1.0]", true)]
    [InlineData("""{"a":1,"b":{"c":"\u00f6"}}""", """{"b":{"c":"ö","d":null},"a":1,"e":null}""", true)]
    [InlineData("30", "3", false)]
    [InlineData("30", "-30", false)]
    [InlineData("30", "\"30\"", false)]
    [InlineData("100000000000000000000000000000001", "100000000000000000000000000000002", false)]
    [InlineData("""{"a":null}""", """{"a":0}""", false)]
    [InlineData("[1,null]", "[1]", false)]
    [InlineData("[1,2]", "[2,1]", false)]
    [InlineData("""["a","b"]""", """["a\",\"b"]""", false)]
    public void Inputs_are_compared_by_their_values(string one, string other, bool areEqual) => Assert.Equal(
        areEqual,
        string.Equals(
            InputValues.HashOf(JsonElement.Parse(one)),
            InputValues.HashOf(JsonElement.Parse(other)),
            StringComparison.Ordinal));

    [Fact]
    public void A_result_without_values_is_compared_by_the_hash_of_its_text()
    {
        // The options of ASP.NET Core escape other characters than those of the cluster.
        var input = JsonSerializer.SerializeToElement(
            new { name = "张三 & <Jörg>", amount = 1.50m }, JsonSerializerOptions.Web);

        Assert.Equal("cb3eaae23105dedd", EarlierInputs.HashOf(input));
        Assert.Equal("f1b2c3d4e5f60718", EarlierRecords.ParseEnded(KeyOf(Examples[1]))?.InputTextHash);
    }

    internal static string TextOf(SagaRecord? record) => JsonSerializer.Serialize(record, SagaJson.Readable.SagaRecord);

    private static SagaRecord? Parse(string value) =>
        RecordReader.Read(KeyOf(value), SagaJson.Readable.SagaRecord, SagaJson.FindDamage);

    private static EtcdKeyValue KeyOf(string value) => new(new KeyValue { Value = ByteString.CopyFromUtf8(value) });
}
