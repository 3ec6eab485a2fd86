using System.Diagnostics;
using System.Diagnostics.Metrics;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messaging;
using Sampan.Outbox;
using Sampan.Testing;
using Sampan.TestSupport;
using Sampan.Transactional;
using static Sampan.Messaging.FailureRules;

namespace Sampan.Messages.Tests;

/// <summary>What follows a failed attempt. No exception is discarded.</summary>
public sealed class MessageDeliveryTests : IDisposable, ISkippedMessages
{
    private readonly ManualTime _time = new();
    private readonly LogLines _log = new();
    private readonly ActivitySource _activities = new("test");
    private readonly Meter _meter = new("test");
    private readonly ServiceProvider _services = new ServiceCollection().AddMessaging().BuildServiceProvider();
    private readonly ConsumeResult<byte[]?, byte[]?> _received = new() { Topic = "t", Message = new() { Key = [1] } };
    private readonly Stalls _stalls;
    private Exception? _sendFailure;

    public MessageDeliveryTests() => _stalls = new Stalls(_time);

    [Fact]
    public void Only_a_rejection_lets_an_ordered_key_continue()
    {
        // The columns are the retries Refused, UsedUp and Left. D is a dead letter, T the topic for retries.
        (Cause Cause, string Ordered, string Unordered)[] table =
        [
            (Cause.Rejected, "DDD", "DDD"),
            (Cause.Unreadable, "---", "DDD"),
            (Cause.Thrown, "D--", "DDT"),
            (Cause.Suspended, "---", "TTT"),
        ];

        Assert.Equal(Enum.GetValues<Cause>(), table.Select(row => row.Cause));
        foreach (var (cause, ordered, unordered) in table)
        {
            Assert.Equal(ordered, StepsOf(cause, isOrdered: true, canCopy: true));
            Assert.Equal(ordered, StepsOf(cause, isOrdered: true, canCopy: false));
            Assert.Equal(unordered, StepsOf(cause, isOrdered: false, canCopy: true));
            Assert.Equal(unordered.Replace('T', '-'), StepsOf(cause, isOrdered: false, canCopy: false));
        }

        static string StepsOf(Cause cause, bool isOrdered, bool canCopy) => string.Concat(
            Enum.GetValues<Retries>().Select(retries => "-TD"[(int)Decide(cause, retries, isOrdered, canCopy)]));
    }

    [Fact]
    public void The_handlers_of_a_group_give_up_its_order_together()
    {
        var (unordered, ordered) = (Builder("orders").Unordered(), Builder("orders"));

        var refusal = Assert.Throws<InvalidOperationException>(() => IsUnordered(ordered, unordered));

        Assert.Contains("add it to all of them", refusal.Message, StringComparison.Ordinal);
        Assert.True(IsUnordered(unordered, Builder("orders").InOrder().Unordered()));
        Assert.True(IsUnordered(unordered, Builder("refunds"), Builder("orders").Group("audit")));
        Assert.False(IsUnordered(ordered, Builder("orders").Unordered().InOrder()));

        static MessageHandlerBuilder Builder(string topic) => new(topic, typeof(Order));

        static bool IsUnordered(params MessageHandlerBuilder[] all) => all[0].Settings
            .Complete(new Base.NameScope("/sampan", string.Empty, "shop"), all.Select(one => one.Settings))
            .IsUnordered;
    }

    [Fact]
    public async Task An_unexpected_exception_is_logged_and_holds_the_key_with_an_alarm_until_it_ends()
    {
        _sendFailure = new InvalidOperationException("no certificate");
        var isHeld = false;
        using var delivery = Create((_, _, _) => Task.FromException(new RejectedMessageException()));

        var delivering = delivery.DeliverAsync(_received, () => isHeld = true, CancellationToken.None);

        await AdvanceUntilAsync(() => _stalls.FindLasting().Count > 0 || delivering.IsCompleted);
        Assert.EndsWith("no certificate", Assert.Single(_stalls.FindLasting()).Value, StringComparison.Ordinal);
        Assert.Contains(_log.All, line => line.Contains("cannot deliver message", StringComparison.Ordinal));
        Assert.True(isHeld);

        _sendFailure = null;
        await AdvanceUntilAsync(() => delivering.IsCompleted);
        await delivering;
        Assert.Empty(_stalls.FindLasting());
    }

    [Fact]
    public async Task The_exception_of_a_call_that_has_timed_out_is_logged()
    {
        var first = new TaskCompletionSource();
        using var delivery = Create((_, attempt, _) => attempt == 1 ? first.Task : Task.CompletedTask);
        var delivering = delivery.DeliverAsync(_received, () => { }, CancellationToken.None);
        await AdvanceUntilAsync(() => delivering.IsCompleted);

        first.SetException(new IOException());

        await _log.WhenAsync("failed after it was canceled");
    }

    [Fact]
    public async Task A_canceled_call_keeps_its_exception()
    {
        var timeout = new TaskCanceledException("HttpClient.Timeout has passed.");

        Assert.Same(timeout, await Failures.OfAsync(CallAsync()));

        async Task CallAsync() => await Task.FromException(timeout);
    }

    public void Dispose()
    {
        _services.Dispose();
        _meter.Dispose();
        _activities.Dispose();
        _log.Dispose();
    }

    ValueTask<bool> ISkippedMessages.ContainsAsync(ConsumeResult<byte[]?, byte[]?> received) => new(false);

    Task ISkippedMessages.ConfirmAsync(ConsumeResult<byte[]?, byte[]?> received, CancellationToken stop) =>
        Task.CompletedTask;

    private Task AdvanceUntilAsync(Func<bool> condition) => Poll.UntilAsync(() =>
    {
        _time.Advance(Stalls.Patience);
        return condition();
    });

    private MessageDelivery Create(Func<ConsumeResult<byte[]?, byte[]?>, int, CancellationToken, Task> handle) => new(
        new HandlerContext
        {
            Settings = new HandlerSettings("t") { Group = "shop" },
            Time = _time,
            Logger = _log.CreateLogger("test"),
            Stalls = _stalls,
            Tenants = _services.GetRequiredService<CurrentTenant>(),
            Activities = _activities,
            Durations = _meter.CreateHistogram<double>("durations"),
            HeldKeys = _meter.CreateUpDownCounter<long>("held"),
            SendCopy = (_, _, _, _) => _sendFailure is { } failure ? throw failure : Task.CompletedTask,
        },
        this,
        handle);
}
