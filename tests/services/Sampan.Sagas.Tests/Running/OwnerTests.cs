using Sampan.Persistence;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Sagas.Tests.Fixture;

namespace Sampan.Sagas.Tests.Running;

/// <summary>Tests how instances claim and run sagas, with services and a store in memory.</summary>
public sealed partial class OwnerTests : IAsyncLifetime, IAsyncDisposable
{
    private static readonly TimeSpan _day = TimeSpan.FromDays(1);
    private static readonly SagaStepRecord _withdraw = new() { Name = "withdraw", Undo = true };
    private static readonly SagaStepRecord[] _transfer = [_withdraw, new() { Name = "deposit" }];
    private static readonly SagaStepRecord[] _undoable = [_withdraw, new() { Name = "deposit", Undo = true }];

    private readonly SagaWorld _world = new();
    private readonly ScriptedCalls _calls = new();

    public OwnerTests() => _world.Add(_calls);

    private static CallOutcome Done => new(CallResult.Done, string.Empty);

    public Task InitializeAsync() => Task.CompletedTask;

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    public ValueTask DisposeAsync() => _world.DisposeAsync();

    [Fact]
    public async Task A_saga_calls_its_steps_in_order_and_is_remembered_for_its_time()
    {
        await _world.StartAsync(_transfer);
        await AssertEndedAsync(SagaState.Succeeded);

        await _world.PassAsync(30 * _day);
        await _world.StartAsync(_transfer);
        Assert.Equal(["withdraw", "deposit"], _calls.Made);

        await _world.PassAsync(_day);
        Assert.Equal(0, await _world.Store.Storage.CountAsync(KeySpan.Prefix("/sampan/"), default));
    }

    [Fact]
    public async Task An_undo_that_fails_is_retried_and_raises_an_alarm_until_it_succeeds()
    {
        _calls.Answer = name => name switch
        {
            "deposit" => Refused("no"),
            "withdraw/undo" => Unknown("answered 500"),
            _ => Done,
        };

        await _world.StartAsync(_transfer);
        await _world.PassAsync(2);
        Assert.Empty(await _world.ReadAlarmsAsync());
        await _world.PassAsync(1);

        Assert.Equal(
            "answered 500 (saga 1). After a repair: `sampan sagas retry transfer 1`. "
            + "If it was done by hand: `sampan sagas resolve transfer 1 --reason TEXT`",
            (await _world.ReadAlarmsAsync())["sagas.transfer.withdraw.undo/1"]);
        Assert.Equal(["withdraw", "deposit", "withdraw/undo", "withdraw/undo", "withdraw/undo"], _calls.Made);

        _calls.Answer = _ => Done;
        await _world.PassAsync(60);
        await AssertEndedAsync(SagaState.Undone, "deposit: no");
    }

    [Theory]
    [InlineData("Unreached", false)]
    [InlineData("Unknown", true)]
    public async Task After_the_time_limit_all_steps_that_may_have_run_are_undone(string result, bool isUndone)
    {
        _calls.Answer = name => name is "deposit" ? new CallOutcome(Enum.Parse<CallResult>(result), "down") : Done;

        await _world.StartAsync(_undoable);
        await _world.PassAsync(59);
        Assert.False((await _world.ReadAsync()).HasEnded);
        await _world.PassAsync(1);

        await AssertEndedAsync(SagaState.Undone, "deposit: down, for 60 s");
        Assert.Equal(isUndone, _calls.Made.Contains("deposit/undo", StringComparer.Ordinal));
        Assert.Equal(7, _calls.Made.Count(name => name is "deposit"));
    }

    [Fact]
    public async Task An_answer_that_is_lost_neither_repeats_nor_forgets_a_saga()
    {
        var random = new Random(1);
        _world.Fault = () => random.Next(3) == 0 ? (true, random.Next(2) == 0) : default;
        for (var i = 0; i < 40; i++)
        {
            // The caller retries with the same ID.
            while (await Record.ExceptionAsync(() => _world.StartAsync(_transfer, $"{i}")) is { } failure)
            {
                Assert.IsType<EtcdException>(failure);
            }

            await _world.PassAsync(50);
            Assert.Equal(SagaState.Succeeded, (await _world.ReadAsync($"{i}")).State);
        }

        Assert.Equal(40, _calls.Made.Count(name => name is "deposit"));
        Assert.Equal(0, await _world.Store.CountOpenAsync(default));
    }

