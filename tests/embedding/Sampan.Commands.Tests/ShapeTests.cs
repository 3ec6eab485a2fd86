using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Sampan.Sessions;
using Sampan.Shapes;

namespace Sampan.Commands.Tests;

/// <summary>Purpose: a value is proposed exactly if another version of its command reads all of it.</summary>
public sealed class ShapeTests
{
    private enum Short
    {
        Card,
        Cash,
    }

    private enum Appended
    {
        Card,
        Cash,
        Voucher,
    }

    private enum Inserted
    {
        Card,
        Cheque,
        Cash,
    }

    private enum Renamed
    {
        Card,
        Coins,
    }

    [Flags]
    private enum Two
    {
        Gift = 1,
        Express = 2,
    }

    [Flags]
    private enum Three
    {
        Gift = 1,
        Express = 2,
        Fragile = 4,
    }

    [Fact]
    public void A_new_property_is_omitted_while_it_has_the_value_that_it_gets_when_absent()
    {
        Assert.Equal("""{"Value":{"Key":"a"}}""", Fit<Expiring, Entry>(new("a")));
        Assert.Equal("$.Value.ExpiresIn", Fit<Expiring, Entry>(new("a", ExpiresIn: 600)));
        Assert.Equal("$.Value.ExpiresIn", Fit<Expiring, Entry>(new("a", ExpiresIn: 0)));
        Assert.Equal("$.Value[*].Tags", Fit<Expiring[], List<Entry>>([new("a"), new("b") { Tags = ["x"] }]));
        Assert.Equal(
            """{"Value":{"1":{"Key":"a"}}}""",
            Fit<Dictionary<int, Expiring>, Dictionary<long, Entry>>(new() { [1] = new("a") }));
    }

    [Fact]
    public void Zero_false_and_null_are_data_unless_they_are_the_initial_value()
    {
        Assert.Equal("""{"Value":{"Key":"a"}}""", Fit<Optional, Entry>(new("a")));
        Assert.Equal("$.Value.Limit", Fit<Optional, Entry>(new("a", Limit: 0)));
        Assert.Equal("$.Value.Notify", Fit<Optional, Entry>(new("a", Notify: false)));
        Assert.Equal("$.Value.Note", Fit<Optional, Entry>(new("a", Note: null)));
    }

    [Theory]
    [InlineData("""{"Key":"a","Notify":true,"Limit":null}""", null)]
    [InlineData("""{"Key":"a","Notify":false}""", "$.Value.Notify")]
    [InlineData("""{"Key":"a","Limit":0}""", "$.Value.Limit")]
    public void The_property_of_a_later_client_is_judged_by_the_member_that_has_it(string value, string? unread)
    {
        var fit = new ShapeFit(
            SetOf<Entry>().Find("put"u8, isCommand: true)!, Encoding.UTF8.GetBytes($$"""{"Value":{{value}}}"""));

        Assert.Equal(unread, fit.FindUnread(CommandShape.Parse(SetOf<Optional>().CommandShapes.Single())));
        Assert.Equal(unread, fit.Foreign);
    }

    [Fact]
    public void Raw_JSON_can_have_a_property_twice() =>
        AssertFits<JsonElement, JsonElement>(JsonElement.Parse("""{"a":1,"a":2}"""));

