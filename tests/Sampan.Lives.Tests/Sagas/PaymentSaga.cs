namespace Sampan.Lives.Tests.Sagas;

/// <summary>The saga of an application. Version 1 adds a value to the input, and version 2 adds a step.</summary>
internal static class PaymentSaga
{
    public const string Name = "payment";
    public const int VersionMax = 2;

    public static readonly TimeSpan CoolOff = TimeSpan.FromSeconds(2);
    public static readonly TimeSpan ApprovalTime = TimeSpan.FromSeconds(6);
    public static readonly TimeSpan CouponTime = TimeSpan.FromSeconds(3);
    public static readonly TimeSpan SettlementTime = TimeSpan.FromSeconds(3);

    internal interface IInput
    {
        string Id { get; }

        long Amount { get; }

        long GetPrice();
    }

    public static void Define<T>(SagaBuilder<T> saga, int version)
        where T : IInput
    {
        saga.TimeLimit = TimeSpan.FromSeconds(6);
        saga.CallLimit = TimeSpan.FromSeconds(4);
        saga.Step<Reserve<T>, Hold>("reserve");
        if (version >= 2)
        {
            saga.Step<Insure<T>>("insure").When(input => input.Amount >= Payment.InsuredAmount);
        }

        saga.Delay("cool-off", CoolOff)
            .WaitFor<Value>("approval", ApprovalTime)
            .WaitFor<Value>("coupon", CouponTime).ContinueOnTimeout()
            .Step<Pay<T>>("pay")
            .WaitFor("settlement", SettlementTime)
            .Finally<Notify<T>>("notify");
    }

    private static SagaAnswer AnswerOf(bool isDone) => isDone ? SagaAnswer.Done : SagaAnswer.Refused("no");

    internal sealed record FirstInput(string Id, long Amount) : IInput
    {
        public long GetPrice() => Amount;
    }

    internal sealed record LaterInput(string Id, long Amount, long? Discount) : IInput
    {
        public long GetPrice() => Amount - Discount.GetValueOrDefault();
    }

    /// <summary>The tip of an approval, or the worth of a coupon.</summary>
    internal sealed record Value(long Amount);

    private sealed record Hold(long Amount);

    private sealed class Reserve<T>(Bank bank, AppProcess process) : IUndoableStep<T>
        where T : IInput
    {
        public async Task<SagaAnswer> RunAsync(T input, SagaCall call, CancellationToken stop) =>
            await bank.CallAsync(process, input.Id, call, ("payer", "escrow", input.GetPrice()))
                ? SagaAnswer.DoneWith(new Hold(input.GetPrice()))
                : AnswerOf(isDone: false);

        public async Task<SagaAnswer> UndoAsync(T input, SagaCall call, CancellationToken stop) =>
            AnswerOf(await bank.CallAsync(process, input.Id, call, ("escrow", "payer", input.GetPrice())));
    }

    private sealed class Insure<T>(Bank bank, AppProcess process) : IUndoableStep<T>
        where T : IInput
    {
        public async Task<SagaAnswer> RunAsync(T input, SagaCall call, CancellationToken stop) =>
            AnswerOf(await bank.CallAsync(process, input.Id, call, ("payer", "insurer", Payment.Premium)));

        public async Task<SagaAnswer> UndoAsync(T input, SagaCall call, CancellationToken stop) =>
            AnswerOf(await bank.CallAsync(process, input.Id, call, ("insurer", "payer", Payment.Premium)));
    }

    private sealed class Pay<T>(Bank bank, AppProcess process) : ISagaStep<T>
        where T : IInput
    {
        public async Task<SagaAnswer> RunAsync(T input, SagaCall call, CancellationToken stop)
        {
            var results = call.Results;
            var coupon = results.HasTimedOut("coupon") ? 0 : results.Get<Value>("coupon").Amount;
            return AnswerOf(await bank.CallAsync(
                process,
                input.Id,
                call,
                ("escrow", "merchant", results.Get<Hold>("reserve").Amount),
                ("payer", "merchant", results.Get<Value>("approval").Amount - coupon)));
        }
    }

    private sealed class Notify<T>(Bank bank, AppProcess process) : ISagaStep<T>
        where T : IInput
    {
        public async Task<SagaAnswer> RunAsync(T input, SagaCall call, CancellationToken stop) =>
            AnswerOf(await bank.CallAsync(process, input.Id, call));
    }
}
