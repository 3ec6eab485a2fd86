using Sampan.Base;
using Sampan.Model;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Uploads;
using Sampan.Simulation.Faults;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Messages;

/// <summary>
/// An idempotent producer for one partition. As librdkafka does, it has up to five batches without an answer, and sends
/// each again until it is acknowledged. Its requests use changing stores, so they overtake each other.
/// </summary>
internal sealed class SimulatedProducer(
    QueueWorkload workload, GroupId group, PartitionId partition, long id, Prng prng)
{
    private const int UnansweredMax = 5;

    // About one batch in six is larger, and is uploaded in parts.
    private const int SmallBytesMax = 270;

    private readonly List<Sent> _window = [];
    private short _epoch;
    private int _sequence;

    /// <summary>Whether all its batches are acknowledged.</summary>
    public bool IsDone => _window.Count == 0;

    /// <summary>Adds a batch if it may, and sends those that are due.</summary>
    public void Act()
    {
        var now = workload.World.Timeline.Now;
        if (!workload.HasStopped && prng.Chance(1, 60))
        {
            // It gives up its batches. They can still be stored, but only before the first one of the new epoch.
            _window.Clear();
            (_epoch, _sequence) = ((short)(_epoch + 1), 0);
        }

        for (var i = prng.NextBelow(3); i > 0 && !workload.HasStopped && _window.Count < UnansweredMax; i--)
        {
            _window.Add(new Sent(SimulatedBatch.Draw(prng, id, _epoch, _sequence)));
            _sequence += RecordBatch.Count(_window[^1].Batch);
        }

        foreach (var sent in _window.Where(sent => !sent.IsAcknowledged && sent.Due <= now))
        {
            Send(sent, now, workload.World.HaveFaultsStopped || prng.Chance(1, 2) ? sent.Upload : null);
        }
    }

    private void Send(Sent sent, Instant now, BatchUpload? upload)
    {
        var world = workload.World;
        upload ??= sent.Batch.Length > SmallBytesMax ? new(partition, sent.Batch) { PartBytes = 200 } : null;

        // Now and then, a part overtakes the one before it.
        var command = upload?.Plan().Take(!world.HaveFaultsStopped && prng.Chance(1, 10) ? 2 : 1).Last()
            ?? QueueCommands.Append(new PartitionBatch(partition, sent.Batch));
        var isLost = !world.HaveFaultsStopped && prng.Chance(1, 10);
        if (!workload.TrySend(group, command, call => _ = !isLost && Answered(sent, call, upload)))
        {
            return;
        }

        var limit = world.Options.ElectionTimeout;
        sent.Due = now.After(world.HaveFaultsStopped ? limit * 5 : limit / (1 + prng.NextBelow(10)));
        if (!world.HaveFaultsStopped && prng.Chance(1, 10))
        {
            world.FaultCounts.Count(FaultKind.CallReplayed);
            world.PlanAfter(
                prng.NextBelow(limit * 2),
                () => _ = !world.HaveFaultsStopped && workload.TrySend(group, command, static _ => { }));
        }
    }

    private bool Answered(Sent sent, ClientCall call, BatchUpload? upload)
    {
        var result = call.Failure is null
            ? QueueCommands.ResultAt(call.Written.Result.Span[RegisterCodec.PairBytes..], 0)
            : (PartitionResult?)null;
        if (result?.Outcome == QueueOutcome.Incomplete)
        {
            // As on a server, an upload continues even if the producer has begun a retry.
            upload?.Accept(call.Written.Result.Span[RegisterCodec.PairBytes..]);
            (sent.Upload, sent.Due) = (upload, workload.World.Timeline.Now);
            workload.World.PlanAfter(TimeSpan.Zero, () => Send(sent, workload.World.Timeline.Now, upload));
            return false;
        }

        sent.Upload = result is null ? sent.Upload : null;
        if (result is not { Outcome: QueueOutcome.Done or QueueOutcome.Duplicate, Offset: var offset })
        {
            sent.Due = workload.World.Timeline.Now.After(workload.World.Options.ElectionTimeout / 10);
            return false;
        }

        var checker = workload.Stores.CheckerOf(group);
        if (!checker[partition].Has(offset, sent.Batch))
        {
            checker.Fail("I-93", $"producer {id} got offset {offset} of {partition}, where its batch is not");
        }

        workload.Successes += sent.IsAcknowledged ? 0 : 1;
        sent.IsAcknowledged = true;
        while (_window is [{ IsAcknowledged: true }, ..])
        {
            _window.RemoveAt(0);
        }

        return true;
    }

    private sealed class Sent(byte[] batch)
    {
        public byte[] Batch => batch;

        public BatchUpload? Upload { get; set; }

        public Instant Due { get; set; }

        public bool IsAcknowledged { get; set; }
    }
}