    [Fact]
    public void A_property_that_the_other_version_ignores_keeps_or_computes_is_told_apart()
    {
        AssertFits<Expiring, Retired>(new("a", 600));
        AssertFits<Expiring, Open>(new("a", 600));
        AssertFits<Entry, Expiring>(new("a"));
        Assert.Equal("$.Value.ExpiresIn", Fit<Expiring, Computed>(new("a", 600)));
        Assert.Equal("$.Value without Owner", Fit<Entry, Owned>(new("a")));
        Assert.Equal("a required property", Fit<Owned, Entry>(new() { Key = "a", Owner = "ann" }));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_member_of_an_enum_must_mean_the_same(bool hasNames)
    {
        AssertFits<Appended, Short>(Appended.Cash, hasNames);
        Assert.Equal("$.Value", Fit<Appended, Short>(Appended.Voucher, hasNames));
        AssertFits<Three, Two>(Three.Gift | Three.Express, hasNames);
        Assert.Equal("$.Value", Fit<Three, Two>(Three.Gift | Three.Fragile, hasNames));
        AssertFits<Short, Inserted>(Short.Card, hasNames);
        Assert.Equal(hasNames, Fit<Short, Inserted>(Short.Cash, hasNames).StartsWith('{'));
        Assert.Equal(!hasNames, Fit<Short, Renamed>(Short.Cash, hasNames).StartsWith('{'));
        AssertFits<Dictionary<Appended, int>, Dictionary<Short, int>>(new() { [Appended.Cash] = 1 }, hasNames);
        Assert.Equal(
            "a key of $.Value",
            Fit<Dictionary<Appended, int>, Dictionary<Short, int>>(new() { [Appended.Voucher] = 1 }, hasNames));
    }

    [Fact]
    public void A_derived_type_must_be_known()
    {
        AssertFits<Later.Item, Earlier.Item>(new Later.Book(1));
        Assert.Equal("$.Value.Weight", Fit<Later.Item, Earlier.Item>(new Later.Book(1, Weight: 2)));
        Assert.Equal("the type \"film\" at $.Value", Fit<Later.Item, Earlier.Item>(new Later.Film()));
    }

    [Fact]
    public void A_plain_value_must_fit_the_other_type()
    {
        AssertFits<long, int>(5);
        AssertFits<int?, int>(5);
        AssertFits<int, decimal>(5);
        AssertFits<decimal, double>(0.25m);
        AssertFits<Guid, string>(Guid.Empty);
        AssertFits<string, JsonElement>("x");
        Assert.Equal("$.Value", Fit<long, int>(long.MaxValue));
        Assert.Equal("$.Value", Fit<int?, int>(null));
        Assert.Equal("$.Value", Fit<decimal, long>(0.5m));
        Assert.Equal("$.Value", Fit<decimal, float>(1234567.891m));
        Assert.Equal("$.Value", Fit<string, int>("5"));
        Assert.Equal("$.Value", Fit<string, Guid>("x"));
        Assert.Equal("$.Value", Fit<string[], string>(["x"]));
    }

    [Fact]
    public void The_text_of_a_shape_stays_readable_for_other_releases() => Assert.Equal(
        "put\0" + """[{"Kind":"any"},{"Kind":"class","Properties":{"Value":2},"Initial":{"Value":"null"}},"""
        + """{"Kind":"list","Element":3},"""
        + """{"Kind":"enum","IsValueType":true,"Members":{"Card":0,"Cash":1},"ReadsNames":true}]""",
        SetOf<Short[]>().CommandShapes.Single());

    private static CommandSet<Store> SetOf<T>() => new CommandSet<Store>().Command<Put<T>>("put");

    private static void AssertFits<TOwn, TOther>(TOwn value, bool hasNames = true) =>
        Assert.StartsWith("{", Fit<TOwn, TOther>(value, hasNames));

    // Returns what the other version cannot read, or else the JSON that it gets.
    private static string Fit<TOwn, TOther>(TOwn value, bool hasNames = true)
    {
        var (own, other) = (SetOf<TOwn>(), SetOf<TOther>());
        var json = RequestFormat.JsonOf(own.Encode(new Put<TOwn>(value), refusesLoss: true));
        if (!hasNames)
        {
            // A client of version 0.4 can send enums as numbers.
            json = JsonSerializer.SerializeToUtf8Bytes(new Put<TOwn>(value), own.Results.Json);
        }

        var fit = new ShapeFit(own.Find("put"u8, isCommand: true)!, json);
        if (fit.FindUnread(CommandShape.Parse(other.CommandShapes.Single())) is { } path)
        {
            return path;
        }

        Assert.NotNull(JsonSerializer.Deserialize(fit.Json, other.Find("put"u8, isCommand: true)!.Json));
        return Encoding.UTF8.GetString(fit.Json);
    }

    private sealed class Store
    {
        public int Count { get; set; }
    }

    private sealed record Put<T>(T? Value) : ICommand<Store, int>
    {
        public int Apply(Store state, CommandContext context) => ++state.Count;
    }

    private sealed record Entry(string Key);

    private sealed record Expiring(string Key, int ExpiresIn = 60)
    {
        public string[] Tags { get; init; } = [];
    }

    private sealed record Optional(string Key, int? Limit = null, bool Notify = true, string? Note = "none");

    private sealed record Retired(string Key)
    {
        [JsonIgnore]
        public int ExpiresIn { get; init; }
    }

    private sealed record Computed(string Key)
    {
        public int ExpiresIn => Key.Length;
    }

    private sealed record Open(string Key)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; init; }
    }

    private sealed record Owned
    {
        public required string Key { get; init; }

        public required string Owner { get; init; }
    }

    private static class Earlier
    {
        [JsonDerivedType(typeof(Book), "book")]
        public abstract record Item;

        public sealed record Book(int Pages) : Item;
    }

    private static class Later
    {
        [JsonDerivedType(typeof(Book), "book")]
        [JsonDerivedType(typeof(Film), "film")]
        public abstract record Item;

        public sealed record Book(int Pages, int Weight = 0) : Item;

        public sealed record Film : Item;
    }
}
