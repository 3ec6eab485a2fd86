namespace Sampan.Lives.Tests.Sagas;

/// <summary>What a customer has ordered, what the customer was told, and what the bank has seen.</summary>
internal sealed class Payment(string id, long amount, long discount)
{
    /// <summary>A payment of this amount is insured, which needs a step of version 2.</summary>
    public const long InsuredAmount = 1000, Premium = 7;

    public string Id => id;

    public long Amount => amount;

    /// <summary>The input has this value from version 1 on.</summary>
    public long Discount => discount;

    /// <summary>The first version that can process the payment.</summary>
    public int Version => amount >= InsuredAmount ? 2 : Math.Sign(discount);

    /// <summary>The step that the bank refuses, if any.</summary>
    public string? RefusedStep { get; init; }

    /// <summary>The step whose answers are lost for longer than the time limit of the saga, if any.</summary>
    public string? TroubledStep { get; init; }

    /// <summary>Completes when the customer has all answers.</summary>
    public Task Customer { get; set; } = Task.CompletedTask;

    /// <summary>The final answer to each signal. A null value stands for a refusal.</summary>
    public List<(string Step, long? Value, SignalOutcome Outcome)> Signals { get; } = [];

    /// <summary>The answer to a cancellation; null if there was none.</summary>
    public bool? IsCanceled { get; set; }

    /// <summary>The results that the customer has got.</summary>
    public List<SagaResult> Results { get; } = [];

    /// <summary>The sagas that have called the bank.</summary>
    public HashSet<string> Sagas { get; } = [with(StringComparer.Ordinal)];

    /// <summary>When the bank has first got each call.</summary>
    public Dictionary<string, DateTimeOffset> Calls { get; } = [with(StringComparer.Ordinal)];

    /// <summary>The money that each account has gained through this payment.</summary>
    public Dictionary<string, long> Balances { get; } = [with(StringComparer.Ordinal)];

    /// <summary>What the last step of the saga was told; null before that step.</summary>
    public SagaResult? End { get; set; }

    public override string ToString() =>
        $"{id}, {amount} - {discount}: {End?.State} {End?.Reason}; canceled: {IsCanceled}; "
        + $"signals: {string.Join(' ', Signals)}; balances: {string.Join(' ', Balances)}; "
        + $"calls: {string.Join(", ", Calls.Select(call => $"{call.Key} {call.Value:mm:ss.fff}"))}";
}
