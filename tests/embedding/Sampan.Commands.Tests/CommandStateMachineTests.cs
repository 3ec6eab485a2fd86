using System.Text;
using Sampan.Json;
using Sampan.Machine;
using Sampan.Sessions;

namespace Sampan.Commands.Tests;

/// <summary>Purpose: each command takes effect once, and a snapshot contains the whole state.</summary>
public sealed class CommandStateMachineTests
{
    private readonly TestMachine _machine = new();

    [Fact]
    public void A_repeated_command_is_applied_once_and_has_the_same_result()
    {
        Assert.Equal(1UL, _machine.Open());
        var entry = TestMachine.Encode(new Bank.Deposit("ann", 5), new SessionPosition(1, 1, 1));
        var first = _machine.Apply(entry);
        Assert.Equal(first.ToArray(), _machine.Apply(entry).ToArray());
        Assert.Equal(5, _machine.State.Total);
    }

    [Fact]
    public void An_answered_command_that_arrives_late_is_not_applied()
    {
        _machine.Open();
        _machine.Apply(TestMachine.Encode(new Bank.Deposit("ann", 5), new SessionPosition(1, 2, 2)));
        var late = _machine.Apply(TestMachine.Encode(new Bank.Deposit("ann", 100), new SessionPosition(1, 1, 1)));
        Assert.Equal(ResultKind.Forgotten, TestMachine.KindOf(late));
        Assert.Equal(5, _machine.State.Total);
    }

    [Fact]
    public void Commands_may_arrive_in_another_order()
    {
        _machine.Open();
        _machine.Apply(TestMachine.Encode(new Bank.Deposit("ann", 1), new SessionPosition(1, 2, 1)));
        _machine.Apply(TestMachine.Encode(new Bank.Deposit("ann", 2), new SessionPosition(1, 1, 1)));
        Assert.Equal(3, _machine.State.Total);
    }

    [Fact]
    public void A_session_ends_an_hour_after_its_last_entry()
    {
        _machine.Open();
        _machine.TimeTicks += TimeSpan.FromMinutes(59).Ticks;
        var used = TestMachine.Encode(new Bank.Deposit("ann", 1), new SessionPosition(1, 1, 1));
        Assert.Equal(ResultKind.Value, TestMachine.KindOf(_machine.Apply(used)));
        _machine.TimeTicks += TimeSpan.FromMinutes(59).Ticks;
        Assert.Equal(ResultKind.Value, TestMachine.KindOf(_machine.Apply(used)));
        _machine.TimeTicks += TimeSpan.FromMinutes(61).Ticks;
        Assert.Equal(ResultKind.UnknownSession, TestMachine.KindOf(_machine.Apply(used)));
        Assert.Equal(1, _machine.State.Total);
    }

    [Fact]
    public void A_late_request_does_not_open_an_ended_session_again()
    {
        var session = _machine.Open();
        var entry = TestMachine.Encode(new Bank.Deposit("ann", 1), new SessionPosition(session, 1, 1));
        _machine.Apply(entry);
        _machine.TimeTicks += TimeSpan.FromMinutes(61).Ticks;
        _machine.Open();
        Assert.Equal(ResultKind.UnknownSession, TestMachine.KindOf(_machine.Apply(entry)));
        Assert.Equal(1, _machine.State.Total);
    }

    [Fact]
    public void A_refusal_changes_nothing_and_is_repeated_too()
    {
        _machine.Open();
        var entry = TestMachine.Encode(new Bank.Deposit("ann", -5), new SessionPosition(1, 1, 1));
        var refused = _machine.Apply(entry);
        Assert.Equal(ResultKind.Refused, TestMachine.KindOf(refused));
        Assert.Equal("ann has too little", Encoding.UTF8.GetString(refused.Span[1..]));
        _machine.Apply(TestMachine.Encode(new Bank.Deposit("ann", 50), new SessionPosition(1, 2, 1)));
        Assert.Equal(refused.ToArray(), _machine.Apply(entry).ToArray());
    }

    [Fact]
    public void A_result_that_JSON_cannot_contain_does_not_stop_the_group()
    {
        _machine.Open();
        var result = _machine.Apply(TestMachine.Encode(new Bank.Loop(), new SessionPosition(1, 1, 1)));
        Assert.Equal(ResultKind.Unreadable, TestMachine.KindOf(result));
        result = _machine.Apply(TestMachine.Encode(new Bank.Unset(), new SessionPosition(1, 2, 1)));
        Assert.Equal(ResultKind.Unreadable, TestMachine.KindOf(result));
        Assert.Equal(2, _machine.State.Total);
    }

