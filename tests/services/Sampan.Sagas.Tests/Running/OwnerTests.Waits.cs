using Sampan.Records;
using Sampan.Sagas.Tests.Fixture;

namespace Sampan.Sagas.Tests.Running;

// Waits for signals, and the step at the end.
public sealed partial class OwnerTests
{
    private static SagaStepRecord[] Approved =>
    [
        _withdraw, new() { Name = "approval", Check = true, Wait = 3 * _day },
        _undoable[1], new() { Name = "close", Finally = true },
    ];

    [Fact]
    public async Task Waiting_sagas_have_no_owner_and_cost_no_request_until_their_timeout()
    {
        var host = _world.Add(_calls);
        for (var i = 0; i < 600; i++)
        {
            await _world.StartAsync(Approved, $"{i}");
        }

        await _world.PassAsync(60);
        var requests = _world.Requests;
        await _world.PassAsync((3 * _day) - TimeSpan.FromSeconds(61));
        Assert.Equal((requests, 0, 600), (_world.Requests, host.Running.Owners.Count, _calls.Made.Count));
        Assert.Empty((await _world.ReadAsync()).Owner);

        await _world.PassAsync(1);
        await AssertEndedAsync(SagaState.Undone, "approval: no signal within 3.00:00:00");
        Assert.Equal(600, _calls.Made.Count(name => name is "withdraw/undo"));
        Assert.Equal(SignalOutcome.TooLate, await _world.SignalAsync("approval"));
    }

    [Fact]
    public async Task The_time_limit_begins_again_after_a_wait_also_for_the_next_owner()
    {
        _calls.Answer = name => name is "deposit" ? Unknown("down") : Done;
        await _world.StartAsync(Approved);
        await _world.PassAsync(2 * _day);
        await _world.SignalAsync("approval");
        await _world.RemoveAsync();
        _world.Add(_calls);

        await _world.PassAsync(59);
        Assert.False((await _world.ReadAsync()).HasEnded);
        await _world.PassAsync(1);

        await AssertEndedAsync(SagaState.Undone, "deposit: down, for 60 s");
    }

    [Fact]
    public async Task An_accepted_signal_wins_although_no_instance_runs_until_after_the_timeout()
    {
        await _world.StartAsync(Approved);
        await _world.RemoveAsync();

        Assert.Equal(SignalOutcome.Accepted, await _world.SignalAsync("approval"));
        await _world.PassAsync(4 * _day);
        _world.Add(new ScriptedCalls());
        await _world.PassAsync(0);

        await AssertEndedAsync(SagaState.Succeeded);
    }

    [Theory]
    [InlineData(SagaState.Succeeded, null)]
    [InlineData(SagaState.Undone, "withdraw: down, for 60 s")]
    public async Task An_early_signal_is_kept_until_its_step_or_the_end(SagaState end, string? reason)
    {
        _calls.Answer = name => name is "withdraw" ? Unknown("down") : Done;
        Assert.Equal(SignalOutcome.NotFound, await _world.SignalAsync("approval"));
        await _world.StartAsync(Approved);

        Assert.Equal(SignalOutcome.Accepted, await _world.SignalAsync("approval"));
        Assert.Equal(SignalOutcome.Accepted, await _world.SignalAsync("approval"));
        Assert.Equal(SignalOutcome.Conflict, await _world.SignalAsync("approval", "no"));
        _calls.Answer = reason is null ? _ => Done : _calls.Answer;
        await _world.PassAsync(120);

        await AssertEndedAsync(end, reason);
    }

    [Fact]
    public async Task After_a_restore_a_wait_ends_only_when_an_operator_continues_the_saga()
    {
        await _world.StartAsync(Approved);
        await _world.RestoreAsync("today");

        await _world.SignalAsync("approval");
        await _world.PassAsync(4 * _day);
        Assert.Equal(["withdraw"], _calls.Made);
        await _world.RequestAsync(SagaAction.Retry);
        await _world.PassAsync(0);

        await AssertEndedAsync(SagaState.Succeeded);
    }

    [Theory]
    [InlineData(null, SagaState.Succeeded, null)]
    [InlineData("no", SagaState.Undone, "approval: no")]
    public async Task The_step_at_the_end_raises_an_alarm_and_never_changes_the_outcome(
        string? refusal, SagaState end, string? reason)
    {
        _calls.Answer = name => name is "close" ? Refused("locked") : Done;
        await _world.StartAsync(Approved);
        await _world.SignalAsync("approval", refusal);
        await _world.PassAsync(120);
        Assert.Equal(["sagas.transfer.close/1"], (await _world.ReadAlarmsAsync()).Keys);

        foreach (var (action, noEffect) in ((SagaAction, bool)[])
            [(SagaAction.Undo, false), (SagaAction.Undo, true), (SagaAction.Resolve, false)])
        {
            await _world.RequestAsync(action, noEffect: noEffect);
            await _world.PassAsync(0);
        }

        await AssertEndedAsync(end, reason);
        Assert.Equal(["withdraw", refusal is null ? "deposit" : "withdraw/undo", "close"], _calls.Made.Distinct());
    }
}
