using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Sampan.Json;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Commands.Tests;

/// <summary>
/// Purpose: a command with a null that its types do not allow is refused before it is in the log, where it would stop
/// the group. An entry that is there already is applied as before.
/// </summary>
public sealed partial class NullCheckTests
{
    private static readonly CommandSet<Orders> _commands = new CommandSet<Orders>().Command<Order>("order");

    [Theory]
    [InlineData("""{"Buyer":null,"Lines":[]}""", "Buyer")]
    [InlineData("""{"Lines":[]}""", "Buyer")]
    [InlineData("""{"Buyer":"ann"}""", "Lines")]
    [InlineData("""{"Buyer":"ann","Lines":[{"Item":"a"},null]}""", "Lines[1]")]
    [InlineData("""{"Buyer":"ann","Lines":[{"Item":"a"},{}]}""", "Lines[1].Item")]
    [InlineData("""{"Buyer":"ann","Lines":[{"Item":"a","Tags":["x",null]}]}""", "Lines[0].Tags[1]")]
    [InlineData("""{"Buyer":"ann","Lines":[],"Notes":{"a":["b"],"c":[null]}}""", "Notes[1][0]")]
    [InlineData("""{"Buyer":"ann","Lines":[],"Price":{}}""", "Price.Currency")]
    [InlineData("""{"Buyer":"ann","Lines":[],"Payment":{"$type":"card"}}""", "Payment.Number")]
    public void A_null_that_the_type_does_not_allow_is_refused(string json, string path)
    {
        var expected = $"{path} of the command \"order\" is null; it must have a value";
        var order = JsonSerializer.Deserialize<Order>(json, _commands.Json);
        Assert.NotNull(order);
        Assert.Equal(expected, Assert.Throws<CommandException>(() => _commands.Encode(order)).Message);
        var refusal = RequestCheck.ObjectionTo(_commands, Encode(json), isCommand: true);
        Assert.Equal((RaftErrorCode.InvalidRequest, expected), (refusal?.Code, refusal?.Message));
    }

    [Theory]
    [InlineData("""{"Buyer":"ann","Lines":[]}""")]
    [InlineData("""{"Buyer":"ann","Lines":[{"Item":"a","Comment":null,"Tags":null}],"Notes":null,"Price":null}""")]
    [InlineData("""{"Buyer":"ann","Lines":[],"Hints":["a",null],"Payment":{"$type":"card","Number":"1"}}""")]
    public void A_null_that_the_type_allows_is_accepted(string json)
    {
        Assert.Null(RequestCheck.ObjectionTo(_commands, Encode(json), isCommand: true));
        var order = JsonSerializer.Deserialize<Order>(json, _commands.Json);
        Assert.NotNull(order);
        Assert.False(_commands.Encode(order).IsEmpty);
    }

    [Fact]
    public void A_missing_member_that_is_required_is_refused()
    {
        var commands = new CommandSet<Orders>().Command<Cancel>("order");
        var refusal = RequestCheck.ObjectionTo(commands, Encode("{}"), isCommand: true);
        Assert.Contains("'Number'", refusal?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_immutable_array_is_refused()
    {
        var commands = new CommandSet<Orders>().Command<Label>("label");
        var refusal = Assert.Throws<CommandException>(() => commands.Encode(new Label(default)));
        Assert.Contains("Texts of the command \"label\" is null", refusal.Message, StringComparison.Ordinal);
        Assert.False(commands.Encode(new Label([])).IsEmpty);
    }

    [Fact]
    public void Types_of_a_source_generator_are_checked()
    {
        var commands = new CommandSet<Orders>(GeneratedTypes.Default).Command<Cancel>("cancel");
        var refusal = Assert.Throws<CommandException>(
            () => commands.Encode(new Cancel { Number = 1, Reason = null! })); // What a caller without checks passes.
        Assert.Contains("Reason of the command \"cancel\" is null", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Types_without_annotations_allow_null() =>
        Assert.False(new CommandSet<Orders>().Command<Oblivious>("old").Encode(new Oblivious()).IsEmpty);

    /// <summary>It may be there from an earlier version, and its command may be able to handle it.</summary>
    [Fact]
    public void An_entry_with_null_in_the_log_is_applied()
    {
        var machine = new TestMachine();
        var session = machine.Open();
        var entry = TestMachine.Encode(new Bank.Note(null!), new SessionPosition(session, 1, 1)); // As above.
        Assert.Equal(ResultKind.Value, TestMachine.KindOf(machine.Apply(entry)));
    }

    private static byte[] Encode(string json) =>
        RequestFormat.EncodeCommand(_commands.Find(typeof(Order), "Command"), Encoding.UTF8.GetBytes(json)).ToArray();

    internal sealed class Orders
    {
        public int Count { get; set; }
    }

    internal sealed record Order(string Buyer, IReadOnlyList<Line> Lines) : ICommand<Orders, int>
    {
        public Dictionary<string, string[]>? Notes { get; init; }

        public List<string?> Hints { get; init; } = [];

        public Price? Price { get; init; }

        public Payment? Payment { get; init; }

        public int Letters => Buyer.Length;

        public int Apply(Orders state, CommandContext context) => state.Count += Buyer.Length;
    }

    internal sealed record Line(string Item, string? Comment)
    {
        public List<string>? Tags { get; init; }
    }

    internal readonly record struct Price(long Amount, string Currency);

    [JsonDerivedType(typeof(Card), "card")]
    internal abstract record Payment;

    internal sealed record Card(string Number) : Payment;

    internal sealed record Cancel : ICommand<Orders, int>
    {
        public required int Number { get; init; }

        public string Reason { get; init; } = string.Empty;

        public int Apply(Orders state, CommandContext context) => Reason.Length;
    }

    internal sealed record Label(ImmutableArray<string> Texts) : ICommand<Orders, int>
    {
        public ImmutableArray<int>? Numbers { get; init; }

        public int Apply(Orders state, CommandContext context) => Texts.Length;
    }

#nullable disable
    internal sealed record Oblivious : ICommand<Orders, int>
    {
        public string Text { get; init; }

        public int Apply(Orders state, CommandContext context) => 0;
    }
#nullable restore

    [JsonSerializable(typeof(Orders))]
    [JsonSerializable(typeof(Cancel))]
    private sealed partial class GeneratedTypes : JsonSerializerContext;
}
