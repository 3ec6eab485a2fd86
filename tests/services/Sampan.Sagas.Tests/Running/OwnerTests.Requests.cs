using System.Collections.Concurrent;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Sagas.Tests.Fixture;

namespace Sampan.Sagas.Tests.Running;

// Calls that never return, and what operators request.
public sealed partial class OwnerTests
{
    [Theory]
    [InlineData("withdraw/undo", "withdraw.undo", "resolve")]
    [InlineData("deposit", "deposit", "refuse")]
    public async Task A_call_that_hangs_is_canceled_and_raises_an_alarm(string call, string alarm, string command)
    {
        var tokens = Hang(call);
        _calls.Answer = name => name is "deposit" ? Refused("no") : Done;

        await _world.StartAsync(_transfer);
        await _world.PassAsync(30 + 1 + 30 + 2 + 30);

        var text = (await _world.ReadAlarmsAsync())[$"sagas.transfer.{alarm}/1"];
        Assert.StartsWith("no answer within 30 s (saga 1).", text, StringComparison.Ordinal);
        Assert.EndsWith($"`sampan sagas {command} transfer 1 --reason TEXT`", text, StringComparison.Ordinal);
        Assert.Equal(3, tokens.Count(token => token.IsCancellationRequested));
    }

    [Fact]
    public async Task A_step_that_hangs_is_undone_after_the_time_limit()
    {
        await _world.RemoveAsync();
        _world.Add(_calls, timeLimitSeconds: 5);
        Hang("withdraw");

        await _world.StartAsync(_transfer);
        await _world.PassAsync(5);

        await AssertEndedAsync(SagaState.Undone, "withdraw: no answer within 5 s, for 5 s");
        Assert.Equal(["withdraw", "withdraw/undo"], _calls.Made);
    }

    [Theory]
    [InlineData("withdraw", "Undo", false, "withdraw,withdraw/undo")]
    [InlineData("withdraw", "Undo", true, "withdraw")]
    [InlineData("deposit", "Undo", true, "withdraw,deposit,withdraw/undo")]
    [InlineData("deposit", "Resolve", false, "withdraw,deposit")]
    public async Task A_request_cancels_the_current_call(string call, string action, bool noEffect, string calls)
    {
        var tokens = Hang(call);
        await _world.StartAsync(_transfer);

        await _world.RequestAsync(Enum.Parse<SagaAction>(action), call, noEffect);
        await _world.PassAsync(1);

        await (action is "Undo"
            ? AssertEndedAsync(SagaState.Undone, "ann: asked")
            : AssertEndedAsync(SagaState.Succeeded));
        Assert.Equal(calls.Split(','), _calls.Made);
        Assert.True(Assert.Single(tokens).IsCancellationRequested);
    }

    [Theory]
    [InlineData("Undo", "Undone", "withdraw,withdraw/undo")]
    [InlineData("Resolve", "Succeeded", "withdraw,deposit")]
    public async Task A_request_is_carried_out_before_the_next_retry(string action, string state, string calls)
    {
        _calls.Answer = name => name is "withdraw" ? Unknown("answered 500") : Done;
        await _world.StartAsync(_transfer);

        await _world.RequestAsync(Enum.Parse<SagaAction>(action));
        await _world.PassAsync(0);

        var record = await _world.ReadAsync();
        Assert.Equal((state, "asked", null), ($"{record.State}", record.Operator?.Reason, record.Request));
        Assert.Equal(calls.Split(','), _calls.Made);
    }

    [Theory]
    [InlineData("Resolve", false)]
    [InlineData("Undo", true)]
    public async Task Only_the_call_that_the_operator_saw_is_resolved_or_refused(string action, bool noEffect)
    {
        _calls.Answer = name =>
        {
            // The call succeeds while the operator writes the request. The store in memory answers at once.
            _ = name is "withdraw" ? _world.RequestAsync(Enum.Parse<SagaAction>(action), name, noEffect) : null;
            return Done;
        };

        await _world.StartAsync(_transfer);

        await AssertEndedAsync(SagaState.Succeeded);
        Assert.Equal(["withdraw", "deposit"], _calls.Made);
        Assert.True((await _world.ReadAsync()).Operator?.Refused);
    }

    [Fact]
    public async Task A_cancellation_during_the_last_call_before_the_pivot_keeps_its_promise()
    {
        _calls.Answer = name =>
        {
            _ = name is "withdraw" ? _world.ChangeAsync(one => ChangeRules.Cancel(one, "asked", default)) : null;
            return Done;
        };

        await _world.StartAsync(_transfer);

        await AssertEndedAsync(SagaState.Undone, "canceled: asked");
        Assert.Equal(["withdraw", "withdraw/undo"], _calls.Made);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_saga_of_a_backup_waits_for_a_request_that_is_possible(bool isSwept)
    {
        Hang("deposit");
        await _world.StartAsync(_transfer);
        await _world.RemoveAsync();
        _world.Cluster.Restored = "today";
        await (isSwept ? _world.RestoreAsync("today") : Task.CompletedTask);
        var other = new ScriptedCalls();
        _world.Add(other);

        await _world.PassAsync(_day);
        await _world.RequestAsync(SagaAction.Undo);
        await _world.PassAsync(_day);
        Assert.Equal(["sagas.transfer.restored/1"], (await _world.ReadAlarmsAsync()).Keys);
        Assert.Empty(other.Made);

        await _world.RequestAsync(SagaAction.Retry);
        await _world.PassAsync(0);
        await AssertEndedAsync(SagaState.Succeeded);
        Assert.Equal(["withdraw", "deposit"], other.Made);
    }

    // Returns the tokens of the calls that hang.
    private ConcurrentQueue<CancellationToken> Hang(string call)
    {
        var tokens = new ConcurrentQueue<CancellationToken>();
        _calls.Hangs = (name, stop) =>
        {
            var hangs = string.Equals(name, call, StringComparison.Ordinal);
            if (hangs)
            {
                tokens.Enqueue(stop);
            }

            return hangs;
        };
        return tokens;
    }
}
