using Sampan.Json;
using Sampan.Sessions;
using Sampan.TestSupport;

namespace Sampan.Commands.Tests;

/// <summary>Purpose: a command with an ID takes effect once within its retention, from any process.</summary>
public sealed class CommandIdTests
{
    private static readonly CommandId _order = new("order-1", TimeSpan.FromDays(1));

    private readonly TestMachine _group = new();

    [Fact]
    public void Another_session_gets_the_first_result_until_the_retention_ends()
    {
        var first = Send(5, _order).ToArray();
        Send(1, id: null);
        _group.TimeTicks += _order.Retention.Ticks;
        Assert.Equal(first, Send(5, _order).ToArray());
        Assert.Equal(6, _group.State.Total);

        _group.TimeTicks++;
        Send(5, _order);
        Assert.Equal(11, _group.State.Total);
    }

    [Fact]
    public void Other_content_is_refused_and_a_refusal_is_remembered()
    {
        Assert.Equal(ResultKind.Refused, TestMachine.KindOf(Send(-5, _order)));
        Send(10, id: null);
        Assert.Equal(ResultKind.Refused, TestMachine.KindOf(Send(-5, _order)));
        Assert.Equal(ResultKind.IdConflict, TestMachine.KindOf(Send(5, _order)));
        Assert.Equal(10, _group.State.Total);
    }

    [Fact]
    public void A_full_table_refuses_only_new_IDs_until_some_expire()
    {
        var table = new CommandIdTable();
        var (known, next) = (new IdClaim("known", 10, Hash: 1), new IdClaim("next", 10, Hash: 1));
        var result = new byte[KeptId.BytesMax / 64];
        for (var i = 0; i < 64; i++)
        {
            table.Add(KeptId.Of(i == 0 ? known : known with { Id = $"{i}" }, result, timeTicks: i));
        }

        Assert.Same(result, table.FindResult(known));
        Assert.Equal(ResultKind.IdsFull, TestMachine.KindOf(table.FindResult(next)));
        table.EndOld(timeTicks: 11);
        Assert.Null(table.FindResult(next));
    }

    [Fact]
    public void The_stored_format_keeps_the_IDs_and_begins_with_the_first_one()
    {
        Send(1, id: null);
        Assert.Equal(1, _group.Machine.Sessions.Encode()[0]);
        var first = Send(5, _order).ToArray();
        var path = Path.Combine(RepositoryRoot.Path, "tests/compatibility/sessions-2.txt");
        var lines = File.ReadAllLines(path).Select(Convert.FromHexString).ToArray();
        var (stored, entry) = (lines[0], lines[1]);
        Assert.Equal(entry, Encode(5, _order));
        Assert.Equal(stored, _group.Machine.Sessions.Encode());

        var restored = new SessionTable();
        restored.Decode(stored);
        Assert.Equal(first, restored.Ids?.FindResult(RequestFormat.ReadId(entry)!.Value));
        Assert.Equal(stored, restored.Encode());
        Assert.Throws<InvalidDataException>(() => restored.Decode(stored.AsSpan(0, 20)));
    }

    [Fact]
    public void A_retry_of_another_version_has_the_same_content()
    {
        var earlier = HashOf(new Earlier("ann", new() { ["a"] = 1, ["b"] = 0 }));
        Assert.Equal(earlier, HashOf(new Later(new() { ["b"] = 0, ["a"] = 1 }, "ann")));
        Assert.NotEqual(earlier, HashOf(new Later(new() { ["a"] = 1 }, "ann")));
        Assert.NotEqual(earlier, HashOf(new Later(new() { ["a"] = 1, ["b"] = 0 }, "ann", Limit: 0)));
        Assert.NotEqual(earlier, HashOf(new Later(new() { ["a"] = 1, ["b"] = 0 }, "ann", Tip: 1)));
    }

