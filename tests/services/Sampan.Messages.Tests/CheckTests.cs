using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Sampan.TestSupport;
using static Sampan.Messages.Tests.MessageApp;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: messages and sagas refuse likely mistakes without any setting.</summary>
[Trait("Level", "Slow")]
public sealed class CheckTests(SharedQueue queue) : IClassFixture<SharedQueue>
{
    private readonly string _name = $"pay-{Guid.NewGuid():N}";

    [Theory]
    [InlineData(null, true)]
    [InlineData("staging-", false)]
    [InlineData("", false)]
    public async Task A_sender_with_another_root_must_choose_its_topics(string? prefix, bool isRefused)
    {
        var refusal = await Record.ExceptionAsync(async () =>
        {
            await using var app = await StartAsync(
                queue, services => services.AddMessageSender(), environment: ("/staging", prefix));
        });

        Assert.Equal(isRefused ? true : null, refusal?.Message.Contains("TopicPrefix is missing"));
    }

    [Fact]
    public async Task The_only_handler_gets_untyped_messages_but_no_other_type()
    {
        await using var app = await StartAsync(queue, services => services.AddMessageHandler<Order, Handler>(_name));

        await app.Sender.SendAsync(_name, new Refund("ann", 1), key: null, default);
        await app.Sender.SendAsync(_name, new { Customer = "ann", Number = 2 }, "ann", default);

        Assert.Equal(2, (await app.HandledAsync(1))[0].Value.Number);
        var error = (await queue.ReadAsync($"{_name}.shop.dead", 1))[0].Headers.GetLastBytes("sampan-error");
        Assert.Contains("[MessageType(\"CheckTests.Refund\")]", Encoding.UTF8.GetString(error));
    }

    [Fact]
    public async Task A_handler_whose_type_JSON_cannot_read_does_not_start()
    {
        Assert.Contains("loses the value of Money.Amount", await RefusalAsync<Money>());
        Assert.Contains("cannot create IComparable", await RefusalAsync<IComparable>());

        async Task<string> RefusalAsync<T>() => (await Assert.ThrowsAsync<InvalidOperationException>(
            () => StartAsync(queue, one => one.AddMessageHandler<T, IMessageHandler<T>>(_name))))
            .Message;
    }

    [Fact]
    public async Task A_saga_refuses_a_partial_input_and_remembers_an_ID_for_30_days()
    {
        await using var app = await StartAsync(
            queue, one => one.AddMessageSender().AddSaga<Change>(_name, saga => saga.Send(_name)));
        var saga = app.Services.GetRequiredService<Saga<Change>>();

        await Assert.ThrowsAsync<ArgumentException>(() => saga.StartAsync(new Refund("ann", 1)));
        await saga.RunAsync(new("ann"), "17");

        var store = saga.Host.Context.Store;
        var stored = await store.Storage.ReadAsync(store.Keys.RecordOf("17"), default);
        var ended = (await store.ReadAsync("17", default)).Record?.EndedAt;
        Assert.Equal(30, (stored?.ExpiresAt - ended)?.Days);
    }

    [Fact]
    public async Task A_new_version_names_the_added_steps_that_an_open_saga_skips()
    {
        var day = TimeSpan.FromDays(1);
        await using (var old = await StartAsync(queue, one => one.AddSaga<int>(_name, saga => saga.WaitFor("a", day))))
        {
            await old.Services.GetRequiredService<Saga<int>>().StartAsync(900, "17");
        }

        await using var app = await StartAsync(queue, services => services.AddSaga<int>(_name, saga => saga
            .WaitFor("a", day)
            .WaitFor("manager", day).When(amount => amount > 500)
            .WaitFor("board", day).When(amount => amount > 5000)
            .WaitFor("audit", day)));
        await app.Services.GetRequiredService<Saga<int>>().SignalAsync("17", "a");

        Assert.EndsWith("skips them: manager, audit", (await app.Log.WhenAsync("17 began before")).TrimEnd());
    }

    private record Change(string Customer);

    private sealed record Refund(string Customer, int Number) : Change(Customer);

    private readonly struct Money(long amount)
    {
        public long Amount { get; } = amount;
    }
}
