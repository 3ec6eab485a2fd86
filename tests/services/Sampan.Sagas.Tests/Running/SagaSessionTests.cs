using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Running;
using Sampan.Sagas.Tests.Fixture;
using Sampan.Testing;
using Sampan.TestSupport;

namespace Sampan.Sagas.Tests.Running;

/// <summary>Tests how instances execute sagas, with services and a cluster in memory.</summary>
public sealed partial class SagaSessionTests
{
    private static readonly TimeSpan _day = TimeSpan.FromDays(1);

    private readonly AlarmKeys _alarms = new("/sampan");
    private readonly ManualTime _time = new();
    private readonly MemoryCluster _cluster = new();
    private readonly ScriptedCalls _calls = new();

    [Fact]
    public async Task A_saga_calls_its_steps_in_order_and_keeps_only_the_result()
    {
        await using var session = await BeginAsync("a");
        var result = await EndedAsync(await StartAsync(session));
        Assert.Equal(SagaState.Succeeded, result.State);
        Assert.Equal(["withdraw", "deposit"], _calls.Made);
        Assert.Equal(["/sampan/sagas/transfer/ended/1", "/sampan/sagas/transfer/instances/a"], _cluster.Keys);
    }

    [Fact]
    public async Task A_refused_step_undoes_the_earlier_ones()
    {
        _calls.Answer = name => name is "deposit" ? Refused("no such account") : Done;
        await using var session = await BeginAsync("a");
        var result = await EndedAsync(await StartAsync(session));
        Assert.Equal((SagaState.Undone, "deposit: no such account"), (result.State, result.Reason));
        Assert.Equal(["withdraw", "deposit", "withdraw/undo"], _calls.Made);
    }

