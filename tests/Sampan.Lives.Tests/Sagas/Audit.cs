namespace Sampan.Lives.Tests.Sagas;

/// <summary>
/// Checks a finished payment against what its customer has ordered and was told. It reads no record, and calls no code
/// of the product.
/// </summary>
internal static class Audit
{
    // Instances know the time of the cluster only as exactly as a request is fast.
    private static readonly TimeSpan _tolerance = TimeSpan.FromSeconds(1);

    public static void Check(Payment payment)
    {
        var end = payment.End;
        Require(end is not null, "A saga is forgotten: its last step was not called");
        Require(payment.Sagas.Count == 1, "An ID has run twice");
        Require(payment.Results.All(one => !one.HasEnded || one.State == end!.State), "A saga has two results");
        foreach (var step in payment.Signals.GroupBy(signal => signal.Step, StringComparer.Ordinal))
        {
            Require(step.Count(signal => signal.Outcome == SignalOutcome.Accepted) <= 1, "Two signals have won");
            Require(step.All(signal => signal.Outcome != SignalOutcome.NotFound), "A signal has not found its saga");
        }

        var tip = AcceptedFor("approval");
        var isPaid = end!.State == SagaState.Succeeded;
        var price = payment.Amount - payment.Discount + tip.GetValueOrDefault() - (AcceptedFor("coupon") ?? 0);
        var premium = payment.Amount >= Payment.InsuredAmount ? Payment.Premium : 0;
        long[] expected = isPaid ? [-price - premium, 0, price, premium] : [0, 0, 0, 0];
        string[] accounts = ["payer", "escrow", "merchant", "insurer"];
        var balances = accounts.Select(account => payment.Balances.GetValueOrDefault(account));
        Require(balances.SequenceEqual(expected), "The money is wrong");
        Require(payment.IsCanceled != false || payment.Calls.ContainsKey("pay"), "A cancellation was refused early");
        if (isPaid)
        {
            Require(payment.IsCanceled != true, "A canceled payment was paid");
            Require(tip is not null, "A payment has no approval");
            Require(AcceptedFor("settlement") is not null, "A payment has no settlement");
            var waits = PaymentSaga.CoolOff + (AcceptedFor("coupon") is null ? PaymentSaga.CouponTime : default);
            Require(HasPassed(waits, until: "pay"), "A delay or a wait has ended early");
        }
        else if (end.Reason?.Split(": ") is ["approval", var reason])
        {
            Require(tip is null, "A payment was undone although its approval was accepted");
            var waits = PaymentSaga.CoolOff + (reason is "declined" ? default : PaymentSaga.ApprovalTime);
            Require(HasPassed(waits, until: "undo reserve"), "A wait has timed out early");
        }
        else
        {
            var hasCause = end.Reason?.Split(": ")[0] switch
            {
                "canceled" => payment.IsCanceled == true,
                "pay" => payment.RefusedStep is "pay",
                var step => step is "reserve" or "insure",
            };
            Require(hasCause, "A payment was undone without a cause");
        }

        long? AcceptedFor(string step) => payment.Signals.Find(signal => signal.Outcome == SignalOutcome.Accepted
            && string.Equals(signal.Step, step, StringComparison.Ordinal)).Value;

        bool HasPassed(TimeSpan time, string until) =>
            payment.Calls[until] - payment.Calls["reserve"] >= time - _tolerance;

        void Require(bool holds, string otherwise) => Assert.True(holds, $"{otherwise}. {payment}");
    }
}
