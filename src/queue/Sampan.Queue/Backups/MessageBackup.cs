using Sampan.Base;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Queue.Catalog;
using Sampan.Queue.Delays;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Machine.State;
using Sampan.Regions.Backups;

namespace Sampan.Queue.Backups;

/// <summary>
/// Saves the files of partitions. A file only grows and is equal on all replicas, so its length and CRC freeze it, and
/// any member can send it later.
/// </summary>
/// <remarks>
/// A backup of all messages reads the queue before and after the keys are frozen. If both readings are equal, the queue
/// had this state at the time of the keys (I-100). Any other backup reads the queue once, after the keys, and omits
/// what is unavailable, so that the queue never prevents a backup of the keys.
/// </remarks>
internal sealed class MessageBackup(
    QueueStore queue, StoreHost host, IBackupSources server, bool hasAll, CancellationToken cancellation)
    : IMessageBackup
{
    private static readonly TimeSpan _renewal = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _partTimeout = TimeSpan.FromSeconds(20);

    private readonly ulong _id = host.NextRandom();
    private readonly SortedDictionary<string, string> _omitted = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _renewing = Task.CompletedTask;
    private Reading _frozen = new([], [], []);

    // The members that have answered, beginning with the best source of files.
    private ulong[] _members = [];
    private int _attempts;

    /// <inheritdoc/>
    public async Task<bool> TryFreezeAsync(Func<Task<bool>> tryFreezeKeys)
    {
        if (!await (hasAll ? TryFreezeAllAsync(tryFreezeKeys) : tryFreezeKeys()).ConfigureAwait(false))
        {
            return false;
        }

        Topic[] waiting = [.. queue.Catalog.View.Topics.Where(DeadLetters.HasWaitingMessages)];
        if (!hasAll && waiting.Length > 0)
        {
            await KeepFilesAsync().ConfigureAwait(false);
            _frozen = new(waiting, await ReadPartitionsAsync(waiting).ConfigureAwait(false), []);
        }

        _renewing = RenewAsync();
        return true;
    }

    /// <inheritdoc/>
    public async Task SendAsync(Func<FrozenPart, Task> add)
    {
        var topics = _frozen.Topics.ToDictionary(topic => topic.Id);
        foreach (var partition in _frozen.Partitions)
        {
            if (await TrySendAsync(topics[partition.Id.Topic], partition, add).ConfigureAwait(false))
            {
                await add(FrozenPart.Of(ArchiveRecordKind.Partition, SavedPartitions.Encode([partition])))
                    .ConfigureAwait(false);
            }
        }

        await EndAsync().ConfigureAwait(false);
        var others = hasAll ? [] : queue.Catalog.View.Topics.Where(topic => !DeadLetters.HasWaitingMessages(topic));
        var reads = others.SelectMany(topic => topic.Regions).Distinct().Select(ReadEndsAsync);
        foreach (var end in (await Task.WhenAll(reads).ConfigureAwait(false)).SelectMany(ends => ends))
        {
            await add(FrozenPart.Of(ArchiveRecordKind.Partition, SavedPartitions.Encode([end]))).ConfigureAwait(false);
        }

        foreach (var group in _frozen.Groups)
        {
            await add(FrozenPart.Of(ArchiveRecordKind.Offsets, group.Encode())).ConfigureAwait(false);
        }

        await add(FrozenPart.Of(ArchiveRecordKind.Omissions, SavedMessages.EncodeOmissions(_omitted)))
            .ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task EndAsync()
    {
        if (_ended.TrySetResult())
        {
            await _renewing.ConfigureAwait(false);
            await AskAsync(_members, keepsFiles: false).ConfigureAwait(false);
        }
    }

    private async Task<bool> TryFreezeAllAsync(Func<Task<bool>> tryFreezeKeys)
    {
        // No write waits for a region that hibernates or has no leader.
        await KeepFilesAsync().ConfigureAwait(false);
        await ReadAllAsync().ConfigureAwait(false);
        try
        {
            await AskAsync(_members, pauseSeconds: ++_attempts).ConfigureAwait(false);
            _frozen = await ReadAllAsync().ConfigureAwait(false);
            return await tryFreezeKeys().ConfigureAwait(false)
                && _frozen.Matches(await ReadAllAsync().ConfigureAwait(false));
        }
        finally
        {
            await AskAsync(_members).ConfigureAwait(false);
        }
    }

    private async Task KeepFilesAsync()
    {
        var members = queue.Catalog.Status?.Configuration.Members.ToArray().Select(member => member.Store.Value) ?? [];
        _members = [.. members.Where(queue.IsConnected)];
        var answers = await AskAsync(_members).ConfigureAwait(false);
        _members = [.. answers.Keys.OrderBy(member => member != queue.StoreId)];
    }

    private async Task RenewAsync()
    {
        for (var members = _members; !_ended.Task.IsCompleted;)
        {
            await ChangeSignal.WaitAsync(_ended.Task, _renewal, queue.Time, CancellationToken.None)
                .ConfigureAwait(false);
            await AskAsync(_ended.Task.IsCompleted ? [] : members).ConfigureAwait(false);
        }
    }

    // A canceled backup must still end its pause.
    private Task<Dictionary<ulong, byte[]>> AskAsync(ulong[] members, bool keepsFiles = true, int pauseSeconds = 0) =>
        host.Questions.AskAsync(
            members, Question.Backup, BackupHolds.Encode(_id, keepsFiles, pauseSeconds), CancellationToken.None);

    private async Task<Reading> ReadAllAsync()
    {
        if (!await server.HasGroupAsync(CatalogAccess.Id, cancellation).ConfigureAwait(false))
        {
            return new([], [], []);
        }

        var (topics, groups) = await queue.Catalog.ReadAsync(
            state => (state.Topics.Values.ToArray(), SavedGroup.CopyAll(state)),
            ReadConsistency.Linearizable,
            cancellation).ConfigureAwait(false);
        return new(topics, await ReadPartitionsAsync(topics).ConfigureAwait(false), groups);
    }

    private async Task<List<Partition>> ReadPartitionsAsync(Topic[] topics)
    {
        var reads = topics.SelectMany(topic => topic.Regions.Distinct(), (topic, region) => (topic, region))
            .GroupBy(one => new GroupId(one.region), one => one.topic)
            .Select(region => (region, ReadRegionAsync(region.Key, [.. region.Select(topic => topic.Id)]))).ToArray();
        var partitions = new List<Partition>();
        foreach (var (region, read) in reads)
        {
            try
            {
                partitions.AddRange(await read.ConfigureAwait(false));
            }
            catch (RaftException failure)
            {
                var reason = $"region {RegionNumber.NameOf(RegionNumber.Of(region.Key))} "
                    + (failure.Code == RaftErrorCode.ReadFailed
                        ? "is on members with another release"
                        : $"is unavailable ({failure.Message})");
                region.ToList().ForEach(topic => Omit(topic, reason));
            }
        }

        return partitions;
    }

    private async Task<Partition[]> ReadRegionAsync(GroupId region, long[] topics)
    {
        var answer = await queue.QueryAsync(region, SavedPartitions.Query(topics), cancellation).ConfigureAwait(false);
        return SavedPartitions.Decode(answer.Span)
            ?? throw new RaftException(RaftErrorCode.ReadFailed, RequestOutcome.NotApplied, "its format is unknown");
    }

    // Returns a partition without messages for each one whose messages are not saved, so that its offsets continue.
    private async Task<Partition[]> ReadEndsAsync(ulong region)
    {
        try
        {
            return
            [
                .. from status in await queue.ReadStatusesAsync(new GroupId(region), cancellation).ConfigureAwait(false)
                   let topic = queue.Catalog.View.FindTopic(status.Partition.Topic)
                   where topic is not null && !DeadLetters.HasWaitingMessages(topic)
                   select Partition.EmptyAt(status.Partition, status.EndOffset),
            ];
        }
        catch (RaftException)
        {
            // These partitions begin again at their first offsets.
            return [];
        }
    }

    private void Omit(Topic topic, string reason) => _omitted[topic.Name] = !hasAll ? reason : throw new RaftException(
        RaftErrorCode.Unavailable,
        RequestOutcome.NotApplied,
        $"the messages of {topic.Name} cannot be saved, because {reason}: see `sampan status`, or "
        + "pass --messages=false");

    private async Task<bool> TrySendAsync(Topic topic, Partition partition, Func<FrozenPart, Task> add)
    {
        var region = topic.Regions.ElementAtOrDefault(DelayedTopic.Split(partition.Id).Number);
        foreach (var file in partition.Files)
        {
            var failed = 0;
            while (failed < _members.Length && !await TryCopyAsync(region, file, add).ConfigureAwait(false))
            {
                (_members, failed) = ([.. _members[1..], _members[0]], failed + 1);
            }

            if (failed == _members.Length)
            {
                Omit(topic, $"no member has sent an intact copy of the file {file.Name}");
                return false;
            }
        }

        return true;
    }

    // After a failure, the next source begins at position 0 again, and a restore overwrites the earlier parts.
    private async Task<bool> TryCopyAsync(ulong region, PartitionFile file, Func<FrozenPart, Task> add)
    {
        var crc = 0U;
        for (var position = 0; position < file.LengthBytes;)
        {
            var head = SavedMessages.EncodePlace(file.Name, position);
            byte[] question = [.. StoreQuestions.Encode(region), .. head];
            var answers = await host.Questions
                .AskAsync([_members[0]], Question.FilePart, question, _partTimeout, cancellation).ConfigureAwait(false);
            if (answers.GetValueOrDefault(_members[0]) is not { Length: > 0 } answer)
            {
                return false;
            }

            var part = answer.AsMemory(0, Math.Min(answer.Length, file.LengthBytes - position));
            await add(new(ArchiveRecordKind.Messages, () => head.Length + part.Length, () => [head, part]))
                .ConfigureAwait(false);
            (crc, position) = (Crc32C.Append(crc, part.Span), position + part.Length);
        }

        return crc == file.Crc;
    }

    private sealed record Reading(Topic[] Topics, List<Partition> Partitions, SavedGroup[] Groups)
    {
        // Without an append or a trim, a partition can only have been compacted, which changes no latest value.
        public bool Matches(Reading later) => Topics.SequenceEqual(later.Topics)
            && Partitions.Select(OffsetsOf).SequenceEqual(later.Partitions.Select(OffsetsOf))
            && Groups.Length == later.Groups.Length
            && Groups.Zip(later.Groups).All(pair => pair.First.Encode().SequenceEqual(pair.Second.Encode()));

        private static (PartitionId, long, long) OffsetsOf(Partition one) => (one.Id, one.StartOffset, one.EndOffset);
    }
}