    [Fact]
    public async Task An_undo_that_fails_is_repeated_and_raises_an_alarm_until_it_succeeds()
    {
        var isRepaired = false;
        _calls.Answer = name => name switch
        {
            "deposit" => Refused("no"),
            "withdraw/undo" when !isRepaired => new CallOutcome(CallResult.Unknown, "answered 500"),
            _ => Done,
        };
        await using var session = await BeginAsync("a");
        var owner = await StartAsync(session);
        var settled = await EndedAsync(owner);
        Assert.Equal((SagaState.Undoing, "deposit: no"), (settled.State, settled.Reason));
        Assert.Equal(
            "answered 500 (saga 1). After a repair: `sampan sagas retry transfer 1`. "
            + "If it was done by hand: `sampan sagas resolve transfer 1 --reason TEXT`",
            _cluster.Find("/sampan/alarms/sagas.transfer.withdraw.undo/1"));
        Assert.Equal(3, _calls.Made.Count(name => string.Equals(name, "withdraw/undo", StringComparison.Ordinal)));

        isRepaired = true;
        await UntilAsync(() => _cluster.Find("/sampan/sagas/transfer/ended/1") is not null);
        Assert.Null(_cluster.Find("/sampan/alarms/sagas.transfer.withdraw.undo/1"));
        Assert.Contains("\"Undone\"", _cluster.Find("/sampan/sagas/transfer/ended/1"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Unreached", "deposit/undo", false)]
    [InlineData("Unknown", "deposit/undo", true)]
    public async Task After_the_time_limit_all_steps_that_may_have_run_are_undone(
        string result, string undo, bool isUndone)
    {
        _calls.Answer = name => string.Equals(name, "deposit", StringComparison.Ordinal)
            ? new CallOutcome(Enum.Parse<CallResult>(result), "no answer")
            : Done;
        await using var session = await BeginAsync("a");
        var ended = await EndedAsync(await StartAsync(session, isUndoable: true));
        Assert.Equal((SagaState.Undone, "deposit: no answer, for 60 s"), (ended.State, ended.Reason));
        Assert.Equal(isUndone, _calls.Made.Contains(undo, StringComparer.Ordinal));
        Assert.Contains("withdraw/undo", _calls.Made);
    }

    [Fact]
    public async Task The_last_millisecond_of_the_time_limit_has_one_call()
    {
        _calls.Answer = name =>
        {
            if (_calls.Made.Count == 1)
            {
                _time.Advance(TimeSpan.FromMicroseconds(500));
            }

            return name is "withdraw" && _calls.Made.Count < 1_000
                ? new CallOutcome(CallResult.Unreached, "no answer")
                : Done;
        };
        await using var session = await BeginAsync("a");
        await EndedAsync(await StartAsync(session));
        Assert.InRange(_calls.Made.Count, 6, 9);
    }

    [Fact]
    public async Task An_answer_that_is_lost_repeats_neither_a_step_nor_a_saga()
    {
        var random = new Random(1);
        await using var session = await BeginAsync("a");
        _cluster.Fault = _ => random.Next(2) == 0 ? (true, random.Next(2) == 0) : default;
        for (var i = 0; i < 20; i++)
        {
            try
            {
                await EndedAsync(await StartAsync(session, id: $"{i}"));
            }
            catch (EtcdException)
            {
                // The saga can be stored, and is found by the next takeover.
            }
        }

        // A takeover fails if it cannot fence the starts without an answer. The host then retries it.
        Task<bool> takeover;
        do
        {
            takeover = session.TakeOverAsync(["a"], isLast: true);
            await _time.AdvanceUntilAsync(Task.WhenAny(takeover), _day);
        }
        while (takeover.Exception?.InnerException is EtcdException);

        Assert.True(await takeover);
        await UntilAsync(() => !_cluster.Keys.Any(key => key.Contains("/open/", StringComparison.Ordinal)));
        Assert.All(
            _cluster.Keys.Where(key => key.Contains("/ended/", StringComparison.Ordinal)),
            key => Assert.Contains("\"Succeeded\"", _cluster.Find(key), StringComparison.Ordinal));
        var sagas = _cluster.Keys.Count(key => key.Contains("/ended/", StringComparison.Ordinal));
        Assert.Equal(sagas, _calls.Made.Count(name => string.Equals(name, "deposit", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_start_that_cannot_be_fenced_is_reported()
    {
        using var log = new TestSupport.LogLines();
        var fence = new StartFence(NewContext() with { Logger = log.CreateLogger("sagas") }, "a", 0, lease: 0);
        _cluster.Fault = _ => (true, false);
        await Assert.ThrowsAsync<EtcdException>(() => fence.CreateAsync("1", NewRecord("1", false), [], default));
        await Assert.ThrowsAsync<EtcdException>(() => fence.EnsureAsync(default));
        Assert.Contains("can run twice", Assert.Single(log.All), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_instance_continues_with_the_step_that_may_have_run()
    {
        using var crash = new CancellationTokenSource();
        _calls.Answer = name =>
        {
            if (string.Equals(name, "deposit", StringComparison.Ordinal) && !crash.IsCancellationRequested)
            {
                crash.Cancel();
                return new CallOutcome(CallResult.Unknown, "killed");
            }

            return Done;
        };
        await using var first = await BeginAsync("a", crash.Token);
        await EndedAsync(await StartAsync(first));
        await using var second = await BeginAsync("b");
        Assert.True(await second.TakeOverAsync(["a", "b"], isLast: false));
        Assert.Equal(["withdraw", "deposit"], _calls.Made);

        Expire("a");
        Assert.True(await second.TakeOverAsync(["b"], isLast: false));
        await UntilAsync(() => _cluster.Find("/sampan/sagas/transfer/ended/1") is not null);
        Assert.Equal(["withdraw", "deposit", "deposit"], _calls.Made);
    }

    [Fact]
    public async Task A_takeover_returns_to_a_saga_whose_ID_was_just_requested()
    {
        using var crash = new CancellationTokenSource();
        _calls.Answer = _ =>
        {
            crash.Cancel();
            return Done;
        };
        await using var first = await BeginAsync("a", crash.Token);
        await EndedAsync(await StartAsync(first));
        await using var second = await BeginAsync("b");
        Expire("a");
        _calls.Answer = _ => Done;
        Task<bool>? takeover = null;
        _cluster.Fault = transaction =>
        {
            // The request for the known ID has not been answered yet.
            _cluster.Fault = _ => default;
            takeover = second.TakeOverAsync(["b"], isLast: false);
            return default;
        };
        Assert.Null((await second.StartAsync("1", NewRecord("1", isUndoable: false), default)).Owner);
        Assert.True(await Assert.IsType<Task<bool>>(takeover, exactMatch: false));
        await second.Orphaned.WaitAsync(default);
        await second.TakeOverAsync(["b"], isLast: true);
        await UntilAsync(() => _cluster.Find("/sampan/sagas/transfer/ended/1") is not null);
    }

    [Fact]
    public async Task A_former_owner_changes_nothing()
    {
        await using var first = await BeginAsync("a");
        await using var second = await BeginAsync("b");
        _calls.Answer = name =>
        {
            if (_calls.Made.Count == 1)
            {
                // The first instance was paused, and its key expired.
                Expire("a");
            }

            return Done;
        };
        await EndedAsync(await StartAsync(first));
        Assert.Equal(["withdraw"], _calls.Made);
        await second.TakeOverAsync(["b"], isLast: false);
        await UntilAsync(() => _cluster.Find("/sampan/sagas/transfer/ended/1") is not null);
        Assert.Equal(["withdraw", "withdraw", "deposit"], _calls.Made);
    }

    [Fact]
    public async Task The_next_session_of_a_process_replaces_a_key_that_could_not_be_deleted()
    {
        var context = NewContext();
        await using var first = await SagaSession.OpenAsync(context, _alarms, lease: 10, number: 1, default);
        await using var second = await SagaSession.OpenAsync(context, _alarms, lease: 10, number: 2, default);
        Assert.Equal(["/sampan/sagas/transfer/instances/a-2"], _cluster.Keys);
    }

    [Fact]
    public async Task An_instance_that_has_just_started_keeps_its_sagas()
    {
        _calls.Answer = _ => new CallOutcome(CallResult.Unknown, "answered 500");
        await using var first = await BeginAsync("a");
        await StartAsync(first);
        await using var second = await BeginAsync("b");

        // This list is older than the first instance.
        await second.TakeOverAsync(["b"], isLast: true);
        Assert.Null(second.Find("1"));
        Assert.Contains("\"owner\":\"a\"", _cluster.Find("/sampan/sagas/transfer/open/1"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_saga_of_a_restored_backup_waits_for_an_operator()
    {
        using var crash = new CancellationTokenSource();
        _calls.Answer = _ =>
        {
            crash.Cancel();
            return Done;
        };
        await using var first = await BeginAsync("a", crash.Token);
        await EndedAsync(await StartAsync(first));
        Expire("a");
        await _cluster.WriteAsync(new EtcdTransaction().Put("/sampan/restored", "2026-12-22"), default);
        _calls.Answer = _ => Done;
        await using var second = await BeginAsync("b");
        await second.TakeOverAsync(["b"], isLast: false);
        Assert.Equal(["withdraw"], _calls.Made);
        Assert.NotNull(_cluster.Find("/sampan/alarms/sagas.transfer.restored/1"));

        await RequestAsync(second, SagaAction.Retry);
        await UntilAsync(() => _cluster.Find("/sampan/sagas/transfer/ended/1") is not null);
        Assert.Equal(["withdraw", "withdraw", "deposit"], _calls.Made);
        Assert.Null(_cluster.Find("/sampan/alarms/sagas.transfer.restored/1"));
        Assert.Contains("\"by\":\"ann\"", _cluster.Find("/sampan/sagas/transfer/ended/1"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Undo", "Undone", "withdraw,withdraw/undo")]
    [InlineData("Resolve", "Succeeded", "withdraw,deposit")]
    public async Task An_operator_undoes_or_resolves_a_saga(string action, string state, string calls)
    {
        _calls.Answer = name => string.Equals(name, "withdraw", StringComparison.Ordinal)
            ? new CallOutcome(CallResult.Unknown, "answered 500")
            : Done;
        await using var session = await BeginAsync("a");
        await StartAsync(session);
        await Poll.UntilAsync(() => _calls.Made.Count > 0);
        await RequestAsync(session, Enum.Parse<SagaAction>(action));
        await UntilAsync(() => _cluster.Find("/sampan/sagas/transfer/ended/1") is not null);
        Assert.Equal(calls.Split(','), _calls.Made.Distinct(StringComparer.Ordinal));
        var result = _cluster.Find("/sampan/sagas/transfer/ended/1");
        Assert.Contains($"\"{state}\"", result, StringComparison.Ordinal);
        Assert.Contains("\"reason\":\"the bank called\"", result, StringComparison.Ordinal);
        Assert.Null(_cluster.Find("/sampan/sagas/transfer/requests/1"));
    }

    [Fact]
    public async Task Only_the_call_that_the_operator_saw_is_resolved()
    {
        await using var session = await BeginAsync("a");
        _calls.Answer = name =>
        {
            if (string.Equals(name, "withdraw", StringComparison.Ordinal))
            {
                // It succeeds while the operator writes the request. The cluster in memory answers at once.
                _ = RequestAsync(session, SagaAction.Resolve, call: name);
            }

            return Done;
        };
        Assert.Equal(SagaState.Succeeded, (await EndedAsync(await StartAsync(session))).State);
        Assert.Equal(["withdraw", "deposit"], _calls.Made);
        Assert.Contains(
            "\"refused\":true", _cluster.Find("/sampan/sagas/transfer/ended/1"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restored_saga_still_waits_after_a_request_that_is_not_possible()
    {
        using var crash = new CancellationTokenSource();
        _calls.Answer = name =>
        {
            if (string.Equals(name, "deposit", StringComparison.Ordinal))
            {
                crash.Cancel();
            }

            return Done;
        };
        await using var first = await BeginAsync("a", crash.Token);
        await EndedAsync(await StartAsync(first));
        Expire("a");
        await _cluster.WriteAsync(new EtcdTransaction().Put("/sampan/restored", "2026-12-22"), default);
        await using var second = await BeginAsync("b");
        await second.TakeOverAsync(["b"], isLast: false);
        await RequestAsync(second, SagaAction.Undo);
        await Poll.UntilAsync(() => _cluster.Find("/sampan/sagas/transfer/requests/1") is null);
        Assert.NotNull(_cluster.Find("/sampan/alarms/sagas.transfer.restored/1"));
        Assert.Equal(["withdraw", "deposit"], _calls.Made);

        await RequestAsync(second, SagaAction.Retry);
        await UntilAsync(() => _cluster.Find("/sampan/sagas/transfer/ended/1") is not null);
        Assert.Equal(["withdraw", "deposit", "withdraw", "deposit"], _calls.Made);
    }

    [Fact]
    public async Task Values_that_are_no_sagas_change_nothing()
    {
        await using var session = await BeginAsync("a");
        string[] wrong =
        [
            "", "null", "[]", "{}", "{\"uuid\":null,\"steps\":null}", "{\"uuid\":\"1\",\"steps\":[null],\"input\":1}",
            "{\"uuid\":\"1\",\"steps\":[{\"name\":\"deposit\"}],\"position\":7,\"input\":1}",
            "{\"uuid\":\"1\",\"steps\":[{\"name\":\"new\"}],\"input\":1}",
            "{\"uuid\":\"1\",\"steps\":[{\"name\":\"deposit\"}],\"input\":1,\"format\":4}",
        ];
        for (var i = 0; i < wrong.Length; i++)
        {
            await _cluster.WriteAsync(
                new EtcdTransaction().Put($"/sampan/sagas/transfer/open/wrong-{i}", wrong[i]), default);
        }

        await session.TakeOverAsync(["a"], isLast: true);
        Assert.Equal(SagaState.Succeeded, (await EndedAsync(await StartAsync(session))).State);
        Assert.Equal(wrong.Length, _cluster.Keys.Count(key => key.Contains("/open/", StringComparison.Ordinal)));
        Assert.Equal(["withdraw", "deposit"], _calls.Made);

        // Only the two sagas that a later version has written need a person.
        Assert.Equal(
            ["/sampan/alarms/sagas.transfer.unknown/wrong-7", "/sampan/alarms/sagas.transfer.unknown/wrong-8"],
            _cluster.Keys.Where(key => key.Contains("/alarms/", StringComparison.Ordinal)));
    }

    private static CallOutcome Done => new(CallResult.Done, string.Empty);

    private static CallOutcome Refused(string reason) => new(CallResult.Refused, reason);

    private Task<SagaSession> BeginAsync(string id, CancellationToken lost = default) =>
        BeginAsync(id, TaskCreationOptions.RunContinuationsAsynchronously, lost);

    private async Task<SagaSession> BeginAsync(string id, TaskCreationOptions continuations, CancellationToken lost)
    {
        var written = await _cluster.WriteAsync(
            new EtcdTransaction().Put($"/sampan/sagas/transfer/instances/{id}", id, revision: 0), default);
        var context = NewContext() with { Continuations = continuations };
        return new SagaSession(context, _alarms, id, written.Revision, lease: 0, restored: null, lost);
    }

    private SagaContext NewContext() => new(
        new SagaKeys("/sampan", "transfer"),
        _cluster,
        _calls,
        TimeLimit: TimeSpan.FromMinutes(1),
        KeepResults: TimeSpan.FromHours(1),
        _time,
        NullLogger.Instance);

    private async Task<SagaOwner> StartAsync(SagaSession session, string id = "1", bool isUndoable = false)
    {
        var start = await session.StartAsync(id, NewRecord(id, isUndoable), default);
        return Assert.IsType<SagaOwner>(start.Owner);
    }

    private SagaRecord NewRecord(string id, bool isUndoable) => new()
    {
        Uuid = $"uuid-{id}",
        Steps = [new() { Name = "withdraw", Undo = true }, new() { Name = "deposit", Undo = isUndoable }],
        Input = JsonSerializer.SerializeToElement(30),
        At = _time.GetUtcNow(),
    };

    // The session of an instance ends.
    private void Expire(string instance) => _cluster.Delete($"/sampan/sagas/transfer/instances/{instance}");

    private async Task RequestAsync(
        SagaSession session, SagaAction action, string? call = null, bool noEffect = false)
    {
        const string Key = "/sampan/sagas/transfer/requests/1";
        var request = new SagaRequest
        {
            Action = action,
            NoEffect = noEffect,
            By = "ann",
            Reason = "the bank called",
            Call = call,
        };
        await _cluster.WriteAsync(
            new EtcdTransaction().Put(Key, JsonSerializer.Serialize(request, SagaJson.Readable.SagaRequest)), default);
        session.Follow(await _cluster.ReadAsync(EtcdRange.Key(Key), default));
    }

    private async Task<SagaResult> EndedAsync(SagaOwner owner)
    {
        await _time.AdvanceUntilAsync(owner.Settled, _day);
        return await owner.Settled;
    }

    private async Task UntilAsync(Func<bool> isTrue)
    {
        var seen = Poll.UntilAsync(isTrue);
        await _time.AdvanceUntilAsync(seen, _day);
        await seen;
    }
}
