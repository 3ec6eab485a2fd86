using System.Text.Json.Serialization;

namespace Sampan.Commands.Tests;

/// <summary>
/// Purpose: a state that would lose data in a snapshot is refused at the start, with the member's name.
/// </summary>
public sealed class CommandSetTests
{
    [Fact]
    public void A_state_with_a_private_field_is_refused() =>
        AssertRefused<WithField>("would lose WithField._sum in a snapshot");

    [Fact]
    public void A_property_without_a_setter_is_refused() =>
        AssertRefused<WithoutSetter>("JSON: give it a setter, which may be private, or mark it with [JsonIgnore]");

    [Fact]
    public void A_nested_type_with_a_private_field_is_refused() =>
        AssertRefused<WithNested>("would lose WithField._sum in a snapshot");

    [Fact]
    public void A_value_of_an_abstract_type_is_refused() =>
        AssertRefused<WithAbstract>("a value of type Stream in WithAbstract.Stream: ");

    [Fact]
    public void Marked_fields_are_accepted()
    {
        var set = new CommandSet<WithMarks>();
        Assert.NotNull(set);
    }

    [Fact]
    public void A_name_belongs_to_one_command()
    {
        var set = new CommandSet<Bank>().Command<Bank.Deposit>("deposit");
        Assert.Contains(
            "\"deposit\" is already the name of Deposit",
            Assert.Throws<ArgumentException>(() => set.Command<Bank.Fail>("deposit")).Message);
        Assert.Contains(
            "already has the name \"deposit\"",
            Assert.Throws<ArgumentException>(() => set.Command<Bank.Deposit>("other")).Message);
        Assert.Contains(
            "must have 1 to 255", Assert.Throws<ArgumentException>(() => set.Command<Bank.Fail>(string.Empty)).Message);
        Assert.Contains(
            ".Command<Fail>(\"name\")",
            Assert.Throws<InvalidOperationException>(() => set.Find(typeof(Bank.Fail), "Command")).Message);
    }

    private static void AssertRefused<TState>(string part)
        where TState : class, new() =>
        Assert.Contains(part, Assert.Throws<InvalidOperationException>(() => new CommandSet<TState>()).Message);

    private sealed class WithField
    {
        private long _sum;

        public long Add() => ++_sum;
    }

    private sealed class WithoutSetter
    {
        public long Sum { get; } = 5;
    }

    private sealed class WithNested
    {
        public SortedDictionary<string, List<WithField>> Items { get; } = [];
    }

    private sealed class WithAbstract
    {
        public Stream? Stream { get; set; }
    }

    private sealed class WithMarks
    {
        [JsonInclude]
        private long _sum;

        [JsonIgnore]
        public long Cached { get; private set; }

        public long Twice => 2 * _sum;

        public long Add() => Cached = ++_sum;
    }
}