    [Fact]
    public async Task An_owner_that_was_frozen_beyond_its_claim_changes_nothing()
    {
        _calls.Answer = _ =>
        {
            _calls.Answer = _ => Done;
            _world.Time.Advance(TimeSpan.FromSeconds(16));
            return Refused("too late");
        };

        await _world.StartAsync(_transfer);

        await AssertEndedAsync(SagaState.Succeeded);
        Assert.Equal(["withdraw", "withdraw", "deposit"], _calls.Made);
    }

    [Fact]
    public async Task A_long_call_keeps_its_claim_and_another_instance_continues_after_a_stop()
    {
        var other = new ScriptedCalls();
        _calls.Hangs = (name, _) => name is "deposit";
        await _world.StartAsync(_transfer);
        _world.Add(other);

        await _world.PassAsync(29);
        Assert.Empty(other.Made);
        await _world.RemoveAsync();
        await _world.PassAsync(0);

        Assert.Equal(["deposit"], other.Made);
        await AssertEndedAsync(SagaState.Succeeded);
    }

    [Fact]
    public async Task A_takeover_does_not_restart_the_time_limit()
    {
        _calls.Hangs = (_, _) => true;
        await _world.StartAsync(_transfer);
        await _world.RemoveAsync();
        await _world.PassAsync(60);

        var other =
            new ScriptedCalls { Answer = name => name is "withdraw" ? new(CallResult.Unreached, "down") : Done };
        _world.Add(other);
        await _world.PassAsync(0);

        Assert.Equal(["withdraw", "withdraw/undo"], other.Made);
    }

    [Fact]
    public async Task A_version_that_lacks_a_step_leaves_even_its_own_start_to_one_that_has_it()
    {
        await _world.StartAsync([_withdraw, new() { Name = "new" }]);
        await _world.PassAsync(4);
        Assert.Empty(await _world.ReadAlarmsAsync());
        await _world.PassAsync(2);
        Assert.Contains(
            "the step new is missing",
            (await _world.ReadAlarmsAsync())["sagas.transfer.unknown/1"],
            StringComparison.Ordinal);

        var requests = _world.Requests;
        await _world.PassAsync(_day);
        Assert.InRange(_world.Requests - requests, 0, 10);

        var later = new ScriptedCalls { HasNewStep = true };
        _world.Add(later);
        await _world.PassAsync(0);
        Assert.Empty(_calls.Made);
        Assert.Equal(["withdraw", "new"], later.Made);
        await AssertEndedAsync(SagaState.Succeeded);
    }

