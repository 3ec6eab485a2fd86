using Sampan.Base;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Simulation.Checks;
using static Sampan.Simulation.Consumers.MemberRequests;

namespace Sampan.Simulation.Consumers;

/// <summary>
/// A member of the consumer group: it joins, assigns if it is the first, sends heartbeats and commits offsets. It
/// sometimes leaves, pauses or restarts.
/// </summary>
/// <param name="workload">The workload.</param>
/// <param name="instance">The instance ID of a static member, otherwise null.</param>
/// <param name="prng">Its random numbers.</param>
internal sealed class SimulatedMember(ConsumerWorkload workload, string? instance, Prng prng)
{
    private readonly MemberRequests _requests = new(workload);
    private string _id = string.Empty;
    private Dictionary<string, byte[]> _assignments = [with(StringComparer.Ordinal)];

    /// <summary>The generation that it has joined; -1 for none.</summary>
    public int Generation { get; private set; } = -1;

    /// <summary>Its partitions; null until it has synced.</summary>
    public byte[]? Partitions { get; private set; }

    private MemberClaim Claim => new(SimulatedCatalog.Name, Generation, _id, instance);

    /// <summary>Sends its next request, unless it waits for an answer.</summary>
    public void Act()
    {
        if (!_requests.TryConnect())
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
                _requests.Pause(prng.NextBelow(1500));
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
            _id = answer.MemberId;
            Generation = answer.Generation;
            _assignments = [with(StringComparer.Ordinal)];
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

    private void Commit(MemberClaim claim, int partition) =>
        Send((host, then) => host.Commit(claim, partition, claim.Generation, then), static _ => { });

    private void Send(Action<SimulatedCoordinator, Action<ConsumerAnswer>> ask, Action<ConsumerAnswer> succeeded) =>
        _requests.Send(ask, waits: Partitions is null, answer => Take(answer, succeeded));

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
