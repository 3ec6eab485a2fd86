using Sampan.Persistence;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Transactional;

namespace Sampan.Running;

/// <summary>Reads the buckets of the index when they have due sagas, and claims these. Any thread.</summary>
/// <remarks>
/// An instance passes a saga that it does not claim, and looks at it once more after a while. If no other instance has
/// claimed it by then, the saga gets an alarm. It stays due, so a new version finds it at its start.
/// </remarks>
internal sealed class DueSagas(SagaContext context, RunningSagas running)
{
    private const int PageEntries = 16;

    // Until then, another version of the application can claim a saga.
    private const long TimeForOthersMs = 5000;
    private const long RetryMs = 1000;
    private const long FullRetryMs = 100;

    private readonly DueBuckets _passed = new(context.Schedule.Changed);

    /// <summary>The reads that are in progress.</summary>
    public TaskSet Reads { get; } = new();

    private long Now => context.Clock.Now.ToUnixTimeMilliseconds();

    /// <summary>Begins to read the buckets that are due. Returns when the next one is; null if there is none.</summary>
    public DateTimeOffset? Begin(CancellationToken stop)
    {
        var now = Now;
        if (!running.HasRoom)
        {
            return DateTimeOffset.FromUnixTimeMilliseconds(now + FullRetryMs);
        }

        foreach (var lane in (DueBuckets[])[context.Schedule, _passed])
        {
            foreach (var (bucket, cursor) in lane.Take(now))
            {
                Reads.Add(ReadAsync(lane, bucket, cursor, stop));
            }
        }

        return FindNext();
    }

