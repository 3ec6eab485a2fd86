using Sampan.Guarding;
using Sampan.Machine;

namespace Sampan.Commands.Tests;

/// <summary>Purpose: release 0.2 ignores the layout of a snapshot, and gets the same order from the history.</summary>
public sealed class ReloadHistoryTests
{
    private static readonly CommandSet<Tickets> _commands = new CommandSet<Tickets>().Command<Toggle>("toggle");

    private long _bytesMax = 1_000_000;

    [Fact]
    public void The_history_gives_the_order_of_the_state_after_restarts_and_reloads()
    {
        var (replica, random, reloads) = (Start(), new Random(1), 0);
        for (var i = 0; i < 300; i++)
        {
            replica.Run(new Toggle(random.Next(12), new string('x', 10_000)));
            if (replica.Trust.Need == ReloadNeed.Due)
            {
                replica.Reload(ReloadNeed.Due);
                reloads++;
            }

            Assert.Equal(NextOrderOf(Install(replica)), NextOrderOf(LoadAsEarlierRelease(replica)));
            if (i % 7 == 0)
            {
                replica.Restart();
            }
        }

        Assert.InRange(reloads, 1, 12);
    }

    [Fact]
    public void A_later_version_applies_no_command_of_the_history()
    {
        var (replica, later) = (StartWithFreeSlot(), new GuardedReplica<Tickets>(new()));
        later.Machine.Install(replica.Snapshot());
        Assert.NotEqual(0, HistoryOf(replica).CommandBytes);
        Assert.Equal((replica.Json, 0), (later.Json, later.Reports.Count));
    }

    [Fact]
    public void A_large_state_reloads_only_for_a_member_of_the_earlier_release()
    {
        _bytesMax = 1;
        var replica = StartWithFreeSlot();
        Assert.Equal((ReloadNeed.None, 0), (replica.Trust.Need, HistoryOf(replica).CommandBytes));

        _bytesMax = 1_000_000;
        replica.Check();
        Assert.Equal(ReloadNeed.Due, replica.Trust.Need);
        replica.Reload(ReloadNeed.Due);
        replica.Run(new Toggle(2, string.Empty));
        Assert.Equal(NextOrderOf(Install(replica)), NextOrderOf(LoadAsEarlierRelease(replica)));
    }

    private static CommandHistory HistoryOf(GuardedReplica<Tickets> replica) =>
        CommandHistory.Decode(SnapshotFiles.Read(replica.Snapshot(), SnapshotFiles.History));

    private static Tickets Install(GuardedReplica<Tickets> replica)
    {
        var other = new GuardedReplica<Tickets>(_commands);
        other.Machine.Install(replica.Snapshot());
        return other.State;
    }

    private static Tickets LoadAsEarlierRelease(GuardedReplica<Tickets> replica)
    {
        var (history, machine) = (HistoryOf(replica), new CommandStateMachine<Tickets>(_commands));
        machine.Install(replica.Snapshot());
        var state = history.CommandBytes == 0 ? machine.State
            : history.Origin.Length == 0 ? new()
            : _commands.ReadState(new(history.Origin));
        foreach (var command in history.ReadCommands())
        {
            machine.Run(state, command.Payload.Span, command);
        }

        return state;
    }

    private static string NextOrderOf(Tickets tickets)
    {
        tickets.Taken.UnionWith(Enumerable.Range(100, 12));
        return string.Join(',', tickets.Taken);
    }

    private GuardedReplica<Tickets> Start() => new(_commands, new() { EarlierBytesMax = () => _bytesMax });

    private GuardedReplica<Tickets> StartWithFreeSlot()
    {
        var replica = Start();
        Array.ForEach([1, 2, 3, 1], ticket => replica.Run(new Toggle(ticket, string.Empty)));
        replica.Check();
        return replica;
    }

    private sealed class Tickets
    {
        public HashSet<int> Taken { get; } = [];
    }

    private sealed record Toggle(int Ticket, string Note) : ICommand<Tickets, bool>
    {
        public bool Apply(Tickets state, CommandContext context) =>
            state.Taken.Remove(Ticket) || state.Taken.Add(Ticket);
    }
}
