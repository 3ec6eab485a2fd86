using Sampan.Base;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Simulation.Checks;
using static Sampan.Simulation.Consumers.MemberRequests;

namespace Sampan.Simulation.Consumers;

/// <summary>
/// A member that chooses at each start between the consumer protocol (KIP-848) and the classic one, eager or
/// cooperative. It takes its time to give up partitions, and commits offsets until it has.
/// </summary>
internal sealed class SwitchingMember(ConsumerWorkload workload, string? instance, Prng prng)
{
    private const string Name = SimulatedCatalog.Name;

    private readonly MemberRequests _requests = new(workload);

    // For each partition, the last epoch in which it was assigned to this member.
    private readonly int[] _assignedAt = new int[GenerationChecker.Partitions];
    private bool _hasStarted, _isClassic, _isEager, _mustJoin, _mustReport;
    private Dictionary<string, byte[]>? _sync;
    private int[] _assigned = [];
    private long _topicId;

    /// <summary>Its member ID.</summary>
    public string Id { get; private set; } = string.Empty;

    /// <summary>Its epoch or generation; 0 before it has joined.</summary>
    public int Epoch { get; private set; }

    /// <summary>The partitions that it reads.</summary>
    public int[] Reading { get; private set; } = [];

    private MemberClaim Claim => new(Name, Epoch, Id, instance);

