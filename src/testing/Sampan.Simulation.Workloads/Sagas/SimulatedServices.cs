using System.Text.Json;
using Sampan.Base;
using Sampan.Plan;
using Sampan.Simulation.Checks;

namespace Sampan.Simulation.Sagas;

/// <summary>
/// The services that sagas call. Calls and answers are lost or late, services are down for a while, and refuse calls.
/// </summary>
internal sealed class SimulatedServices(SimulationWorld world, SagaChecker checker, Prng prng)
{
    // After this, a program without an answer gives up a call.
    private static readonly TimeSpan _timeout = TimeSpan.FromMilliseconds(60);
    private static readonly TimeSpan _latency = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan _longestDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan _longestOutage = TimeSpan.FromMilliseconds(800);

    private readonly SimulatedInbox _inbox = new();
    private readonly Dictionary<string, (Outage Kind, Instant Until)> _outages = new(StringComparer.Ordinal);
    private readonly HashSet<string> _running = new(StringComparer.Ordinal);

    // When the last call that was sent until now has ended.
    private Instant _idleAt;

    private enum Outage
    {
        None = 0,
        Unreachable = 1,
        Fails = 2,
        AnswersLate = 3,
    }

    /// <summary>Whether all services work.</summary>
    public bool AreRepaired { get; set; }

    /// <summary>Whether no call is in the network or in a transaction.</summary>
    public bool AreIdle => _idleAt < world.Timeline.Now;

    /// <summary>Sends a call. The first answer counts.</summary>
    /// <param name="call">The call.</param>
    /// <param name="isCheck">Whether the step changes nothing.</param>
    /// <param name="answer">Gets the answers.</param>
    public void Send(SagaCall call, bool isCheck, Action<CallOutcome> answer)
    {
        _idleAt = world.Timeline.Now.After(_longestDelay + (_timeout * 2));
        world.PlanAfter(TimeSpan.Zero, () => checker.Called(call));
        world.PlanAfter(_timeout, () => answer(new CallOutcome(CallResult.Unknown, "no answer in time")));
        var outage = OutageOf(call);
        if (outage is Outage.Unreachable or Outage.Fails)
        {
            var result = outage == Outage.Unreachable ? CallResult.Unreached : CallResult.Unknown;
            world.PlanAfter(prng.NextBelow(_latency), () => answer(new CallOutcome(result, "it is down")));
            return;
        }

        // Some calls arrive when the program no longer waits, or twice.
        var isLate = outage == Outage.AnswersLate || (!AreRepaired && prng.Chance(1, 10));
        world.PlanAfter(prng.NextBelow(isLate ? _longestDelay : _latency), () => Arrive(call, isCheck, answer));
        if (!AreRepaired && prng.Chance(1, 10))
        {
            world.PlanAfter(prng.NextBelow(_longestDelay), () => Arrive(call, isCheck, _ => { }));
        }
    }

    private Outage OutageOf(SagaCall call)
    {
        if (AreRepaired)
        {
            return Outage.None;
        }

        var service = call.IsUndo ? $"{call.Step}/undo" : call.Step;
        if (prng.Chance(1, 12))
        {
            var kind = (Outage)prng.NextBetween(1, 3);
            _outages[service] = (kind, world.Timeline.Now.After(prng.NextBelow(_longestOutage)));
        }

        var (last, until) = _outages.GetValueOrDefault(service);
        return world.Timeline.Now < until ? last : Outage.None;
    }

    // The effect of a call takes place at the end of its transaction.
    private void Arrive(SagaCall call, bool isCheck, Action<CallOutcome> answer)
    {
        if (!_running.Add(call.Key))
        {
            answer(new CallOutcome(CallResult.Busy, "an earlier call still runs"));
            return;
        }

        var isSlow = !AreRepaired && prng.Chance(1, 10);
        world.PlanAfter(prng.NextBelow(isSlow ? _timeout * 2 : _latency), () =>
        {
            _running.Remove(call.Key);
            var result = isCheck
                ? Accepts(call) ? CallResult.Done : CallResult.Refused
                : _inbox.Execute(call, () => Work(call));
            if (AreRepaired || !prng.Chance(1, 12))
            {
                answer(new CallOutcome(result, result == CallResult.Done ? string.Empty : "not enough money")
                {
                    Value = JsonElement.Parse(CheckedSaga.ResultOf(call.Saga, call.Step)),
                });
            }
        });
    }

    private bool Work(SagaCall call)
    {
        if (!Accepts(call))
        {
            return false;
        }

        checker.TookEffect(call);
        return true;
    }

    private bool Accepts(SagaCall call) => (AreRepaired && (call.IsUndo || call.IsFinal)) || !prng.Chance(1, 8);
}
