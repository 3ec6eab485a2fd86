extern alias client;

using Sampan.Lives.Tests.Machines;
using Sampan.Records;

namespace Sampan.Lives.Tests.Sagas;

/// <summary>
/// Customers that start, signal, cancel and await payments through any instance. They retry each call until it has an
/// answer.
/// </summary>
internal sealed class Customers(World world, Bank bank, List<PaymentService> running)
{
    /// <summary>The IDs have these few buckets, so that sagas meet each other and the boundaries of regions.</summary>
    public static readonly int[] Buckets = [0x10, 0x11, 0x80, 0xF0];

    private int _numbers;

    /// <summary>Begins a payment that a version can process.</summary>
    public Payment Order(int version)
    {
        var amount = 100 + world.Random.NextBelow(800) + (version >= 2 ? world.Choose([0, Payment.InsuredAmount]) : 0);
        var payment = new Payment(NextId(), amount, version >= 1 ? world.Choose([0, 15, 30]) : 0)
        {
            RefusedStep = Rarely("reserve", "insure", "pay"),
            TroubledStep = Rarely("reserve", "insure", "pay"),
        };
        bank.Payments.Add(payment.Id, payment);
        payment.Customer = PayAsync(payment);
        world.Observe(payment.Customer);
        return payment;

        string? Rarely(params string[] steps) => world.Random.Chance(1, 6) ? world.Choose(steps) : null;
    }

    /// <summary>Retries a call with instances of at least a version.</summary>
    public async Task<T> CallAsync<T>(int version, Func<PaymentService.IApi, Task<T>> call)
    {
        while (true)
        {
            if (world.Shuffle(running.Where(service => service.Version >= version)) is [var service, ..])
            {
                var calling = CallAsync(service);
                await Task.WhenAny(calling, service.Process.Ended);
                if (calling.IsCompleted && calling.Exception?.InnerException is not client::Sampan.EtcdException)
                {
                    return await calling;
                }
            }

            await world.PassAsync(world.UpTo(1));
        }

        async Task<T> CallAsync(PaymentService service)
        {
            await service.Process.PassAsync(world.UpTo(0.002));
            return await call(service.Api);
        }
    }

    /// <summary>Waits until the bank has got a call, or the saga has ended without it.</summary>
    public async Task AwaitCallAsync(Payment payment, string step)
    {
        while (!payment.Calls.ContainsKey(step) && payment.End is null)
        {
            await world.PassAsync(TimeSpan.FromSeconds(0.1));
        }
    }

    private string NextId()
    {
        string id;
        do
        {
            id = $"p{++_numbers}";
        }
        while (!Buckets.Contains(SagaKeys.BucketOf(id)));

        return id;
    }

    private async Task PayAsync(Payment payment)
    {
        var twin = world.Random.Chance(1, 5) ? StartAsync(payment) : Task.CompletedTask;
        await StartAsync(payment);
        await Task.WhenAll(twin, DecideAsync(payment), SettleAsync(payment), CancelAsync(payment), WaitAsync(payment));
        if (world.Random.Chance(1, 4))
        {
            await StartAsync(payment);
            await Assert.ThrowsAsync<SagaConflictException>(
                () => CallAsync(payment.Version, api => api.StartAsync(payment, payment.Amount + 1, isAwaited: false)));
        }
    }

    private async Task StartAsync(Payment payment) => payment.Results.Add(await CallAsync(
        payment.Version, api => api.StartAsync(payment, payment.Amount, isAwaited: world.Random.Chance(1, 2))));

    private async Task DecideAsync(Payment payment)
    {
        var earlyCoupon = world.Random.Chance(1, 4) ? SignalAsync(payment, "coupon", 20) : null;
        if (world.Random.Chance(3, 4))
        {
            await AwaitCallAsync(payment, "reserve");
            await PassAboutAsync(PaymentSaga.CoolOff + PaymentSaga.ApprovalTime);
        }

        if (world.Random.Chance(9, 10))
        {
            await SignalAsync(payment, "approval", world.Random.Chance(1, 10) ? null : 1 + world.Random.NextBelow(9));
        }

        await PassAboutAsync(PaymentSaga.CouponTime);
        await (earlyCoupon ?? (world.Random.Chance(2, 3) ? SignalAsync(payment, "coupon", 40) : Task.CompletedTask));
    }

    // Some signals compete with one that has another value.
    private Task SignalAsync(Payment payment, string step, long? value)
    {
        var isInTransaction = value is not null && world.Random.Chance(1, 2);
        return Task.WhenAll(SendAsync(value), world.Random.Chance(1, 6) ? SendAsync(11) : Task.CompletedTask);

        async Task SendAsync(long? sent)
        {
            var outcome = await CallAsync(0, api => api.SignalAsync(payment.Id, step, sent, isInTransaction));
            payment.Signals.Add((step, sent, outcome));
        }
    }

    private async Task SettleAsync(Payment payment)
    {
        if (world.Random.Chance(3, 4))
        {
            await AwaitCallAsync(payment, "pay");
            await PassAboutAsync(PaymentSaga.SettlementTime);
        }

        payment.Signals.Add(("settlement", 0, await CallAsync(0, api => api.SettleAsync(payment.Id))));
    }

    private async Task CancelAsync(Payment payment)
    {
        if (world.Random.Chance(1, 5))
        {
            await world.PassAsync(world.UpTo(world.Choose([0.3, 12])));
            payment.IsCanceled = await CallAsync(0, api => api.CancelAsync(payment.Id));
        }
    }

    private async Task WaitAsync(Payment payment)
    {
        await world.PassAsync(world.UpTo(10));
        var result = await CallAsync(0, api => api.WaitAsync(payment.Id));
        Assert.True(result is { HasEnded: true }, $"A saga is forgotten: the wait for {payment.Id} returns {result}.");
        payment.Results.Add(result);
    }

    // Ends before a timeout, at about its moment, or after it.
    private Task PassAboutAsync(TimeSpan timeout) => world.PassAsync(world.Random.NextBelow(5) switch
    {
        0 or 1 => world.UpTo(timeout.TotalSeconds),
        2 or 3 => timeout + world.UpTo(0.4) - TimeSpan.FromSeconds(0.2),
        _ => timeout + world.UpTo(3),
    });
}
