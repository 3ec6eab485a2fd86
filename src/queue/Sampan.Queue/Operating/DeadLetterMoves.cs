using Sampan.Queue.Catalog;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Machine.Records;
using Sampan.Queue.Machine.Uploads;
using Sampan.Queue.Records;

namespace Sampan.Queue.Operating;

/// <summary>Retries and deletes the dead letters of one topic.</summary>
internal sealed class DeadLetterMoves(RegionAccess queue, Topic dead)
{
    /// <summary>Why <see cref="TryRemoveAsync"/> has returned false.</summary>
    public const string Gone = "Nothing was changed: this dead letter is no longer at that position. Another action "
        + "has removed it, or has given it a new offset";

    /// <summary>Moves these letters of a partition to the topic for retries.</summary>
    public async Task RetryAsync(PartitionStatus letters, Topic retry)
    {
        while (letters.StartOffset < letters.EndOffset)
        {
            var end = await CopyAsync(letters, retry).ConfigureAwait(false);
            if (!await TryMoveAsync(letters with { EndOffset = end }, []).ConfigureAwait(false))
            {
                // Another retry does no harm. But letters that have moved to the end would count as sent.
                var now = (await queue.ReadStatusesAsync(dead).ConfigureAwait(false))[letters.Partition.Number];
                end = now.EndOffset == letters.EndOffset && now.StartOffset > letters.StartOffset
                    ? now.StartOffset
                    : throw ChangedMeanwhile();
            }

            letters = letters with { StartOffset = end };
        }
    }

    // Copies the first messages of a partition, and returns the offset after them. If this is interrupted and repeated,
    // the targets skip the messages that they have.
    private async Task<long> CopyAsync(PartitionStatus source, Topic retry)
    {
        var (first, end) = await ReadFirstAsync(source).ConfigureAwait(false);
        if (first is [{ SizeBytes: > BatchWriter.MessageBytesMax } large])
        {
            await UploadAsync(source.Partition, large, retry, KeyPartitions.Of(large, retry.Partitions))
                .ConfigureAwait(false);
            return end;
        }

        var messages = first
            .Select(message => (new PartitionId(retry.Id, KeyPartitions.Of(message, retry.Partitions)), message));
        var deliveries = DelayedDelivery.Of(source.Partition, messages, target => new(retry.Regions[target.Number]));
        foreach (var delivery in deliveries)
        {
            while (!delivery.IsComplete)
            {
                var results = await queue.ProposeAsync(delivery.Region.Value, delivery.Plan()).ConfigureAwait(false);
                delivery.Accept(results.Span);
            }

            if (delivery.Discarded > 0)
            {
                throw new CommandException($"The topic {retry.Name} was deleted. The remaining dead letters were kept");
            }
        }

        return end;
    }

    /// <summary>Returns the position of the only dead letter with an ID.</summary>
    public async Task<(int Partition, long Offset)> FindOnlyAsync(string id)
    {
        const int ShownMax = 10;
        var search = new MessageSearch(queue, dead) { Id = id };
        var found = new List<(int Partition, long Offset)>();
        foreach (var status in await queue.ReadStatusesAsync(dead).ConfigureAwait(false))
        {
            var from = 0L;
            while (found.Count < ShownMax
                && await search.FindFirstAsync(status, from).ConfigureAwait(false) is { } letter)
            {
                found.Add((letter.Partition, letter.Message.Offset));
                from = letter.Message.Offset + 1;
            }
        }

        return found switch
        {
            [var only] => only,
            [] => throw new CommandException($"Nothing was changed: {dead.Name} has no dead letter with this ID"),
            _ => throw new CommandException(
                "Nothing was changed: several dead letters have this ID. Choose one with --position: "
                + string.Join(", ", found.Select(one => $"{one.Partition}/{one.Offset}"))),
        };
    }

    /// <summary>
    /// Removes the dead letter at a position, after copying it to a topic for retries, if any. Returns false and
    /// changes nothing if the position has no letter with this ID. A letter that moves never returns to an offset.
    /// </summary>
    /// <remarks>
    /// A partition can only lose its first messages, so all others move to its end, in their order. Each move is
    /// atomic, so an interruption loses nothing. The letter must be the first one when it is copied, because its target
    /// then refuses all lower offsets as duplicates.
    /// </remarks>
    public async Task<bool> TryRemoveAsync(int partition, long offset, string id, Topic? retry)
    {
        var status = (await queue.ReadStatusesAsync(dead).ConfigureAwait(false)).ElementAtOrDefault(partition);
        if (await new MessageSearch(queue, dead).FindAtAsync(status, offset, id).ConfigureAwait(false) is null)
        {
            return false;
        }

        // A letter that cannot move must be found before the order has changed.
        var end = offset == status.StartOffset ? offset : status.EndOffset;
        for (var rest = status with { EndOffset = end }; rest.StartOffset < end;)
        {
            var (messages, next) = await ReadFirstAsync(rest).ConfigureAwait(false);
            if (messages is [{ SizeBytes: > BatchWriter.MessageBytesMax } other] && other.Offset != offset)
            {
                RequireRoom(other, dead);
            }

            rest = rest with { StartOffset = next };
        }

        var letter = status with { StartOffset = offset, EndOffset = offset + 1 };
        if (retry is not null && (await ReadFirstAsync(letter).ConfigureAwait(false)).Messages
            is [{ SizeBytes: > BatchWriter.MessageBytesMax } large])
        {
            RequireRoom(large, retry);
        }

        await MoveToEndAsync(status with { EndOffset = offset }).ConfigureAwait(false);
        if (retry is not null)
        {
            await CopyAsync(letter, retry).ConfigureAwait(false);
        }

        await ReplaceAsync(letter, []).ConfigureAwait(false);
        await MoveToEndAsync(status with { StartOffset = offset + 1, EndOffset = end }).ConfigureAwait(false);
        return true;
    }