    /// <summary>Returns when the next bucket is due; null if none has an entry.</summary>
    public DateTimeOffset? FindNext() => ((long?[])[context.Schedule.Next, _passed.Next]).Min() is { } next
        ? DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(next, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()))
        : null;

    /// <summary>Notes keys that the watch reports. Returns whether one of them was a whole range.</summary>
    public bool Note(IReadOnlyList<KeySpan> changed)
    {
        var hasRange = false;
        foreach (var keys in changed)
        {
            if (keys.IsOneKey)
            {
                Note(keys.From);
                continue;
            }

            hasRange = true;
            for (var bucket = 0; bucket < SagaKeys.BucketCount; bucket++)
            {
                if (keys.Overlaps(KeySpan.Prefix(context.Keys.IndexIn(bucket))))
                {
                    context.Schedule.Note(bucket, time: 0);
                }
            }
        }

        return hasRange;
    }

    // The watch does not say whether an entry was written or deleted. A read that finds nothing costs little.
    private void Note(string key)
    {
        if (context.Keys.Split(key) is not var (bucket, rest))
        {
            return;
        }

        if (rest.StartsWith("id/", StringComparison.Ordinal))
        {
            context.Waiters.Wake(rest["id/".Length..]);
        }
        else if (rest.StartsWith("due/", StringComparison.Ordinal)
            && SagaKeys.ParseEntry(rest.AsSpan("due/".Length)) is { } entry)
        {
            context.Schedule.Note(bucket, entry.Time);
        }
    }

    private async Task ReadAsync(DueBuckets lane, int bucket, DueBuckets.Cursor cursor, CancellationToken stop)
    {
        if (await Failures.OfAsync(ReadPageAsync(lane, bucket, cursor.From, stop)).ConfigureAwait(false) is { } failure)
        {
            lane.Note(bucket, cursor with { At = Now + RetryMs });
            if (!stop.IsCancellationRequested)
            {
                Log.ClaimFailed(context.Logger, context.Keys.Name, failure.Message);
            }
        }

        lane.Return(bucket);
    }

    private async Task ReadPageAsync(DueBuckets lane, int bucket, string from, CancellationToken stop)
    {
        var isLast = lane == _passed;
        var delay = isLast ? TimeForOthersMs : 0;
        var index = context.Keys.IndexIn(bucket);
        var range = new KeySpan(index + from, index + SagaKeys.TextOf(SagaKeys.Never));
        var keys = await context.Store.Storage.ScanAsync(range, PageEntries, isBack: false, stop).ConfigureAwait(false);
        var now = Now;
        List<(long Time, string Id)> due = [];
        DueBuckets.Cursor? next = keys.Count == PageEntries ? new($"{keys[^1][index.Length..]}\0", now) : null;
        foreach (var key in keys)
        {
            if (SagaKeys.ParseEntry(key.AsSpan(index.Length)) is not { } entry || SagaKeys.BucketOf(entry.Id) != bucket)
            {
                context.Store.Skip(key, "its name is not an entry of this bucket");
            }
            else if (entry.Time + delay <= now)
            {
                due.Add(entry);
            }
            else
            {
                // Later entries than the present have not been passed yet.
                next = isLast && entry.Time > now ? null : new(SagaKeys.TextOf(entry.Time), entry.Time + delay);
                break;
            }
        }

        await TakeAllAsync(bucket, due, isLast, stop).ConfigureAwait(false);
        if (next is { } cursor)
        {
            lane.Note(bucket, cursor);
        }
    }

    private async Task TakeAllAsync(int bucket, List<(long Time, string Id)> due, bool isLast, CancellationToken stop)
    {
        if (due.Count == 0)
        {
            return;
        }

        var sagas = await Task.WhenAll(due.Select(entry => context.Store.ReadAsync(entry.Id, stop)))
            .ConfigureAwait(false);

        // The cluster can be restored at any time. A mark that is read after a record is not older than that record.
        var restored = await context.ReadRestoredAsync(stop).ConfigureAwait(false);
        await Task.WhenAll(due.Zip(sagas, LookAsync)).ConfigureAwait(false);

        async Task LookAsync((long Time, string Id) entry, FoundSaga saga)
        {
            var time = SagaKeys.TextOf(entry.Time);
            var key = $"{context.Keys.IndexIn(bucket)}{time}/{entry.Id}";
            if (string.Equals(key, context.Keys.EntryOf(saga.Id, saga.Record), StringComparison.Ordinal)
                && saga.Entry is { } found)
            {
                if (await TryTakeAsync(found, restored, isLast, stop).ConfigureAwait(false))
                {
                    return;
                }
            }
            else if (isLast && (saga.Record is not null || saga.Revision == 0))
            {
                await context.Store.RepairEntryAsync(key, saga, stop).ConfigureAwait(false);
            }

            if (!isLast)
            {
                _passed.Note(bucket, new DueBuckets.Cursor(time, Now + TimeForOthersMs));
            }
        }
    }

    // Returns false if the saga is still due, because this version cannot run it.
    private async Task<bool> TryTakeAsync(SagaEntry saga, string? restored, bool isLast, CancellationToken stop)
    {
        var record = saga.Record;
        var now = context.Clock.Now;
        var obstacle = context.FindObstacle(record);
        var decision = ClaimRules.Decide(record, now, restored, hasObstacle: obstacle is not null);
        if (decision == ClaimRules.Decision.Leave && (!isLast || record.Obstacle is not null))
        {
            return false;
        }

        var isWritten = decision switch
        {
            ClaimRules.Decision.Claim => await TryClaimAsync(saga, now, stop).ConfigureAwait(false),
            ClaimRules.Decision.Pause => await TryWriteAsync(saga, ClaimRules.Pause(record, restored), stop)
                .ConfigureAwait(false),
            ClaimRules.Decision.Leave =>
                await TryRaiseAsync(saga, PlainText.Line(obstacle), stop).ConfigureAwait(false),
            _ => false,
        };
        if (!isWritten)
        {
            // A signal can have changed the record without moving its entry, which the watch then does not report.
            context.Schedule.Note(SagaKeys.BucketOf(saga.Id), SagaKeys.TimeOf(record.Due));
        }

        return true;
    }

    private async Task<bool> TryClaimAsync(SagaEntry saga, DateTimeOffset now, CancellationToken stop)
    {
        var record = saga.Record;
        if (!running.TryReserve(record))
        {
            // If only its tenant has no room, the saga lets those of other tenants pass.
            var later = record with { Due = now.AddMilliseconds(TimeForOthersMs) };
            return running.HasRoom && await TryWriteAsync(saga, later, stop).ConfigureAwait(false);
        }

        if (await running.TryClaimAsync(saga.AsFound, context.Claim(record, now), condition: null, stop)
            .ConfigureAwait(false) is null)
        {
            return false;
        }

        Report(saga);
        return true;
    }

    private async Task<bool> TryRaiseAsync(SagaEntry saga, string obstacle, CancellationToken stop)
    {
        if (!await TryWriteAsync(saga, saga.Record with { Obstacle = obstacle }, stop).ConfigureAwait(false))
        {
            return false;
        }

        Log.Unknown(context.Logger, context.Keys.Name, PlainText.Name(saga.Id), obstacle);
        return true;
    }

    private async Task<bool> TryWriteAsync(SagaEntry saga, SagaRecord next, CancellationToken stop) =>
        await context.Store.TryWriteAsync(saga.AsFound, next, stop).ConfigureAwait(false) is not null;

    private void Report(SagaEntry saga)
    {
        var record = saga.Record;
        if (record.Owner.Length > 0)
        {
            Log.TakenOver(context.Logger, context.Keys.Name, saga.Id, record.Step.Name);
        }

        if (record is { State: SagaState.Running, Failures: 0 }
            && context.Calls.FindAdded?.Invoke(record) is [_, ..] added)
        {
            Log.StepsSkipped(context.Logger, context.Keys.Name, saga.Id, string.Join(", ", added));
        }
    }
}
