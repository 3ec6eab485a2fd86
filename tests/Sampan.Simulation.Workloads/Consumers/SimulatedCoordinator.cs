using Sampan.Base;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Sessions;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Consumers;

/// <summary>
/// Runs a <see cref="ConsumerCoordinator"/> in one term of the catalog's leader, as the server does. It continues until
/// its store learns that the term is over, so two can run at the same time.
/// </summary>
internal sealed class SimulatedCoordinator(ConsumerWorkload workload, SimulatedStore store, ulong term)
{
    private readonly ulong _processRun = store.ProcessRun;
    private readonly Dictionary<long, Action<ConsumerAnswer>> _waiting = [];
    private ConsumerCoordinator? _coordinator;
    private OpenSession? _session;
    private long _lastTicket;

    /// <summary>Its term.</summary>
    public ulong Term => term;

    /// <summary>Whether its store runs and believes that it leads in this term.</summary>
    public bool IsActive => store.ProcessRun == _processRun && ConsumerWorkload.LeadingTerm(store) == term;

    /// <summary>Whether it is active and has loaded the consumer groups.</summary>
    public bool IsReady => _coordinator is not null && IsActive;

    /// <summary>Opens a session, creates the topic if it is missing, and loads the consumer groups.</summary>
    public void Start() => Send(RequestFormat.EncodeOpen(), opened =>
    {
        _session = new OpenSession(RequestFormat.ReadOpened(opened.Span));
        Propose(new CreateTopic(SimulatedCatalog.Name, GenerationChecker.Partitions, [], [1]), Load);
    });

    /// <summary>Calls the coordinator with a ticket; <paramref name="then"/> gets the answer.</summary>
    public void Ask(Action<ConsumerCoordinator, long, Instant> ask, Action<ConsumerAnswer> then)
    {
        var ticket = ++_lastTicket;
        _waiting.Add(ticket, then);
        Call((coordinator, now) => ask(coordinator, ticket, now));
    }

    /// <summary>Calls the coordinator, if it is ready, and handles its output.</summary>
    public void Call(Action<ConsumerCoordinator, Instant> call)
    {
        if (_coordinator is null || !IsActive)
        {
            return;
        }

        call(_coordinator, workload.World.Timeline.Now);
        var (answers, saves) = (_coordinator.Output.Answers.ToArray(), _coordinator.Output.Saves.ToArray());
        workload.Fenced.UnionWith(_coordinator.Output.Events
            .Where(one => one.Kind == ConsumerGroupEventKind.Expelled)
            .Select(one => one.Consumer?.Id).OfType<string>());
        _coordinator.Output.Events.Clear();
        _coordinator.Output.Answers.Clear();
        _coordinator.Output.Saves.Clear();
        foreach (var answer in answers)
        {
            if (!_waiting.Remove(answer.Ticket, out var then))
            {
                workload.Checker.Fail($"a request was answered twice: {answer}");
            }

            then?.Invoke(answer);
        }

        foreach (var save in saves)
        {
            Propose(save.ToProposal(), () => Call((coordinator, now) => coordinator.Saved(save, now)));
        }
    }

    /// <summary>Commits an offset that shows an epoch. As with automatic commits, the member does not wait.</summary>
    public void Commit(MemberClaim claim, int partition, int epoch, Action<ConsumerAnswer> then) => Call((one, now) =>
    {
        var error = one.CheckCommit(claim, now);
        if (error == ConsumerError.None && workload.Clients.Open.Count < ConsumerWorkload.OpenMax)
        {
            CommittedOffset offset = new(partition, workload.Checker.NextOffset(epoch), string.Empty);
            Propose(
                one.PlanCommit(claim, [new(SimulatedCatalog.Name, [offset])]),
                () => workload.Checker.Answered(partition, offset.Offset));
        }

        then(new ConsumerAnswer(0, error));
    });

    /// <summary>Answers a request for an offset after a linearizable read, also before it is ready.</summary>
    public void FetchOffset(int partition)
    {
        var check = workload.Checker.BeginFetch(partition);
        workload.Clients.TryAsk(store, ConsumerWorkload.Group, [], isFromLeader: false, call =>
        {
            if (call.Failure is null && SimulatedCatalog.Find(store) is { } catalog)
            {
                check(catalog.OffsetOf(partition));
            }
        });
    }

    /// <summary>Proposes a command in this term. Some are delayed, so that later ones overtake them.</summary>
    public void Propose(IStateCommand<CatalogState> command, Action then)
    {
        Invariant.Holds(_session is not null);
        _ = _session.TryBegin(ulong.MaxValue, out var position);
        var bytes = workload.Commands.Encode(command).ToArray();
        RequestFormat.Place(bytes, position);
        workload.World.PlanAfter(workload.DrawDelay(), () => Send(bytes, _ =>
        {
            _session.End(position.Sequence);
            then();
        }));
    }

    // The commands of this term have been applied here, and so have all earlier ones.
    private void Load()
    {
        if (SimulatedCatalog.Find(store) is { } catalog)
        {
            var stored = ConsumerCoordinator.CopyMemberships(catalog.State);
            _coordinator = new ConsumerCoordinator(stored, run: term, workload.World.Timeline.Now)
            {
                View = CatalogView.Of(catalog.State, previous: null),
            };
        }
    }

    private void Send(byte[] command, Action<ReadOnlyMemory<byte>> then)
    {
        if (IsActive)
        {
            workload.Clients.TrySend(store, ConsumerWorkload.Group, command, term, call =>
            {
                if (call.Failure is null)
                {
                    then(call.Written.Result[RegisterCodec.PairBytes..]);
                }
                else
                {
                    workload.World.PlanAfter(workload.World.Options.ElectionTimeout / 5, () => Send(command, then));
                }
            });
        }
    }
}
