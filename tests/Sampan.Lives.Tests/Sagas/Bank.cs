using Sampan.Lives.Tests.Machines;

namespace Sampan.Lives.Tests.Sagas;

/// <summary>The service that the steps call. It executes each call once, and fails in all ways.</summary>
internal sealed class Bank(World world)
{
    private static readonly TimeSpan _troubleTime = TimeSpan.FromSeconds(9);

    // Whether each step has an effect. A step that was refused or undone never gets one.
    private readonly Dictionary<(string Saga, string Step), bool> _inbox = [];

    public OrderedDictionary<string, Payment> Payments { get; } = [with(StringComparer.Ordinal)];

    /// <summary>Whether single calls fail, arrive late, or lose their answer.</summary>
    public bool IsFlaky { get; set; }

    /// <summary>Makes transfers unless the call is a repetition. Returns false for a refusal.</summary>
    public async Task<bool> CallAsync(
        AppProcess caller, string id, SagaCall call, params (string From, string To, long Amount)[] transfers)
    {
        await caller.PassAsync(world.UpTo(0.002));
        await world.PassAsync(world.UpTo(IsFlaky && world.Random.Chance(1, 6) ? 10 : 0.2));
        var payment = Payments[id];
        payment.Sagas.Add(call.Saga);
        payment.Calls.TryAdd(call.IsUndo ? $"undo {call.Step}" : call.Step, world.Now);
        var isLost = IsFlaky && world.Random.Chance(1, 4);
        var isDone = !isLost && Execute(payment, call, transfers);
        isLost |= IsFlaky && world.Random.Chance(1, 5);
        isLost |= !call.IsUndo && string.Equals(payment.TroubledStep, call.Step, StringComparison.Ordinal)
            && world.Now - payment.Calls[call.Step] < _troubleTime;
        await caller.PassAsync(world.UpTo(0.2));
        return isLost ? throw new IOException("The bank did not answer.") : isDone;
    }

    private bool Execute(Payment payment, SagaCall call, (string From, string To, long Amount)[] transfers)
    {
        if (call.Outcome is { } end)
        {
            payment.Results.Add(end);
            payment.End = end;
            return true;
        }

        var key = (call.Saga, call.Step);
        var isKnown = _inbox.TryGetValue(key, out var hasEffect);
        var isRefused = string.Equals(payment.RefusedStep, call.Step, StringComparison.Ordinal);
        var wantsEffect = !call.IsUndo && !isRefused && (hasEffect || !isKnown);
        foreach (var (from, to, amount) in wantsEffect == hasEffect ? [] : transfers)
        {
            payment.Balances[from] = payment.Balances.GetValueOrDefault(from) - amount;
            payment.Balances[to] = payment.Balances.GetValueOrDefault(to) + amount;
        }

        _inbox[key] = wantsEffect;
        return call.IsUndo || wantsEffect;
    }
}
