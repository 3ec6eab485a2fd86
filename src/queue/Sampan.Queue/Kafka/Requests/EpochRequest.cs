using Sampan.Queue.Catalog;
using Sampan.Queue.Hosting;

namespace Sampan.Queue.Kafka.Requests;

/// <summary>
/// Answers OffsetForLeaderEpoch, with which a consumer asks a new leader whether it has truncated messages that the
/// consumer has read. An election never does that, but a new life of the partition can.
/// </summary>
internal sealed class EpochRequest(QueueStore store)
{
    /// <summary>Returns for each partition up to which offset a position of the given epoch is valid.</summary>
    public async Task AnswerAsync(KafkaCall call, CancellationToken cancellation)
    {
        // The skipped fields are the ID of a follower in Kafka, and the epoch of the leader as the client knows it.
        var (request, response) = (call.Request, call.Response);
        _ = call.Version >= 3 ? request.ReadInt32() : 0;
        var topics = Partitions.Read(request, () =>
        {
            var (number, _) = (request.ReadInt32(), call.Version >= 2 ? request.ReadInt32() : 0);
            return new Position(number, request.ReadInt32());
        });
        var led = await Partitions.FindLedAsync(store, topics, call.Rights.MaySee, cancellation).ConfigureAwait(false);

        // The consumer goes back if the answer is below its position, so a new leader must first apply its log.
        await Partitions.CatchUpAsync(store, led, cancellation).ConfigureAwait(false);
        led.FindAll(position => position is { Error: KafkaError.None, Epoch: >= 0 }).ForEach(FindEnd);
        if (call.Version >= 2)
        {
            response.WriteThrottleTime();
        }

        response.WriteStructs(topics, topic =>
        {
            response.WriteString(topic.Name);
            response.WriteStructs(topic.Partitions, position =>
            {
                response.WriteError(position.Error);
                response.WriteInt32(position.Number);
                if (call.Version >= 1)
                {
                    response.WriteInt32(position.Offset < 0 ? LeaderEpochs.None : position.Epoch);
                }

                response.WriteInt64(position.Offset);
            });
        });
    }

    private void FindEnd(Position position)
    {
        if (position.Topic is not { } topic || store.Machines.Find(position.Region) is not { } machine)
        {
            position.Error = KafkaError.NotLeaderOrFollower;
            return;
        }

        // An earlier epoch that no life has cut can belong to an earlier topic with this name. Given the real end, its
        // consumer would continue there, and skip all messages of the new topic. This way, the next Fetch is out of
        // range, and the consumer follows its setting auto.offset.reset.
        position.Offset = position.Epoch < LeaderEpochs.FirstOf(topic, position.Number)
            ? LeaderEpochs.EndOf(topic, position.Number, position.Epoch)
            : Math.Max(machine.GetStatus(position.Id).NextOffset, topic.FirstOffsetOf(position.Number));
    }

    private sealed class Position(int number, int epoch) : RequestedPartition(number)
    {
        public int Epoch => epoch;
    }
}
