using Sampan.Plan;
using Sampan.Records;
using Sampan.Running;

namespace Sampan.Sagas.Tests.Running;

/// <summary>Tests waits for signals, and the step at the end.</summary>
public sealed partial class SagaSessionTests
{
    private const string Signals = "/sampan/sagas/transfer/signals/";

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Ten_thousand_waiting_sagas_neither_write_nor_read_until_their_timeout()
    {
        await using var session = await BeginInlineAsync("a");
        for (var i = 0; i < 10_000; i++)
        {
            await StartWaitingAsync(session, $"{i}");
        }

        var requests = 0;
        _cluster.OnRead = () => requests++;
        _cluster.Fault = _ => (requests++ < 0, false);
        await PassAsync((3 * _day) - TimeSpan.FromSeconds(1));
        Assert.Equal((0, 10_000, 10_000), (requests, session.Count().Open, _calls.Made.Count));
        await SignalAsync(session);
        Assert.Equal(9_999, session.Count().Open);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_tenant_at_the_limit_of_open_sagas_leaves_room_for_the_others()
    {
        await using var session = await BeginInlineAsync("a");
        for (var i = 0; i < 10_000; i++)
        {
            await StartWaitingAsync(session, $"{i}", "acme");
        }

        await Assert.ThrowsAsync<InvalidOperationException>(() => StartWaitingAsync(session, "more", "acme"));
        await StartWaitingAsync(session, "other", "globex");
        Assert.Equal(10_001, session.Count().Open);
    }

    [Fact]
    public async Task The_timeout_continues_after_a_takeover_and_undoes_the_saga()
    {
        await using (var first = await BeginInlineAsync("a"))
        {
            await StartWaitingAsync(first);
            await PassAsync(2 * _day);
        }

        Expire("a");
        await using var session = await BeginInlineAsync("b");
        await InlineAsync(() => session.TakeOverAsync(["b"], isLast: true));
        await PassAsync(_day - TimeSpan.FromSeconds(1));
        Assert.Equal(["withdraw"], _calls.Made);
        await PassAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(["withdraw", "withdraw/undo", "close"], _calls.Made);
        AssertEnded("\"Undone\",\"reason\":\"approval: no signal within 3.00:00:00");
        Assert.Equal(SignalOutcome.TooLate, await SignalAsync(session));
    }

    [Fact]
    public async Task The_time_limit_begins_again_after_a_wait_also_for_the_next_owner()
    {
        _calls.Answer = name => name is "deposit" ? new CallOutcome(CallResult.Unknown, "down") : Done;
        await using (var first = await BeginInlineAsync("a"))
        {
            await StartWaitingAsync(first);
            await PassAsync(2 * _day);
            await SignalAsync(first);
        }

        Expire("a");
        await using var session = await BeginInlineAsync("b");
        await InlineAsync(() => session.TakeOverAsync(["b"], isLast: true));
        await PassAsync(TimeSpan.FromSeconds(59));
        Assert.Null(_cluster.Find(EndedKey));
        await PassAsync(TimeSpan.FromSeconds(2));
        AssertEnded("deposit: down, for 60 s");
    }

    [Fact]
    public async Task An_accepted_signal_wins_although_the_owner_sees_the_timeout_first()
    {
        await using var session = await BeginInlineAsync("a");
        await StartWaitingAsync(session);
        Assert.Equal(SignalOutcome.Accepted, await SignalAsync(session: null));
        await PassAsync(4 * _day);
        await SignalAsync(session);
        await InlineAsync(() => session.TakeOverAsync(["a"], isLast: true));
        AssertEnded("Succeeded");
    }

    [Theory]
    [InlineData(true, "Succeeded")]
    [InlineData(false, "withdraw: down")]
    public async Task An_early_signal_is_kept_until_its_step_or_the_end(bool isRepaired, string end)
    {
        _calls.Answer = name => name is "withdraw" ? new CallOutcome(CallResult.Unknown, "down") : Done;
        await using var session = await BeginInlineAsync("a");
        Assert.Equal(SignalOutcome.NotFound, await SignalAsync(session));
        await StartWaitingAsync(session);
        Assert.Equal(SignalOutcome.Accepted, await SignalAsync(session));
        Assert.Equal(SignalOutcome.Accepted, await SignalAsync(session));
        Assert.Equal(SignalOutcome.Conflict, await SignalAsync(session, "no"));
        _calls.Answer = isRepaired ? _ => Done : _calls.Answer;
        await PassAsync(TimeSpan.FromMinutes(2));
        AssertEnded(end);
    }

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    [InlineData("""{"uuid":null}""")]
    [InlineData("""{"uuid":"of an earlier saga"}""")]
    public async Task A_wrong_signal_neither_approves_nor_blocks(string value)
    {
        await using var session = await BeginInlineAsync("a");
        await _cluster.WriteAsync(
            new EtcdTransaction().Put($"{Signals}1/approval", value).Put(Signals, value), default);
        session.FollowSignals(await _cluster.ReadAsync(EtcdRange.Prefix(Signals), default));
        await StartWaitingAsync(session);
        Assert.Equal(SignalOutcome.Accepted, await SignalAsync(session, "too expensive"));
        AssertEnded("approval: too expensive");
    }

    [Fact]
    public async Task After_a_restore_a_wait_ends_only_when_an_operator_continues_the_saga()
    {
        await using (var first = await BeginInlineAsync("a"))
        {
            await StartWaitingAsync(first);
            await SignalAsync(session: null);
        }

        Expire("a");
        await _cluster.WriteAsync(new EtcdTransaction().Put("/sampan/restored", "today"), default);
        await using var session = await BeginInlineAsync("b");
        await InlineAsync(() => session.TakeOverAsync(["b"], isLast: true));
        await SignalAsync(session);
        await PassAsync(4 * _day);
        Assert.Equal(["withdraw"], _calls.Made);
        await InlineAsync(() => RequestAsync(session, SagaAction.Retry));
        AssertEnded("Succeeded");
    }

    [Theory]
    [InlineData(null, "Succeeded")]
    [InlineData("no", "Undone")]
    public async Task The_step_at_the_end_raises_an_alarm_and_never_changes_the_outcome(string? refusal, string end)
    {
        _calls.Answer = name => name is "close" ? Refused("locked") : Done;
        await using var session = await BeginInlineAsync("a");
        await StartWaitingAsync(session);
        await SignalAsync(session, refusal);
        await PassAsync(TimeSpan.FromMinutes(2));
        Assert.Contains("/sampan/alarms/sagas.transfer.close/1", _cluster.Keys);
        await InlineAsync(() => RequestAsync(session, SagaAction.Undo));
        await InlineAsync(() => RequestAsync(session, SagaAction.Undo, noEffect: true));
        await InlineAsync(() => RequestAsync(session, SagaAction.Resolve));
        AssertEnded(end);
        Assert.Equal(["withdraw", refusal is null ? "deposit" : "withdraw/undo", "close"], _calls.Made.Distinct());
    }

    // Without the context of xUnit, sagas run on this thread. So they have done all they can when the action returns.
    private static async Task InlineAsync(Func<Task> action)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await action();
    }

