using Sampan.Guarding;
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
        Assert.Equal(
            (null, 0, TrustActions.SaveState), (replica.Machine.Refusal, replica.Reports.Count, replica.Actions));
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
        Assert.Equal((Doubts.OtherResults, record), (replica.Trust.Now.Trust.Causes, replica.Record));
        Assert.NotNull(replica.Machine.SnapshotObjection);
    }

    [Theory]
    [InlineData(400, "OtherResults")]
    [InlineData(1, "EqualResults")]
    public void Without_a_recorded_state_the_results_decide(int amount, string cause)
    {
        var before = new GuardedReplica<Account>(SetOf<Pay>(), new() { Build = 1 }) { HasBudget = false };
        before.Run(new Pay(amount));
        var replica = new GuardedReplica<Account>(SetOf<Careful>(), _next, before.Record);
        replica.Run(new Careful(amount));
        Assert.Equal(cause, $"{replica.Trust.Now.Trust.Causes}");
    }

    [Theory]
    [InlineData(false, "OtherResults")]
    [InlineData(true, "Tolerated")]
    public void A_random_command_stops_the_store_unless_the_operator_accepts_it(bool isAccepted, string cause)
    {
        var rules = new GuardRules { Build = 1, AcceptsChanges = isAccepted };
        var replica = new GuardedReplica<Account>(SetOf<Lottery>(), rules, Crash(new Lottery()));
        replica.Run(new Lottery());
        Assert.Equal(cause, $"{replica.Trust.Now.Trust.Causes}");
    }

    [Theory]
    [InlineData(0, "Crashed")]
    [InlineData(TimeSpan.TicksPerHour, "LostRecord")]
    public void After_a_reboot_the_record_may_lack_the_last_commands(long bootTicks, string cause)
    {
        var rules = _next with { BootTicks = bootTicks, StartTicks = 1 };
        var replica = new GuardedReplica<Account>(SetOf<Pay>(), rules, Crash(new Pay(1)));
        replica.Run(new Pay(1));
        Assert.Null(replica.Machine.Refusal);
        replica.Run(new Pay(2));
        Assert.Equal(cause, $"{replica.Trust.Now.Trust.Causes}");
    }

    [Fact]
    public void Without_a_record_a_replay_is_compared_with_the_other_stores()
    {
        var replica = new GuardedReplica<Account>(SetOf<Pay>(), new() { StartTicks = 1 });
        replica.Run(new Pay(1));
        Assert.Equal(Doubts.OtherBuild, replica.Trust.Now.Trust.Causes);
    }

    [Fact]
    public void A_failed_command_completes_the_record_for_the_corrected_version()
    {
        var broken = new GuardedReplica<Account>(SetOf<Fragile>(), new() { Build = 1 }) { HasBudget = false };
        broken.Run(new Fragile(1));
        Assert.Throws<InvalidOperationException>(() => broken.Run(new Fragile(0)));

        var rules = _next with { BootTicks = TimeSpan.TicksPerHour, StartTicks = 1 };
        var corrected = new GuardedReplica<Account>(SetOf<Pay>(), rules, broken.Record);
        corrected.Run(new Pay(1));
        corrected.Run(new Pay(0));
        corrected.Trust.Raise(TrustEvent.PeerMissing);
        Assert.Null(corrected.Machine.Refusal);
    }

    [Fact]
    public void A_missed_command_that_fails_waits_for_a_copy_and_logs_its_stack_trace()
    {
        var replica = new GuardedReplica<Account>(SetOf<Fragile>(), new() { StartTicks = 1 });
        replica.Run(new Fragile(0));
        Assert.Equal(new Trust(TrustState.AwaitingCopy, Doubts.Failed), replica.Trust.Now.Trust);
        Assert.Contains("Fragile.Apply", Assert.Single(replica.Reports));
    }

    [Theory]
    [InlineData("""{"Amount":1,"Tip":0}""", true, true)]
    [InlineData("""{"Amount":1}""", true, false)]
    [InlineData("""{"Amount":1,"Tip":5}""", false, false)]
    [InlineData("""{"Amount":1,"Tip":5}""", true, true)]
    public void Data_that_only_other_members_read_is_a_doubt(string json, bool hasOtherMember, bool doubts)
    {
        var replica = new GuardedReplica<Account>(SetOf<Pay>()) { HasOtherMember = hasOtherMember };
        replica.Run(new Pay(1));
        replica.Run(Sessions.RequestFormat.EncodeCommand("pay"u8, System.Text.Encoding.UTF8.GetBytes(json)));
        Assert.Equal(doubts, replica.Trust.Now.Trust.Has(Doubts.ReadInPart));
    }

    [Fact]
    public void Format_1_of_the_record_is_read_and_outlasts_a_torn_write()
    {
        var stored = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "tests/compatibility/applied-record-1.txt"));
        var record = Convert.FromHexString(stored.Trim());
        Assert.StartsWith(stored.Trim(), Convert.ToHexString(Crash(new Pay(1))), StringComparison.Ordinal);
        Assert.Equal(2UL, AppliedRecord.TryDecode(record)?.Last.Index);
        record[^5] ^= 1;
        Assert.Equal(default(AppliedRecord) with { Build = 1 }, AppliedRecord.TryDecode(record));
        record[1] ^= 1;
        Assert.Null(AppliedRecord.TryDecode(record));
    }

    [Fact]
    public void The_flags_behind_a_record_are_read_unless_an_earlier_release_has_overwritten_it()
    {
        var path = Path.Combine(RepositoryRoot.Path, "tests/compatibility/applied-record-1-flags.txt");
        var record = Convert.FromHexString(File.ReadAllText(path).Trim());
        Assert.True(AppliedRecord.TryDecode(record) is { Last.Index: 2, IsDisputed: true, IsCheckpointUntried: true });
        Crash(new Pay(2)).AsSpan(..^6).CopyTo(record);
        Assert.True(AppliedRecord.TryDecode(record) is { Last.Index: 2, IsDisputed: false });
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

    private sealed record Fragile(int Amount) : ICommand<Account, long>
    {
        public long Apply(Account state, CommandContext context) => state.Take(Amount, 500, "no") + (0 / Amount);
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
