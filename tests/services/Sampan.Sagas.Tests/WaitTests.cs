using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace Sampan.Sagas.Tests;

/// <summary>Tests waits, cancellations and lists as users do: with a <see cref="SagaTester"/>.</summary>
public sealed class WaitTests
{
    private static readonly TimeSpan _day = TimeSpan.FromDays(1);

    private readonly ConcurrentQueue<string> _calls = new();

    [Fact]
    public async Task A_payout_waits_for_its_settlement_after_the_pivot_and_gets_its_value()
    {
        await using var test = Create(saga => saga.Step<Reserve>("reserve").Step<Pay>("pay")
            .WaitFor<Settlement>("settled", 3 * _day).Step<Book>("book"));
        var payout = test.Saga<int>();

        Assert.Equal("settled", (await payout.RunAsync(30, "1")).WaitingFor);
        Assert.False(await payout.CancelAsync("1", "too late"));
        await test.AdvanceAsync(40 * _day);

        var (name, text) = Assert.Single(await test.ReadAlarmsAsync());
        Assert.Equal("sagas.pay.settled", name);
        Assert.StartsWith("no signal within 3.00:00:00 (saga 1).", text, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentException>(() => payout.SignalAsync("1", "settled"));
        await Assert.ThrowsAsync<ArgumentException>(() => payout.SignalAsync("1", "settled", 7));
        Assert.Equal(SignalOutcome.Accepted, await payout.SignalAsync("1", "settled", new Settlement("A7")));

        var result = await payout.WaitAsync("1");
        Assert.Equal(new Settlement("A7"), result?.Results.Get<Settlement>("settled"));
        Assert.Equal(["reserve 30", "pay 30", "book A7"], _calls);
        Assert.Equal(SignalOutcome.Accepted, await payout.SignalAsync("1", "settled", new Settlement("A7")));
        Assert.Equal(SignalOutcome.Conflict, await payout.SignalAsync("1", "settled", new Settlement("B8")));
        Assert.Empty(await test.ReadAlarmsAsync());
    }

    [Fact]
    public async Task A_timeout_can_continue_and_a_delay_lasts_for_a_year()
    {
        await using var test = Create(saga => saga.Step<Pay>("pay").Delay("year", 365 * _day)
            .WaitFor<Settlement>("settled", _day).ContinueOnTimeout().Step<Book>("book"));
        var begin = test.Time.GetUtcNow();

        Assert.Equal("year", (await test.Saga<int>().RunAsync(30, "1")).WaitingFor);
        await Assert.ThrowsAsync<ArgumentException>(() => test.Saga<int>().SignalAsync("1", "year"));

        Assert.Equal(SagaState.Succeeded, (await test.Saga<int>().WaitAsync("1"))?.State);
        Assert.Equal(366 * _day, test.Time.GetUtcNow() - begin);
        Assert.Equal(["pay 30", "book timeout"], _calls);
        Assert.Equal(SignalOutcome.TooLate, await test.Saga<int>().SignalAsync("1", "settled", new Settlement("A7")));
    }

    [Fact]
    public async Task A_canceled_saga_is_undone_and_takes_no_signal()
    {
        await using var test = Create(saga => saga.Step<Reserve>("reserve").WaitFor("ok", _day).Step<Pay>("pay"));
        var saga = test.Saga<int>();
        await saga.RunAsync(30, "1");

        Assert.True(await saga.CancelAsync("1", "changed her mind"));
        Assert.Equal(SignalOutcome.TooLate, await saga.SignalAsync("1", "ok"));

        var result = await saga.WaitAsync("1");
        Assert.Equal((SagaState.Undone, "canceled: changed her mind"), (result?.State, result?.Reason));
        Assert.Equal(["reserve 30", "release 30"], _calls);
        Assert.True(await saga.CancelAsync("1", "again"));
        Assert.False(await saga.CancelAsync("2", "unknown"));
        Assert.Null(await saga.WaitAsync("2"));
    }

    [Fact]
    public async Task A_wait_for_a_saga_that_cannot_end_fails_with_its_alarm()
    {
        await using var test = Create(saga => saga.Step<Pay>("pay").WaitFor("settled", _day));
        await test.Saga<int>().RunAsync(30, "1");

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => test.Saga<int>().WaitAsync("1"));

        Assert.Contains("sagas.pay.settled: no signal within", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lists_have_each_saga_once_while_the_sagas_continue()
    {
        await using var test = Create(saga => saga.Step<Pay>("pay").WaitFor("a", _day).WaitFor("b", 9 * _day));
        var saga = test.Saga<int>();
        var ids = Enumerable.Range(0, 300).Select(i => $"{i}").ToList();
        foreach (var id in ids)
        {
            await saga.RunAsync(30, id);
        }

        var signals = new Queue<string>(ids.Skip(10));
        Assert.Equal(ids.Order(), (await ListAsync(SagaSelection.Open)).Order());
        await test.AdvanceAsync(_day);
        var failing = ids.Take(10).Concat(signals).Order().ToList();
        signals.Clear();
        Assert.Equal(failing, (await ListAsync(SagaSelection.Failing)).Order());

        foreach (var id in ids[10..30])
        {
            await saga.SignalAsync(id, "b");
            await test.AdvanceAsync(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(ids[10..30].AsEnumerable().Reverse(), await ListAsync(SagaSelection.Finished));

        async Task<List<string>> ListAsync(SagaSelection selection)
        {
            List<string> listed = [];
            string? position = null;
            do
            {
                var page = await saga.ListAsync(selection, position, count: 7);
                listed.AddRange(page.Sagas.Select(one => one.Id));
                position = page.Next;
                await (signals.TryDequeue(out var id) ? saga.SignalAsync(id, "a") : Task.CompletedTask);
                await test.AdvanceAsync(TimeSpan.Zero);
            }
            while (position is not null);
            return listed;
        }
    }

    [Fact]
    public async Task A_list_shows_a_tenant_neither_the_sagas_nor_the_IDs_of_others()
    {
        await using var test = new SagaTester(services => services.AddTenants(_ => null)
            .AddSaga<int>("pay", saga => saga.WaitFor("a", _day)));
        var (saga, tenants) = (test.Saga<int>(), test.Services.GetRequiredService<CurrentTenant>());
        foreach (var id in Enumerable.Range(0, 40))
        {
            var tenant = id % 10 == 0 ? "acme" : "globex";
            using var entered = tenants.Enter(tenant);
            await saga.RunAsync(30, $"{tenant}-{id}");
        }

        using var acme = tenants.Enter("acme");
        foreach (var selection in (SagaSelection[])[SagaSelection.Open, SagaSelection.Finished])
        {
            List<SagaPage> pages = [await saga.ListAsync(selection, count: 3)];
            while (pages[^1].Next is { } next)
            {
                Assert.Contains("acme", next, StringComparison.Ordinal);
                pages.Add(await saga.ListAsync(selection, next, count: 3));
            }

            var ids = pages.SelectMany(page => page.Sagas).Select(one => one.Id);
            Assert.Equal(["acme-0", "acme-10", "acme-20", "acme-30"], ids.Order());
            await test.AdvanceAsync(_day);
        }
    }

    private SagaTester Create(Action<SagaBuilder<int>> steps) =>
        new(services => services.AddSingleton(_calls).AddSaga("pay", steps));

    private sealed record Settlement(string Reference);

    private sealed class Reserve(ConcurrentQueue<string> calls) : IUndoableStep<int>
    {
        public Task<SagaAnswer> RunAsync(int input, SagaCall call, CancellationToken stop) => Add($"reserve {input}");

        public Task<SagaAnswer> UndoAsync(int input, SagaCall call, CancellationToken stop) => Add($"release {input}");

        private Task<SagaAnswer> Add(string text)
        {
            calls.Enqueue(text);
            return Task.FromResult(SagaAnswer.Done);
        }
    }

    private sealed class Pay(ConcurrentQueue<string> calls) : ISagaStep<int>
    {
        public Task<SagaAnswer> RunAsync(int input, SagaCall call, CancellationToken stop)
        {
            calls.Enqueue($"pay {input}");
            return Task.FromResult(SagaAnswer.Done);
        }
    }

    private sealed class Book(ConcurrentQueue<string> calls) : ISagaStep<int>
    {
        public Task<SagaAnswer> RunAsync(int input, SagaCall call, CancellationToken stop)
        {
            var results = call.Results;
            calls.Enqueue(results.HasTimedOut("settled")
                ? "book timeout"
                : $"book {results.Get<Settlement>("settled").Reference}");
            return Task.FromResult(SagaAnswer.Done);
        }
    }
}