    private Consumer Self => new(Id, instance, "member", "host", SessionTimeoutMs, RebalanceTimeoutMs, [], []);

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
            case var choice when !_hasStarted || (choice == 2 && prng.Chance(1, 6)):
                Restart();
                break;
            case 0 or 1:
                Leave(claim);
                break;
            case 3 when prng.Chance(1, 6):
                _requests.Pause(prng.NextBelow(1500));
                break;
            case < 20 when Reading.Length > _assigned.Length:
                _requests.Abandon();
                (Reading, _mustReport, _mustJoin) = (_assigned, true, _isClassic);
                break;
            case var _ when _mustJoin:
                Join();
                break;
            case var _ when _sync is not null:
                Sync(new SyncRequest(claim, null, null, _sync));
                break;
            case > 40 when (_isClassic ? _assigned : Reading) is { Length: > 0 } partitions:
                Commit(claim, partitions[prng.NextBelow(partitions.Length)]);
                break;
            case var _ when _isClassic:
                Send((host, then) => host.Call((one, now) => then(new(0, one.Heartbeat(claim, now)))), _ => { });
                break;
            default:
                Heartbeat(Epoch);
                break;
        }
    }

    private static int[] NumbersOf(TopicPartitions[]? topics) => topics is [var only] ? only.Partitions : [];

    private static byte[] Encode(int[] partitions) => ClassicFormat.WriteAssignment([new(Name, 0, partitions)]);

    private void Restart()
    {
        _requests.Abandon();
        (_hasStarted, _isClassic, _isEager) = (true, prng.Chance(1, 2), prng.Chance(1, 2));
        (Id, Epoch) = (_isClassic ? string.Empty : $"member-{prng.NextBelow(int.MaxValue)}", 0);
        (Reading, _assigned, _sync, _mustJoin, _mustReport) = ([], [], null, _isClassic, true);
    }

    private void Leave(MemberClaim claim)
    {
        (Reading, _hasStarted) = ([], false);
        if (_isClassic)
        {
            Send((host, then) => host.Ask((one, ticket, now) => one.Leave(ticket, claim, now), then), _ => { });
        }
        else
        {
            Heartbeat(instance is null ? MemberHeartbeat.Leaves : MemberHeartbeat.Pauses);
        }
    }

    // Like Kafka's clients, it reports its partitions only after a change or a failure.
    private void Heartbeat(int epoch)
    {
        var request = new MemberHeartbeat(Name, Self, epoch)
        {
            Topics = _mustReport ? [Name] : null,
            Assignor = _isEager ? Assignors.Ranges : Assignors.Uniform,
            Owned = _mustReport ? Reading.Select(number => (_topicId, number)).ToHashSet() : null,
        };
        _mustReport = true;
        Send((host, then) => host.Ask((one, ticket, now) => one.Heartbeat(ticket, request, now), then), answer =>
        {
            (Epoch, _mustReport) = (answer.Generation, false);
            if (answer.Assigned is { } topics)
            {
                _topicId = topics is [var only] ? only.Id : _topicId;
                Take([.. topics.SelectMany(topic => topic.Partitions)]);
            }
        });
    }

    private void Join()
    {
        Reading = _assigned = _isEager ? [] : _assigned;
        byte[] subscription =
            [0, 1, .. ClassicFormat.WriteSubscription([Name]).AsSpan(2), .. Encode(Reading).AsSpan(2)];
        var request = new JoinRequest(
            Name, ConsumerProtocol.ConsumerType, Self with { Protocols = [new("sticky", subscription)] }, true);
        Send((host, then) => host.Ask((one, ticket, now) => one.Join(ticket, request, now), then), answer =>
        {
            // A partition that another member still has is assigned in the next rebalance.
            Id = answer.MemberId;
            Epoch = answer.Generation;
            _mustJoin = false;
            _sync = [with(StringComparer.Ordinal)];
            var owned = answer.Members.Select(one => NumbersOf(ClassicFormat.ReadOwned(one.Protocols[0].Metadata)));
            foreach (var (i, member) in answer.Members.Index())
            {
                _sync[member.Id] = Encode([.. Enumerable.Range(0, GenerationChecker.Partitions)
                    .Where(partition => partition % answer.Members.Count == i)
                    .Except(owned.Where((_, other) => other != i).SelectMany(partitions => partitions))]);
            }
        });
    }

    private void Sync(SyncRequest request) => Send(
        (host, then) => host.Ask((one, ticket, now) => one.Sync(ticket, request, now), then),
        answer =>
        {
            // In the classic protocol, a former coordinator can repeat its last generation. Only commits are fenced.
            if (_requests.Coordinator?.Term != workload.LastTerm)
            {
                workload.Fenced.Add(Id);
            }

            _sync = null;
            Take(NumbersOf(ClassicFormat.ReadAssignment(answer.Assignment.Span)));
        });

    private void Take(int[] partitions)
    {
        foreach (var partition in partitions.Except(Reading))
        {
            workload.CheckOwner(this, partition);
            _mustReport = true;
        }

        Array.ForEach(partitions, partition => _assignedAt[partition] = Epoch);
        (_assigned, Reading) = (partitions, [.. Reading.Union(partitions)]);
    }

    private void Commit(MemberClaim claim, int partition)
    {
        var epoch = _assignedAt[partition];
        Send((host, then) => host.Commit(claim, partition, epoch, then), _ => { });
    }

    private void Send(Action<SimulatedCoordinator, Action<ConsumerAnswer>> ask, Action<ConsumerAnswer> succeeded) =>
        _requests.Send(ask, waits: _mustJoin || _sync is not null, answer =>
        {
            switch (answer.Error)
            {
                case ConsumerError.None:
                    succeeded(answer);
                    break;
                case ConsumerError.MemberIdRequired:
                    Id = answer.MemberId;
                    break;
                case ConsumerError.RebalanceInProgress or ConsumerError.IllegalGeneration when _isClassic:
                    _mustJoin = true;
                    break;
                case ConsumerError.CoordinatorLoadInProgress or ConsumerError.UnreleasedInstanceId:
                    break;
                case ConsumerError.FencedMemberEpoch:
                    (Epoch, Reading, _assigned) = (0, [], []);
                    break;
                case ConsumerError.UnknownMemberId or ConsumerError.FencedInstanceId:
                    Restart();
                    break;
                default:
                    workload.Checker.Fail($"a correct consumer got the error {answer.Error}");
                    break;
            }
        });
}
