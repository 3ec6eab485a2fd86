using Sampan.Base;
using Sampan.Guard;
using Sampan.TestSupport;

namespace Sampan.Commands.Tests;

/// <summary>Purpose: after a crash, a replica serves only if its replay has done what its record says.</summary>
public sealed class ReplayTests
{
    private static readonly GuardRules _next = new() { Build = 2 };

    [Fact]
    public void A_new_version_with_the_same_effects_serves_when_it_has_reached_the_record()
    {
        var replica = new GuardedReplica<Account>(
            SetOf<Reworded>(), _next, Crash(new Pay(1), new Pay(900), new Pay(2)));
        replica.Run(new Reworded(1));
        replica.Run(new Reworded(900));
        Assert.NotNull(replica.Machine.Refusal);
        replica.Run(new Reworded(2));
        Assert.Equal((null, 0), (replica.Machine.Refusal, replica.Reports.Count));
    }

    [Theory]
    [InlineData(1U)]
    [InlineData(2U)]
    public void Another_state_is_wrong_and_leaves_the_record_to_the_previous_version(uint build)
    {
        var record = Crash(new Pay(1));
        var replica = new GuardedReplica<Account>(SetOf<WithFee>(), new() { Build = build }, record);
        replica.Run(new WithFee(1));
        replica.Machine.EndStep();
        Assert.Contains("another state at $.Balance", replica.Machine.Refusal?.Reason);
        Assert.Equal((TrustLevel.Wrong, record), (replica.Trust.State.Level, replica.Record));
        Assert.NotNull(replica.Machine.SnapshotObjection);
    }

    [Theory]
    [InlineData(400, "Wrong")]
    [InlineData(1, "Unverified")]
    public void Without_a_recorded_state_the_results_decide(int amount, string level)
    {
        var before = new GuardedReplica<Account>(SetOf<Pay>(), new() { Build = 1 }) { HasBudget = false };
        before.Run(new Pay(amount));
        var replica = new GuardedReplica<Account>(SetOf<Careful>(), _next, before.Record);
        replica.Run(new Careful(amount));
        Assert.Equal(level, $"{replica.Trust.State.Level}");
    }

    [Theory]
    [InlineData(false, false, "Late")]
    [InlineData(true, false, "Wrong")]
    [InlineData(true, true, "Late")]
    public void A_random_command_stops_only_a_store_with_the_new_defaults(bool isNew, bool isAccepted, string level)
    {
        var defaults = isNew ? ReleaseDefaults.Release03 : ReleaseDefaults.Release02;
        var rules = new GuardRules { Build = 1, Defaults = defaults, AcceptsChanges = isAccepted };
        var replica = new GuardedReplica<Account>(SetOf<Lottery>(), rules, Crash(new Lottery()));
        replica.Run(new Lottery());
        Assert.Equal(level, $"{replica.Trust.State.Level}");
    }

    [Theory]
    [InlineData(0, "Late")]
    [InlineData(TimeSpan.TicksPerHour, "Unverified")]
    public void After_a_reboot_the_record_may_lack_the_last_commands(long bootTicks, string level)
    {
        var rules = _next with { BootTicks = bootTicks, StartTicks = 1 };
        var replica = new GuardedReplica<Account>(SetOf<Pay>(), rules, Crash(new Pay(1)));
        replica.Run(new Pay(1));
        Assert.Null(replica.Machine.Refusal);
        replica.Run(new Pay(2));
        Assert.Equal(level, $"{replica.Trust.State.Level}");
    }

    [Fact]
    public void Without_a_record_a_replay_is_compared_with_the_other_stores()
    {
        var replica = new GuardedReplica<Account>(SetOf<Pay>(), new() { StartTicks = 1 });
        replica.Run(new Pay(1));
        Assert.Equal(TrustLevel.Late, replica.Trust.State.Level);
    }

    [Fact]
    public void Format_1_of_the_record_is_read_and_outlasts_a_torn_write()
    {
        var stored = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "tests/compatibility/applied-record-1.txt"));
        var record = Convert.FromHexString(stored.Trim());
        Assert.Equal(stored.Trim(), Convert.ToHexString(Crash(new Pay(1))));
        Assert.Equal(2UL, AppliedRecord.TryDecode(record)?.Last.Index);
        record[^5] ^= 1;
        Assert.Equal(new AppliedRecord { Build = 1 }, AppliedRecord.TryDecode(record));
        record[1] ^= 1;
        Assert.Null(AppliedRecord.TryDecode(record));
    }

    private static CommandSet<Account> SetOf<TCommand>()
        where TCommand : IStateCommand<Account> => new CommandSet<Account>().Command<TCommand>("pay");

    private static byte[] Crash<TCommand>(params TCommand[] commands)
        where TCommand : IStateCommand<Account>
    {
        var replica = new GuardedReplica<Account>(SetOf<TCommand>(), new() { Build = 1 });
        Array.ForEach(commands, command => replica.Run(command));
        return replica.Record!;
    }

    private sealed class Account
    {
        public long Balance { get; set; }

        public long Take(int amount, int overdraft, string refusal) =>
            Balance + overdraft >= amount ? Balance -= amount : throw new CommandException(refusal);
    }

    private sealed record Pay(int Amount) : ICommand<Account, long>
    {
        public long Apply(Account state, CommandContext context) => state.Take(Amount, 500, "no");
    }

    private sealed record Reworded(int Amount) : ICommand<Account, long>
    {
        public long Apply(Account state, CommandContext context) => state.Take(Amount, 500, "not enough money");
    }

    private sealed record Careful(int Amount) : ICommand<Account, long>
    {
        public long Apply(Account state, CommandContext context) => state.Take(Amount, 100, "no");
    }

    private sealed record WithFee(int Amount) : ICommand<Account, long>
    {
        public long Apply(Account state, CommandContext context) => state.Take(Amount + 1, 500, "no") + 1;
    }

    private sealed record Lottery : ICommand<Account, bool>
    {
        public bool Apply(Account state, CommandContext context) =>
            (state.Balance = BitConverter.ToInt64(Guid.NewGuid().ToByteArray())) != 0;
    }
}