    private async Task MoveToEndAsync(PartitionStatus rest)
    {
        while (rest.StartOffset < rest.EndOffset)
        {
            var (messages, end) = await ReadFirstAsync(rest).ConfigureAwait(false);
            await ReplaceAsync(rest with { EndOffset = end }, messages).ConfigureAwait(false);
            rest = rest with { StartOffset = end };
        }
    }

    // Deletes the first offsets of a partition, and appends these messages to it.
    private async Task ReplaceAsync(PartitionStatus first, List<BatchMessage> messages)
    {
        var id = first.Partition;
        if (messages is [{ SizeBytes: > BatchWriter.MessageBytesMax } large])
        {
            // After an interruption, this letter exists twice until the command is repeated.
            await UploadAsync(id, large, dead, id.Number).ConfigureAwait(false);
            messages = [];
        }

        if (!await TryMoveAsync(first, messages).ConfigureAwait(false))
        {
            throw ChangedMeanwhile();
        }
    }

    private async Task<bool> TryMoveAsync(PartitionStatus first, List<BatchMessage> messages)
    {
        var id = first.Partition;
        PartitionBatch[] batches =
            messages is [var one, ..] ? [new(id, BatchWriter.Write(messages, one.Timestamp))] : [];
        var command = QueueCommands.Move(id, first.StartOffset, first.EndOffset, batches);
        var result = await queue.ProposeAsync(dead.Regions[id.Number], command).ConfigureAwait(false);
        return QueueCommands.ResultAt(result.Span, 0).Outcome == QueueOutcome.Done;
    }

    private CommandException ChangedMeanwhile() => new(
        $"Another command has changed {dead.Name} meanwhile, so this one stopped. Look at its letters again: some of "
        + "them may have been retried already");

    private static void RequireRoom(in BatchMessage letter, Topic target)
    {
        if (BatchWriter.Write([letter], letter.Timestamp).Length is var bytes && bytes > target.BatchBytesMax)
        {
            throw new CommandException(
                $"The dead letter at offset {letter.Offset} has {bytes} bytes without compression, and "
                + $"max.message.bytes of {target.Name} is {target.BatchBytesMax}. Raise it with `sampan topics set`. "
                + "This and the remaining dead letters were kept");
        }
    }

    // Copies a letter that is too large for one command. A repeated call stores nothing.
    private async Task UploadAsync(PartitionId source, BatchMessage letter, Topic target, int number)
    {
        RequireRoom(letter, target);
        var batch = BatchWriter.Write([letter], letter.Timestamp);
        var upload = new BatchUpload(new PartitionId(target.Id, number), batch) { Source = (source, letter.Offset) };
        while (upload.Result is null)
        {
            var result = await queue.ProposeAsync(target.Regions[number], upload.Plan().First()).ConfigureAwait(false);
            upload.Accept(result.Span);
        }

        if (upload.Result is { Outcome: not (QueueOutcome.Done or QueueOutcome.Duplicate) and var outcome })
        {
            throw new CommandException(
                $"{target.Name} did not accept a dead letter ({outcome}). It and the remaining dead letters were kept");
        }
    }

    // Returns as many messages as fit into one command, or a large one, and the offset after them.
    private async Task<(List<BatchMessage> Messages, long End)> ReadFirstAsync(PartitionStatus source)
    {
        var (next, batches) = await queue.ReadBatchesAsync(dead, source.Partition.Number, source.StartOffset)
            .ConfigureAwait(false);
        var leaving = new LeavingMessages(source.StartOffset, Decompression.For(dead.BatchBytesMax));
        foreach (var batch in BatchParser.Split(batches))
        {
            if (!leaving.TryAdd(batch))
            {
                break;
            }
        }

        if (leaving.TooLarge is { } large)
        {
            return large.Offset < source.EndOffset ? ([large], large.Offset + 1) : ([], source.EndOffset);
        }

        if (leaving.Discarded > 0)
        {
            throw new CommandException(
                $"Partition {source.Partition.Number} of {dead.Name} has a dead letter that is damaged or too large "
                + "to move. It and the remaining dead letters were kept");
        }

        return (
            leaving.Messages.FindAll(message => message.Offset < source.EndOffset),
            Math.Min(leaving.IsEmpty ? next : leaving.EndOffset, source.EndOffset));
    }
}