    private void AssertEnded(string text)
    {
        Assert.Contains(text, _cluster.Find(EndedKey), StringComparison.Ordinal);
        Assert.Equal([EndedKey], _cluster.Keys.Where(key => key.Contains("/1", StringComparison.Ordinal)));
    }

    private Task<SagaSession> BeginInlineAsync(string id) => BeginAsync(id, TaskCreationOptions.None, default);

    private Task PassAsync(TimeSpan duration) => InlineAsync(() =>
    {
        _time.Advance(duration);
        return Task.CompletedTask;
    });

    private Task StartWaitingAsync(SagaSession session, string id = "1", string? tenant = null)
    {
        var record = NewRecord(id, isUndoable: true) with { Tenant = tenant };
        SagaStepRecord[] steps =
        [
            record.Steps[0], new() { Name = "approval", Check = true, Wait = 3 * _day },
            record.Steps[1], new() { Name = "close", Finally = true },
        ];
        return InlineAsync(() => session.StartAsync(id, record with { Steps = steps }, default));
    }

    private async Task<SignalOutcome> SignalAsync(SagaSession? session, string? refusal = null)
    {
        var outcome = await new SignalSender(_cluster, NewContext().Keys)
            .SendAsync("1", "approval", new SagaSignal { Refusal = refusal }, default);
        await InlineAsync(
            async () => session?.FollowSignals(await _cluster.ReadAsync(EtcdRange.Prefix(Signals), default)));
        return outcome;
    }
}
