using Sampan.Base;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Simulation.Checks;

namespace Sampan.Simulation.Consumers;

/// <summary>
/// A member of the consumer group: it joins, assigns if it is the first, sends heartbeats and commits offsets. It
/// sometimes leaves, pauses or restarts. Requests and answers are delayed and get lost.
/// </summary>
/// <param name="workload">The workload.</param>
/// <param name="instance">The instance ID of a static member, otherwise null.</param>
/// <param name="prng">Its random numbers.</param>
internal sealed class SimulatedMember(ConsumerWorkload workload, string? instance, Prng prng)
{
    private const int SessionTimeoutMs = 1000;
    private const int RebalanceTimeoutMs = 700;

    private SimulatedCoordinator? _coordinator;
    private string _id = string.Empty;
    private Dictionary<string, byte[]> _assignments = [];
    private long _request;
    private Instant _due;

    /// <summary>The generation that it has joined; -1 for none.</summary>
    public int Generation { get; private set; } = -1;

    /// <summary>Its partitions; null until it has synced.</summary>
    public byte[]? Partitions { get; private set; }

    private MemberClaim Claim => new(SimulatedCatalog.Name, Generation, _id, instance);

    /// <summary>Sends its next request, unless it waits for an answer.</summary>
    public void Act()
    {
        if (workload.World.Timeline.Now < _due || (_coordinator ??= workload.FindCoordinator()) is null)
        {
            return;
        }

        var claim = Claim;
        switch (workload.HasStopped ? -1 : prng.NextBelow(60))
        {
            case 0 or 1 when instance is null:
                Send((host, then) => host.Ask((one, ticket, now) => one.Leave(ticket, claim, now), then), Restart);
                break;
            case 2 when instance is not null || prng.Chance(1, 3):
                Restart(null);
                break;
            case 3 when prng.Chance(1, 4):
                _due = workload.World.Timeline.Now.After(TimeSpan.FromMilliseconds(prng.NextBelow(1500)));
                break;
            case var _ when Generation < 0:
                Join();
                break;
            case var _ when Partitions is null:
                Sync(new SyncRequest(claim, null, null, _assignments));
                break;
            case > 30 when Partitions.Length > 0:
                Commit(claim, Partitions[prng.NextBelow(Partitions.Length)]);
                break;
            default:
                Send(
                    (host, then) => host.Call((one, now) => then(new ConsumerAnswer(0, one.Heartbeat(claim, now)))),
                    static _ => { });
                break;
        }
    }

    private void Restart(ConsumerAnswer? answer) => (_id, Generation, Partitions) = (string.Empty, -1, null);

    private void Join()
    {
        var consumer = new Consumer(
            _id, instance, "member", "host", SessionTimeoutMs, RebalanceTimeoutMs, [new("range", [])], []);
        var request = new JoinRequest(
            SimulatedCatalog.Name, ConsumerProtocol.ConsumerType, consumer, GetsIdFirst: true);
        Send((host, then) => host.Ask((one, ticket, now) => one.Join(ticket, request, now), then), answer =>
        {
            // Each assignment is another one, so that two of the same generation conflict.
            var (members, shift) = (answer.Members, prng.NextBelow(100));
            (_id, Generation, _assignments) = (answer.MemberId, answer.Generation, []);
            for (var i = 0; i < members.Count; i++)
            {
                _assignments[members[i].Id] = [.. Enumerable.Range(0, GenerationChecker.Partitions)
                    .Where(partition => (partition + shift) % members.Count == i).Select(partition => (byte)partition)];
            }
        });
    }

    private void Sync(SyncRequest request) => Send(
        (host, then) => host.Ask((one, ticket, now) => one.Sync(ticket, request, now), then),
        answer =>
        {
            Partitions = answer.Assignment.ToArray();
            workload.Checker.Assigned(Generation, instance ?? _id, Partitions);
        });

    // As with automatic commits, it does not wait until the offset is stored.
    private void Commit(MemberClaim claim, int partition) => Send(
        (host, then) => host.Call((coordinator, now) =>
        {
            var error = coordinator.CheckCommit(claim, now);
            if (error == ConsumerError.None && workload.Clients.Open.Count < ConsumerWorkload.OpenMax)
            {
                CommittedOffset offset = new(partition, workload.Checker.NextOffset(claim.Generation), string.Empty);
                TopicOffsets[] topics = [new(SimulatedCatalog.Name, [offset])];
                host.Propose(
                    new CommitOffsets(claim.Group, claim.Generation, topics),
                    () => workload.Checker.Answered(partition, offset.Offset));
            }

            then(new ConsumerAnswer(0, error));
        }),
        static _ => { });

    private void Send(Action<SimulatedCoordinator, Action<ConsumerAnswer>> ask, Action<ConsumerAnswer> succeeded)
    {
        var (world, host, request) = (workload.World, _coordinator, ++_request);
        if (host is not { IsReady: true })
        {
            _coordinator = null;
            return;
        }

        // Without an answer, it looks for the coordinator again.
        _coordinator = null;
        _due = world.Timeline.Now.After(TimeSpan.FromMilliseconds(
            workload.HasStopped || Partitions is null ? RebalanceTimeoutMs + 200 : 200));
        workload.Deliver(() => ask(host, answer => workload.Deliver(() =>
        {
            if (request == _request)
            {
                (_coordinator, _due) = (host, Instant.Zero);
                Take(answer, succeeded);
            }
        })));
    }

    private void Take(ConsumerAnswer answer, Action<ConsumerAnswer> succeeded)
    {
        switch (answer.Error)
        {
            case ConsumerError.None:
                succeeded(answer);
                break;
            case ConsumerError.MemberIdRequired:
                _id = answer.MemberId;
                break;
            case ConsumerError.RebalanceInProgress or ConsumerError.IllegalGeneration:
                (Generation, Partitions) = (-1, null);
                break;
            case ConsumerError.UnknownMemberId or ConsumerError.FencedInstanceId:
                // A delayed join from before its restart can fence a static member.
                Restart(answer);
                break;
            default:
                workload.Checker.Fail($"a correct consumer got the error {answer.Error}");
                break;
        }
    }
}