    [Fact]
    public void A_property_with_its_initial_value_is_no_content_at_any_depth()
    {
        var first = new Order([new("book")], new() { ["a"] = new("pen") });
        var later = new LaterOrder([new("book")], new() { ["a"] = new("pen") });
        Assert.Contains(HashOf(first), AllHashesOf(later));
        Assert.Contains(HashOf(later), AllHashesOf(first));
        LaterOrder[] others =
        [
            later with { Count = 0 }, later with { Count = 2 }, later with { Currency = null },
            later with { Tags = ["gift"] }, later with { Lines = [new("book", IsWrapped: false)] },
            later with { Extras = new() { ["a"] = new("pen", Price: 1) } },
        ];
        LaterOrder[] all = [later, .. others];
        Assert.All(all, retry => Assert.Single(all, stored => AllHashesOf(retry).Contains(HashOf(stored))));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_retry_finds_the_hash_of_release_04(int count)
    {
        // Without initial values, both releases hash a command alike.
        var stored = HashOf(new PlainOrder([], [], count, "EUR", []));
        Assert.Contains(stored, AllHashesOf(new LaterOrder([], [], count)));
    }

    [Theory]
    [InlineData("", 60, "The command ID has 0 bytes; it must have 1 to 255")]
    [InlineData("a", 0, "must be from a second to 365 days")]
    [InlineData("a", 400 * 86_400, "must be from a second to 365 days")]
    public void A_wrong_ID_is_refused(string value, int seconds, string message) => Assert.Contains(
        message,
        Assert.ThrowsAny<ArgumentException>(() => new CommandId(value, TimeSpan.FromSeconds(seconds))).Message);

    private static (StoredType Type, ReadOnlyMemory<byte> Json) Describe<T>(T command)
        where T : IStateCommand<Bank>
    {
        var commands = new CommandSet<Bank>().Command<T>("pay");
        return (commands.Find(typeof(T), "Command"), RequestFormat.JsonOf(commands.Encode(command)));
    }

    private static UInt128 HashOf<T>(T command)
        where T : IStateCommand<Bank>
    {
        var (type, json) = Describe(command);
        return CommandHash.Of(type, json);
    }

    private static UInt128[] AllHashesOf<T>(T command)
        where T : IStateCommand<Bank>
    {
        var (type, json) = Describe(command);
        return [HashOf(command), .. CommandHash.OthersOf(type, json)];
    }

    private static byte[] Encode(long amount, CommandId? id)
    {
        var command = new Bank.Deposit("ann", amount);
        var bytes = TestMachine.Commands.Encode(command).ToArray();
        var type = TestMachine.Commands.Find(command.GetType(), "Command");
        var hash = CommandHash.Of(type, RequestFormat.JsonOf(bytes));
        return id is null ? bytes : RequestFormat.AddId(bytes, id, hash);
    }

    private ReadOnlyMemory<byte> Send(long amount, CommandId? id)
    {
        var entry = Encode(amount, id);
        RequestFormat.Place(entry, new SessionPosition(_group.Open(), 1, 1));
        Assert.Null(RequestCheck.ObjectionTo(TestMachine.Commands, entry, isCommand: true, takesIds: true));
        Assert.Equal(id is null, RequestCheck.ObjectionTo(TestMachine.Commands, entry, isCommand: true) is null);
        return _group.Apply(entry);
    }

    private sealed record Earlier(string Owner, Dictionary<string, int> Items) : ICommand<Bank, int>
    {
        public int Apply(Bank state, CommandContext context) => 0;
    }

    private sealed record Later(Dictionary<string, int> Items, string Owner, int Tip = 0, int? Limit = null)
        : ICommand<Bank, int>
    {
        public int Apply(Bank state, CommandContext context) => 0;
    }

    private sealed record Line(string Article);

    private sealed record LaterLine(string Article, bool IsWrapped = true, int Price = 0);

    private abstract record Unapplied : ICommand<Bank, int>
    {
        public int Apply(Bank state, CommandContext context) => 0;
    }

    private sealed record Order(Line[] Lines, Dictionary<string, Line> Extras) : Unapplied;

    private sealed record LaterOrder(
        LaterLine[] Lines, Dictionary<string, LaterLine> Extras, int Count = 1, string? Currency = "EUR") : Unapplied
    {
        public string[] Tags { get; init; } = [];
    }

    private sealed record PlainOrder(
        Line[] Lines, Dictionary<string, Line> Extras, int Count, string Currency, string[] Tags) : Unapplied;
}