    [Fact]
    public void An_exception_names_the_command_and_the_remedy()
    {
        _machine.Open();
        var failure = Assert.Throws<InvalidOperationException>(
            () => _machine.Apply(TestMachine.Encode(new Bank.Fail(), new SessionPosition(1, 1, 1))));
        Assert.Contains("\"fail\" at 1/2", failure.Message);
        Assert.Contains("DivideByZeroException: no", failure.Message);
        Assert.Contains("start the store with corrected code", failure.Message);
    }

    [Fact]
    public void An_unknown_command_is_named()
    {
        _machine.Open();
        var entry = TestMachine.Encode(new Bank.Deposit("ann", 5), new SessionPosition(1, 1, 1));
        Encoding.UTF8.GetBytes("DEPOSIT", entry.AsSpan(26));
        var failure = Assert.Throws<InvalidDataException>(() => _machine.Apply(entry));
        Assert.Contains("no command \"DEPOSIT\" for Bank", failure.Message);
    }

    [Fact]
    public void The_result_of_a_command_can_be_asked_for()
    {
        _machine.Open();
        _machine.Apply(TestMachine.Encode(new Bank.Deposit("ann", 5), new SessionPosition(1, 2, 2)));
        ResultKind Ask(ulong session, ulong sequence) => TestMachine.KindOf(
            _machine.Read(RequestFormat.EncodeResultQuery(new SessionPosition(session, sequence, 0))));
        Assert.Equal(
            [ResultKind.Forgotten, ResultKind.Value, ResultKind.NotApplied, ResultKind.UnknownSession],
            [Ask(1, 1), Ask(1, 2), Ask(1, 3), Ask(8, 1)]);
    }

    [Fact]
    public void A_snapshot_contains_the_state_and_the_sessions()
    {
        _machine.Open();
        var entry = TestMachine.Encode(new Bank.Deposit("ann", 5), new SessionPosition(1, 1, 1));
        _machine.Apply(entry);
        var snapshot = new MemorySnapshot(_machine.Machine);
        var other = new TestMachine { TimeTicks = _machine.TimeTicks };
        other.Machine.Install(snapshot);
        Assert.Equal((5, 5), (other.State.Total, other.State.Accounts["ann"]));
        other.Apply(entry);
        Assert.Equal(5, other.State.Total);
        Assert.Equal(snapshot.Contents, new MemorySnapshot(other.Machine).Contents);
    }

    [Fact]
    public void A_snapshot_may_be_larger_than_one_part()
    {
        _machine.State.Add(new string('x', 1_000_000), 5);
        var other = new TestMachine();
        other.Machine.Install(new MemorySnapshot(_machine.Machine));
        Assert.Equal(_machine.State.Accounts, other.State.Accounts);
    }

    /// <summary>The class of the state has changed, and no longer reads what is stored.</summary>
    [Fact]
    public void A_state_that_its_class_cannot_read_names_the_remedy()
    {
        var snapshot = new MemorySnapshot(new CommandStateMachine<Dictionary<string, string>>(new()));
        var changed = new CommandStateMachine<List<string>>(new());
        var failure = Assert.Throws<InvalidDataException>(() => changed.Install(snapshot));
        Assert.Contains("List<String> cannot read", failure.Message, StringComparison.Ordinal);
        Assert.Contains("could not be converted", failure.Message, StringComparison.Ordinal);
        Assert.Contains("Nothing is lost", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Damaged_sessions_are_refused()
    {
        var table = new SessionTable();
        table.Open(1, 5);
        var bytes = table.Encode();
        Assert.Throws<InvalidDataException>(() => new SessionTable().Decode(bytes.AsSpan(0, bytes.Length - 1)));
        bytes[0] = 9;
        Assert.Throws<InvalidDataException>(() => new SessionTable().Decode(bytes));
        Assert.Throws<InvalidDataException>(() => new SessionTable().Decode([]));
    }

    [Fact]
    public void The_oldest_of_too_many_sessions_ends()
    {
        var table = new SessionTable();
        for (var id = 1UL; id <= SessionTable.SessionsMax + 1; id++)
        {
            table.Open(id, 1);
        }

        Assert.Equal(SessionTable.SessionsMax, table.Count);
        Assert.Null(table.Find(1));
        Assert.NotNull(table.Find(2));
    }
}
