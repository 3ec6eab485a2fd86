using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;
using Sampan.Regions.Transactions;
using Sampan.Routing;

namespace Sampan.Regions.Recovery;

/// <summary>
/// Gives all keys the values of a <see cref="RecoveryPoint"/>, after a recovery and before clients are served.
/// </summary>
/// <remarks>
/// It uses ordinary writes, so replicas of any release can later repeat the log, and no revision goes back. These
/// writes do not change the point, so the rewind can begin again after any failure.
/// </remarks>
internal sealed class PointRewind(
    UndoStorage storage, RecoveryPoint point, Func<GroupId, RegionClient> open, TimeProvider time)
{
    private const int OperationBytes = 32, StepsMax = 100;

    private readonly UnfinishedWrites _unfinished = new();

    /// <summary>The size of a command, which can exceed it by one key.</summary>
    public required int CommandBytes { get; init; }

    /// <summary>Rewinds the regions, which this store leads, and which have each key once.</summary>
    public async Task RunAsync(IEnumerable<(GroupId Region, KeyRange Keys)> owners, CancellationToken cancellation)
    {
        foreach (var mark in point.Marks)
        {
            FoundKey[] rows = [.. storage.ReadRows(mark).Select(row => new FoundKey(default, 0, row))];
            var page = Task.FromResult(new RegionResult { Status = RegionStatus.Done, Found = rows });
            await _unfinished.ReadAsync(point.Backup, _ => page).ConfigureAwait(false);
        }

        foreach (var (region, keys) in owners)
        {
            var client = open(region);
            await DropIntentsAsync(client, cancellation).ConfigureAwait(false);
            foreach (var mark in point.Marks.Where(mark => mark.Keys.Overlaps(keys)))
            {
                for (KeyRange? rest = keys.Within(mark.Keys); Skip(region, mark, rest) is { } range;)
                {
                    cancellation.ThrowIfCancellationRequested();
                    var (writes, done) = Compare(region, mark, range);
                    await WriteAsync(client, writes, cancellation).ConfigureAwait(false);
                    rest = range.Without(done);
                }
            }
        }
    }

    private static async Task DropIntentsAsync(RegionClient region, CancellationToken cancellation)
    {
        var now = new UnfinishedWrites();
        await now.ReadAsync(
            backup: 0, query => region.ReadAsync(query, ReadConsistency.Linearizable, cancellation).AsTask())
            .ConfigureAwait(false);
        foreach (var rows in now.Rows.Where(row => !row.IsRecord).Chunk(StepsMax))
        {
            await Task.WhenAll(
                from row in rows
                let step = new TransactionStep(TransactionStepKind.Resolve, row.Id) { Keys = [row.Key] }
                select RequireDoneAsync(region.StepAsync(step.Encode(), step.Command, cancellation)))
                .ConfigureAwait(false);
        }
    }

    private async Task WriteAsync(RegionClient region, List<WriteOperation> writes, CancellationToken cancellation)
    {
        var (command, bytes) = (new List<WriteOperation>(), 0);
        foreach (var write in writes)
        {
            var size = OperationBytes + write.Key.Length + write.Operand.Length;
            if (command.Count == RegionLimits.OperationsMax || bytes + size > CommandBytes)
            {
                await SendAsync().ConfigureAwait(false);
            }

            command.Add(write);
            bytes += size;
        }

        await SendAsync().ConfigureAwait(false);

        Task SendAsync()
        {
            WriteOperation[] all = [.. command];
            (command, bytes) = ([], 0);
            return all is [] ? Task.CompletedTask : RequireDoneAsync(region.WriteAsync(all, cancellation));
        }
    }

    private static async Task RequireDoneAsync(ValueTask<RegionResult> request)
    {
        if (await request.ConfigureAwait(false) is { Status: not RegionStatus.Done and var status })
        {
            throw new RaftException(
                RaftErrorCode.Busy, RequestOutcome.NotApplied, $"a region refused a value of the point: {status}");
        }
    }

    private static KeyRange RangeOf(RegionResult page, in KeyRange keys) =>
        page.Next is { } next ? KeyRange.Between(keys.Start, next) : keys;

    // Omits the first keys if they are as at the point, so the time of a recovery does not depend on the size of data.
    private KeyRange? Skip(GroupId owner, RegionMark mark, KeyRange? rest)
    {
        if (rest is not { } keys || owner != mark.Region)
        {
            return rest;
        }

        var first = _unfinished.FindCommitted(keys).Select(intent => intent.Key.ToArray())
            .Append(storage.FindChanged(mark, keys)).OfType<byte[]>().Min(new ByteOrder());
        return first is null ? null : keys.Within(KeyRange.From(first));
    }

    // Appends can have made a value larger than any command.
    private IEnumerable<WriteOperation> Restore(FoundKey old, long nowTicks)
    {
        var life = old.ExpiresTicks == 0 ? 0 : Math.Min(
            ((old.ExpiresTicks - nowTicks) / TimeSpan.TicksPerMillisecond) + 1, RegionLimits.LifeMillisecondsMax);
        yield return WriteOperation.Put(old.Key, Part(0)) with { LifeMilliseconds = life };
        for (var start = CommandBytes; start < old.Value.Length; start += CommandBytes)
        {
            yield return WriteOperation.Append(old.Key, Part(start)) with { LifeMilliseconds = life };
        }

        ReadOnlyMemory<byte> Part(int start) => old.Value[start..Math.Min(start + CommandBytes, old.Value.Length)];
    }

    // Returns the writes for the first keys of a range, and these keys.
    private (List<WriteOperation> Writes, KeyRange Keys) Compare(GroupId owner, RegionMark mark, KeyRange keys)
    {
        var present = storage.ReadPage(owner, mark: null, keys);
        keys = RangeOf(present, keys);
        var past = storage.ReadPage(mark.Region, mark, keys);
        keys = RangeOf(past, keys);
        FoundKey[] alive = [.. past.Found.Where(found => !HasExpired(found, mark.TimeTicks))];
        var wanted = _unfinished.Resolve(new RegionResult { Status = RegionStatus.Done, Found = alive }, keys).Found;

        var now = time.GetUtcNow().UtcTicks;
        var others = present.Found.Where(found => keys.Contains(found.Key.Span))
            .ToDictionary(found => found.Key, new ByteEquality());
        var writes = new List<WriteOperation>();
        foreach (var old in wanted.Where(found => !HasExpired(found, now)))
        {
            if (!others.Remove(old.Key, out var found) || found.ExpiresTicks != old.ExpiresTicks
                || !found.Value.Span.SequenceEqual(old.Value.Span))
            {
                writes.AddRange(Restore(old, now));
            }
        }

        writes.AddRange(
            from found in present.Found where others.ContainsKey(found.Key) select WriteOperation.Delete(found.Key));
        return (writes, keys);

        static bool HasExpired(in FoundKey found, long ticks) => found.ExpiresTicks != 0 && found.ExpiresTicks <= ticks;
    }
}
