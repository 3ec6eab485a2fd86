using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Regions.Transactions;
using Sampan.Sessions;
using Sampan.Simulation.Programs;

namespace Sampan.Simulation.Transactions;

/// <summary>
/// The process of a caller or a member. It crashes, pauses or gives up at the steps of writes across regions.
/// </summary>
internal sealed class StepProcess(SimulationWorld world, TransactionCounts counts, Prng prng)
{
    private readonly TaskCompletionSource _ended = new();

    /// <summary>Its clock.</summary>
    public ProgramClock Clock { get; } = new(world, speed: 1);

    /// <summary>Whether its steps have faults.</summary>
    public required bool HasFaults { get; init; }

    /// <summary>One of this many commands with steps has a fault, and more of those around a commit.</summary>
    public required uint CommandsPerFault { get; init; }

    /// <summary>Whether it crashes by itself. A member crashes with its store.</summary>
    public bool IsCaller { get; init; }

    /// <summary>Completes when it has crashed.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Ends it. The requests that it has sent may still take effect.</summary>
    public void End()
    {
        Clock.End();
        _ended.TrySetResult();
    }

    /// <summary>Returns the channel through which this process reaches a region.</summary>
    public IGroupChannel Connect(IGroupChannel region) => new Channel(this, region);

    // Completes after a pause, and never after a crash.
    private Task WhenRunningAsync()
    {
        var running = new TaskCompletionSource();
        Clock.Run(running.SetResult);
        return running.Task;
    }

    private ValueTask<ReadOnlyMemory<byte>> ProposeAsync(IGroupChannel region, ReadOnlyMemory<byte> command)
    {
        // Most rules concern a decision that is late, or a commit whose intents stay.
        if (!HasFaults || world.HaveFaultsStopped || Clock.HasEnded
            || RegionFormat.StepsOf(command) is not [var step, ..]
            || !prng.Chance(step.Kind == TransactionStepKind.Decide || step.Revision > 0 ? 6U : 1U, CommandsPerFault))
        {
            return SendAsync(region, command);
        }

        if (prng.Chance(1, 2))
        {
            counts.Add(TransactionEvent.Paused);
            Clock.Pause(prng.NextBelow(TimeSpan.FromSeconds(prng.Chance(1, 2) ? 0.6 : 3)));
            return SendAsync(region, command);
        }

        var isSent = prng.Chance(2, 3);
        _ = isSent ? SendAsync(region, command.ToArray()).AsTask() : null;
        if (IsCaller && prng.Chance(1, 2))
        {
            counts.Add(TransactionEvent.CallerCrashed);
            End();
            return new(new TaskCompletionSource<ReadOnlyMemory<byte>>().Task);
        }

        // This stands for the time limit of a request, whose canceled delays would continue on another thread.
        return ValueTask.FromException<ReadOnlyMemory<byte>>(new RaftException(
            RaftErrorCode.Stopped, isSent ? RequestOutcome.Unknown : RequestOutcome.NotApplied, "it has given up"));
    }

    private ValueTask<ReadOnlyMemory<byte>> SendAsync(IGroupChannel region, ReadOnlyMemory<byte> command) =>
        RunAsync(() =>
        {
            counts.Sent(command, IsCaller);
            return region.ProposeAsync(command, term: null, CancellationToken.None);
        });

    // An async method would throw each failure again, which is slow.
    private ValueTask<TAnswer> RunAsync<TAnswer>(Func<ValueTask<TAnswer>> send)
    {
        var running = WhenRunningAsync();
        return running.IsCompleted ? send() : RunLaterAsync();

        async ValueTask<TAnswer> RunLaterAsync()
        {
            await running.ConfigureAwait(false);
            return await send().ConfigureAwait(false);
        }
    }

    private sealed class Channel(StepProcess process, IGroupChannel region) : IGroupChannel
    {
        public ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
            ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation) =>
            process.ProposeAsync(region, command);

        public ValueTask<ReadResult> ReadAsync(
            ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation) =>
            process.RunAsync(() => IntentReads.ReadAsync(region, query, consistency, process.Clock, cancellation));
    }
}
