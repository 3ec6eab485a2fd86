using Sampan.Base;
using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Simulation.Consumers;

/// <summary>The connection of a member to a coordinator. Requests and answers are delayed and get lost.</summary>
internal sealed class MemberRequests(ConsumerWorkload workload)
{
    /// <summary>The time limits of all members.</summary>
    public const int SessionTimeoutMs = 1000, RebalanceTimeoutMs = 700;

    private long _request;
    private Instant _due;

    /// <summary>The coordinator that gets the next request; null while one is unanswered.</summary>
    public SimulatedCoordinator? Coordinator { get; private set; }

    /// <summary>Whether the member can send: it waits for nothing, and has found a coordinator.</summary>
    public bool TryConnect() =>
        workload.World.Timeline.Now >= _due && (Coordinator ??= workload.FindCoordinator()) is not null;

    /// <summary>Lets the member do nothing for some time.</summary>
    public void Pause(int milliseconds) =>
        _due = workload.World.Timeline.Now.After(TimeSpan.FromMilliseconds(milliseconds));

    /// <summary>Ignores the answer to the last request.</summary>
    public void Abandon() => _request++;

    /// <summary>Sends a request, which may have to wait for a rebalance.</summary>
    public void Send(Action<SimulatedCoordinator, Action<ConsumerAnswer>> ask, bool waits, Action<ConsumerAnswer> then)
    {
        // Without an answer, it looks for the coordinator again.
        (var host, var request, Coordinator) = (Coordinator, ++_request, null);
        if (host is not { IsReady: true })
        {
            return;
        }

        Pause(workload.HasStopped || waits ? RebalanceTimeoutMs + 200 : 200);
        workload.Deliver(() => ask(host, answer => workload.Deliver(() =>
        {
            if (request == _request)
            {
                (Coordinator, _due) = (host, Instant.Zero);
                then(answer);
            }
        })));
    }
}
