using System.Collections.Concurrent;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Running;
using Sampan.TestSupport;

namespace Sampan.Sagas.Tests.Running;

/// <summary>Tests calls that never return or never succeed, and requests that meet each other.</summary>
public sealed partial class SagaSessionTests
{
    private const string EndedKey = "/sampan/sagas/transfer/ended/1";

    [Theory]
    [InlineData("withdraw/undo", "withdraw.undo", "resolve")]
    [InlineData("deposit", "deposit", "refuse")]
    public async Task A_call_that_hangs_is_canceled_and_raises_an_alarm(string call, string alarm, string command)
    {
        var tokens = Hang(call);
        _calls.Answer = name => name is "deposit" ? Refused("no") : Done;
        await using var session = await BeginAsync("a");
        var owner = await StartAsync(session);
        await EndedAsync(owner);

        var text = _cluster.Find($"/sampan/alarms/sagas.transfer.{alarm}/1");
        Assert.StartsWith("no answer within 30 s (saga 1).", text, StringComparison.Ordinal);
        Assert.EndsWith($"`sampan sagas {command} transfer 1 --reason TEXT`", text, StringComparison.Ordinal);
        Assert.Equal(3, tokens.Take(3).Count(token => token.IsCancellationRequested));
    }

    [Fact]
    public async Task An_alarm_that_was_ended_returns_while_its_step_fails()
    {
        const string Alarm = "/sampan/alarms/sagas.transfer.deposit/1";
        _calls.Answer = name => name is "deposit" ? new CallOutcome(CallResult.Unknown, "it answered 500") : Done;
        await using var session = await BeginAsync("a");
        await EndedAsync(await StartAsync(session));
        await _cluster.WriteAsync(new EtcdTransaction().Delete(EtcdRange.Key(Alarm)), default);
        await UntilAsync(() => _cluster.Find(Alarm) is not null);
        Assert.StartsWith("it answered 500 (saga 1).", _cluster.Find(Alarm), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_step_that_hangs_is_undone_after_the_time_limit()
    {
        Hang("withdraw");
        var context = NewContext() with { TimeLimit = TimeSpan.FromSeconds(5) };
        await using var session = await SagaSession.OpenAsync(context, _alarms, lease: 10, number: 1, default);
        var ended = await EndedAsync(await StartAsync(session));
        Assert.Equal((SagaState.Undone, "withdraw: no answer within 5 s, for 5 s"), (ended.State, ended.Reason));
        Assert.Equal(["withdraw", "withdraw/undo"], _calls.Made);
    }

    [Theory]
    [InlineData("withdraw", "Undo", false, "Undone", "withdraw,withdraw/undo")]
    [InlineData("withdraw", "Undo", true, "Undone", "withdraw")]
    [InlineData("deposit", "Undo", true, "Undone", "withdraw,deposit,withdraw/undo")]
    [InlineData("deposit", "Resolve", false, "Succeeded", "withdraw,deposit")]
    public async Task A_request_cancels_the_current_call(
        string call, string action, bool noEffect, string state, string calls)
    {
        var tokens = Hang(call);
        await using var session = await BeginAsync("a");
        var owner = await StartAsync(session);
        await Poll.UntilAsync(() => !tokens.IsEmpty);
        await RequestAsync(session, Enum.Parse<SagaAction>(action), call, noEffect);

        // The time stands still, so no limit ends the call.
        Assert.Equal(Enum.Parse<SagaState>(state), (await owner.Settled).State);
        Assert.Equal(calls.Split(','), _calls.Made);
        Assert.True(Assert.Single(tokens).IsCancellationRequested);
    }

    [Fact]
    public async Task Only_the_step_that_the_operator_saw_is_refused()
    {
        var tokens = Hang("deposit");
        await using var session = await BeginAsync("a");
        var owner = await StartAsync(session);
        await Poll.UntilAsync(() => !tokens.IsEmpty);
        await RequestAsync(session, SagaAction.Undo, "withdraw", noEffect: true);
        await Poll.UntilAsync(() => owner.Saga.Record.Operator is not null);
        Assert.Equal((SagaState.Running, true), (owner.Saga.Record.State, owner.Saga.Record.Operator?.Refused));
    }

    [Fact]
    public async Task A_request_that_came_too_late_is_deleted_with_the_saga()
    {
        await using var session = await BeginAsync("a");
        await _cluster.WriteAsync(new EtcdTransaction().Put("/sampan/sagas/transfer/requests/1", "{}"), default);
        await EndedAsync(await StartAsync(session));
        Assert.Null(_cluster.Find("/sampan/sagas/transfer/requests/1"));
    }

    [Fact]
    public async Task A_takeover_does_not_restart_the_time_limit()
    {
        var tokens = Hang("withdraw");
        await using (var first = await BeginAsync("a"))
        {
            await StartAsync(first);
            await Poll.UntilAsync(() => !tokens.IsEmpty);
        }

        Expire("a");
        _time.Advance(TimeSpan.FromMinutes(1));
        _calls.Hangs = (_, _) => false;
        _calls.Answer = name => name is "withdraw" ? new CallOutcome(CallResult.Unreached, "it is down") : Done;
        await using var second = await BeginAsync("b");
        await second.TakeOverAsync(["b"], isLast: true);
        await UntilAsync(() => _cluster.Find(EndedKey) is not null);
        Assert.Equal(["withdraw", "withdraw", "withdraw/undo"], _calls.Made);
    }

    [Fact]
    public async Task Two_requests_with_one_ID_give_the_saga_one_owner()
    {
        Hang("withdraw");
        await using var session = await BeginAsync("a");
        Task<SagaOwner>? second = null;
        _cluster.Fault = _ =>
        {
            // The write of the second request overtakes that of the first.
            _cluster.Fault = _ => default;
            second = StartAsync(session);
            return default;
        };
        var owner = await StartAsync(session);
        Assert.Same(owner, await Assert.IsType<Task<SagaOwner>>(second, exactMatch: false));
        Assert.Same(owner, session.Find("1"));
        await session.TakeOverAsync(["a"], isLast: true);
        Assert.Same(owner, session.Find("1"));
    }

    [Theory]
    [InlineData("open", "[]")]
    [InlineData("ended", """{"uuid":"1","state":"Running","input":""}""")]
    public async Task An_ID_with_a_wrong_record_is_an_error(string part, string value)
    {
        await using var session = await BeginAsync("a");
        var key = $"/sampan/sagas/transfer/{part}/1";
        await _cluster.WriteAsync(new EtcdTransaction().Put(key, value), default);
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(session));
        Assert.StartsWith($"The key {key} has a value that is not a saga.", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_alarm_has_a_short_reason_and_a_command_that_is_safe_to_paste()
    {
        var reason = $"\u001b[2J{new string('x', 1_000_000)}";
        _calls.Answer = name => name is "deposit" ? new CallOutcome(CallResult.Unknown, reason) : Done;
        await using var session = await BeginAsync("a");
        var result = await EndedAsync(await StartAsync(session, id: "1; reboot"));
        Assert.Equal(PlainText.LengthMax, result.Reason?.Length);
        Assert.Equal(
            $" [2J{new string('x', 193)}... (saga 1; reboot). After a repair: `sampan sagas retry transfer ID`. "
            + "If it has no effect and cannot succeed: `sampan sagas refuse transfer ID --reason TEXT`",
            _cluster.Find("/sampan/alarms/sagas.transfer.deposit/1; reboot"));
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
