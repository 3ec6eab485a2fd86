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
    // Then an open saga and a result in format 2, and the same in format 3.
    private static readonly string[] _examples = File.ReadAllLines(
        Path.Combine(AppContext.BaseDirectory, "Sampan.Sagas.Tests/stored-examples.txt"));

    [Fact]
    public void Stored_sagas_are_read_and_kept_with_members_of_later_versions()
    {
        var open = SagaJson.ParseOpen(KeyOf(_examples[0]));
        Assert.Equal(
            (SagaState.Undoing, 0, "withdraw", "Retry"),
            (open?.State, open?.Position, open?.Steps[0].Name, $"{open?.Operator?.Action}"));
        Assert.Equal(_examples[0], JsonSerializer.Serialize(open, SagaJson.Readable.SagaRecord));

        var ended = SagaJson.ParseEnded(KeyOf(_examples[1]));
        Assert.Equal((SagaState.Undone, "ann"), (ended?.State, ended?.Operator?.By));
        Assert.Equal(_examples[1], JsonSerializer.Serialize(ended, SagaJson.Readable.EndedSaga));
    }

    [Fact]
    public void A_result_keeps_the_values_of_its_input_and_the_refusal_of_an_operator()
    {
        var (open, ended) = (SagaJson.ParseOpen(KeyOf(_examples[0])), SagaJson.ParseEnded(KeyOf(_examples[2])));
        Assert.Equal(InputValues.HashOf(Assert.IsType<SagaRecord>(open).Input), ended?.Values);
        Assert.Equal("refuse", ended?.Operator?.Command);
        Assert.Equal(_examples[2], JsonSerializer.Serialize(ended, SagaJson.Readable.EndedSaga));
    }

    [Fact]
    public void Format_2_has_results_signals_and_a_step_at_the_end()
    {
        var open = Assert.IsType<SagaRecord>(SagaJson.ParseOpen(KeyOf(_examples[3])));
        Assert.Null(open.More);
        Assert.Equal((SagaState.Undoing, TimeSpan.FromDays(3)), (open.ShownState, open.Steps[1].Wait));
        Assert.Equal(_examples[3], JsonSerializer.Serialize(open, SagaJson.Readable.SagaRecord));
        var ended = SagaJson.ParseEnded(KeyOf(_examples[4]));
        Assert.Equal(_examples[4], JsonSerializer.Serialize(ended, SagaJson.Readable.EndedSaga));
    }

    [Fact]
    public void Format_3_has_items_confirmations_and_the_marks_of_a_restore()
    {
        var open = Assert.IsType<SagaRecord>(SagaJson.ParseOpen(KeyOf(_examples[5])));
        Assert.Null(open.More ?? open.Steps[0].More ?? open.Steps[2].More);
        Assert.Equal(new("acme", "crm", "5f0c19e2ab345678"), Tenants.Tenant.Parse(open.Tenant));
        Assert.Equal(_examples[5], JsonSerializer.Serialize(open, SagaJson.Readable.SagaRecord));
        var ended = SagaJson.ParseEnded(KeyOf(_examples[6]));
        Assert.Equal(_examples[6], JsonSerializer.Serialize(ended, SagaJson.Readable.EndedSaga));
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
        var ended = new EndedSaga { Input = "cb3eaae23105dedd" };

        Assert.True(EarlierInputs.Matches(ended, input));
        Assert.False(EarlierInputs.Matches(ended, JsonElement.Parse("1")));
    }

    /// <summary>Version 0.4 takes a result without this member for damage.</summary>
    [Fact]
    public void A_new_result_has_the_hash_of_its_text()
    {
        var input = JsonElement.Parse("""{"name":"张三 & <Jörg>","amount":1.50}""");
        var record = new SagaRecord { Uuid = "0198", Steps = [new() { Name = "pay" }], Input = input };
        Assert.Contains(
            "\"input\":\"cb3eaae23105dedd\"",
            JsonSerializer.Serialize(EndedSaga.Of(record, input, now: default), SagaJson.Readable.EndedSaga),
            StringComparison.Ordinal);
    }

    private static EtcdKeyValue KeyOf(string value) => new(new KeyValue { Value = ByteString.CopyFromUtf8(value) });
}
