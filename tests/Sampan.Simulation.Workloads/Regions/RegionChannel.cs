using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Sessions;
using Sampan.Simulation.Faults;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Regions;

/// <summary>
/// Sends requests to a region through changing stores. Answers get lost, and some commands arrive again much later.
/// </summary>
internal sealed class RegionChannel(SimulationWorld world, RegisterClients clients, GroupId region, Prng prng)
    : IGroupChannel
{
    private const int LatestMilliseconds = 1_000;

    // More calls could not be answered in the time allowed after the faults.
    private const int OpenMax = 60;

    private readonly GroupId _group = RegionStores.GroupOf(region);

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
        ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation)
    {
        // Only the workload Transactions has members that complete abandoned writes.
        if (world.Shape.Workload == SimulatedWorkload.Regions
            && RegionFormat.HasSteps(RegionFormat.SplitCommand(command).Kind))
        {
            return ValueTask.FromException<ReadOnlyMemory<byte>>(new RaftException(
                RaftErrorCode.InvalidRequest, RequestOutcome.NotApplied, "this workload has no writes across regions"));
        }

        var bytes = command.ToArray();
        var isLate = !world.HaveFaultsStopped && prng.Chance(1, 8);
        return SendAsync(
            (store, answer) => isLate ? SendLate(bytes) : clients.TrySend(store, _group, bytes, term, answer),
            static call => call.Written.Result[RegisterCodec.PairBytes..]);
    }

    /// <inheritdoc/>
    public ValueTask<ReadResult> ReadAsync(
        ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation)
    {
        var isFromLeader = prng.Chance(1, 2);
        return SendAsync(
            (store, answer) => clients.TryAsk(store, _group, query.ToArray(), isFromLeader, answer),
            static call => new ReadResult(call.Seen.Applied, call.Seen.Answer[RegisterCodec.PairBytes..], View: null));
    }

    // The caller repeats the command long before this copy arrives.
    private bool SendLate(byte[] bytes)
    {
        world.FaultCounts.Count(FaultKind.CallReplayed);
        world.PlanAfter(
            TimeSpan.FromMilliseconds(prng.NextBelow(LatestMilliseconds)),
            () => _ = !world.HaveFaultsStopped
                && clients.TrySend(AnyStore(), _group, bytes, term: null, static _ => { }));
        return true;
    }

    // No async method: each would throw a failure again, which took a fifth of the time of a run.
    private ValueTask<TAnswer> SendAsync<TAnswer>(
        Func<SimulatedStore, Action<ClientCall>, bool> send, Func<ClientCall, TAnswer> read)
    {
        var answer = new TaskCompletionSource<TAnswer>();
        var isLost = !world.HaveFaultsStopped && prng.Chance(1, 30);
        if (clients.Open.Count(call => call.Group == _group) >= OpenMax
            || !send(AnyStore(), call => _ = !isLost && End(call)))
        {
            return ValueTask.FromException<TAnswer>(new RaftException(
                RaftErrorCode.UnknownGroup, RequestOutcome.NotApplied, "no store accepts the request"));
        }

        // Impatient callers are a fault too: in a slow cluster, their repetitions keep each answer from being in time.
        var limit = world.Options.ElectionTimeout;
        world.PlanAfter(
            world.HaveFaultsStopped ? limit * 10 : limit / (1 + prng.NextBelow(20)),
            () => _ = !answer.Task.IsCompleted && answer.TrySetException(
                new RaftException(RaftErrorCode.ConnectionLost, RequestOutcome.Unknown, "the store did not answer")));
        return new ValueTask<TAnswer>(answer.Task);

        bool End(ClientCall call) => !answer.Task.IsCompleted && (call.Failure is { } failure
            ? answer.TrySetException(new RaftException(failure.Code, failure.Outcome, failure.Message, failure))
            : answer.TrySetResult(read(call)));
    }

    // Clients mostly know the leader.
    private SimulatedStore AnyStore() => prng.Chance(2, 3) && world.TryGetLeader(_group, out var leader)
        ? leader.Store
        : world.Stores[prng.NextBelow(world.Stores.Count)];
}