    [Fact]
    public async Task Only_a_start_from_an_outbox_replaces_an_undone_saga()
    {
        _calls.Answer = _ => Refused("no funds");
        await _world.StartAsync(_transfer);
        _calls.Answer = _ => Done;

        await _world.StartAsync(_transfer);
        await AssertEndedAsync(SagaState.Undone, "withdraw: no funds");
        await _world.StartAsync(_transfer, isOfOutbox: true);
        await _world.StartAsync(_transfer, isOfOutbox: true);

        await AssertEndedAsync(SagaState.Succeeded);
        Assert.Equal(["withdraw", "withdraw", "deposit"], _calls.Made);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_record_whose_entry_a_rescue_has_lost_is_not_forgotten(bool hasEarlierEntry)
    {
        _calls.Answer = _ => Unknown("down");
        await _world.StartAsync(_transfer);
        var keys = _world.Store.Keys;
        var lost = KeyOperation.Delete(keys.EntryOf("1", await _world.ReadAsync()) ?? string.Empty);
        var earlier = KeyOperation.Put($"{keys.IndexIn(SagaKeys.BucketOf("1"))}000000000001/1", []);
        await _world.Store.Storage.WriteAsync(hasEarlierEntry ? [lost, earlier] : [lost], default);

        _world.Cluster.Restored = "today";
        await (hasEarlierEntry ? Task.CompletedTask : _world.RestoreAsync("today"));
        await _world.PassAsync(10);

        Assert.Equal(["sagas.transfer.restored/1"], (await _world.ReadAlarmsAsync()).Keys);
        Assert.Equal(1, await _world.Store.CountOpenAsync(default));
    }

    [Fact]
    public void One_tenant_cannot_take_all_room_of_an_instance()
    {
        var running = _world.Add(_calls).Running;

        Assert.Equal([3000, 1000, 0], ((string[])["acme", "globex", "initech"]).Select(
            tenant => Enumerable.Range(0, 5000).Count(_ => running.TryReserve(new() { Tenant = tenant }))));
    }

    [Theory]
    [InlineData(-1, "Repeat")]
    [InlineData(0, "Replace")]
    public void A_start_that_precedes_the_decision_of_a_person_replaces_nothing(int seconds, string decision)
    {
        var now = _world.Time.GetUtcNow();
        var undone = new SagaRecord { Uuid = "1", State = SagaState.Undone };
        var start = new SagaRecord { Uuid = "2", At = now.AddSeconds(seconds) };
        SagaRecord[] stopped =
            [undone with { CanceledAt = now }, undone with { Operator = new() { Action = SagaAction.Undo, At = now } }];

        Assert.All(
            stopped,
            one => Assert.Equal(decision, $"{StartRules.Decide(one, start, isOfOutbox: true, hasSameInput: true)}"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("[]")]
    [InlineData("""{"uuid":null,"steps":null}""")]
    [InlineData("""{"uuid":"1","steps":[null],"input":1}""")]
    [InlineData("""{"uuid":"1","steps":[{"name":"deposit"}],"position":7,"input":1}""")]
    public async Task A_value_that_is_no_saga_blocks_only_its_ID(string value)
    {
        var keys = _world.Store.Keys;
        var index = keys.IndexIn(SagaKeys.BucketOf("1"));
        string[] wrong = [keys.RecordOf("1"), $"{index}000000000001/1", $"{index}0", $"{index}000000000001/"];
        await _world.Store.Storage.WriteAsync([.. wrong.Select(key => KeyOperation.Put(key, value))], default);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => _world.StartAsync(_transfer));
        await _world.StartAsync(_transfer, "2");
        await _world.PassAsync(_day);

        Assert.Contains($"{wrong[0]}", error.Message, StringComparison.Ordinal);
        Assert.Contains("not a saga", error.Message, StringComparison.Ordinal);
        Assert.Equal(["withdraw", "deposit"], _calls.Made);
    }

    [Fact]
    public async Task An_alarm_has_a_short_reason_and_a_command_that_is_safe_to_paste()
    {
        _calls.Answer = name => name is "deposit" ? Unknown($"\u001b[2J{new string('x', 1_000_000)}") : Done;

        await _world.StartAsync(_transfer, "1; reboot");
        await _world.PassAsync(3);

        Assert.Equal(PlainText.LengthMax, (await _world.ReadAsync("1; reboot")).Error?.Length);
        Assert.Equal(
            $" [2J{new string('x', 193)}... (saga 1; reboot). After a repair: `sampan sagas retry transfer ID`. "
            + "If it has no effect and cannot succeed: `sampan sagas refuse transfer ID --reason TEXT`",
            (await _world.ReadAlarmsAsync())["sagas.transfer.deposit/1; reboot"]);
    }

    private static CallOutcome Refused(string reason) => new(CallResult.Refused, reason);

    private static CallOutcome Unknown(string reason) => new(CallResult.Unknown, reason);

    // A finished saga has neither an alarm nor an entry in the index.
    private async Task AssertEndedAsync(SagaState state, string? reason = null)
    {
        var record = await _world.ReadAsync();
        Assert.Equal((state, reason), (record.State, record.Reason));
        Assert.Empty(await _world.ReadAlarmsAsync());
        Assert.Equal(0, await _world.Store.CountOpenAsync(default));
    }
}
