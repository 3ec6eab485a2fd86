using Sampan.Base;
using Sampan.Composition;
using Sampan.Model;
using Sampan.Regions.Protocol;
using Sampan.Regions.Storage;
using Sampan.Watches;

namespace Sampan.Regions.Watches;

/// <summary>Answers a poll for a region that this store leads.</summary>
/// <remarks>
/// The region answers for the chunk of its open move too. The end of the move is a change of that chunk, after which
/// the client finds the new owner.
/// </remarks>
internal static class RegionPoll
{
    /// <summary>Waits until keys of the poll are stale, and returns them.</summary>
    public static async ValueTask<PollAnswer> RunAsync(
        GroupId group, DurableRegion region, StoreHost host, WatchPoll poll, CancellationToken cancellation)
    {
        var report = region.Report;
        if (OwnedPartOf(poll.Keys, report) is not { } owned)
        {
            var refusal = new RegionResult { Status = RegionStatus.NotHere, Region = report };
            return new PollAnswer(poll.Cursor) { Refusal = refusal.Encode() };
        }

        var journal = region.EnsureJournal(host.Polls.DrawJournal);
        var cursor = poll.Cursor;

        // The client must learn at once that it needs another poll for the rest.
        if (poll.Waits && !poll.Keys.EndsAfter(owned) && journal.TryBeginWait(owned, cursor) is { } waiter)
        {
            var committed = host.StatusOf(group)?.CommitIndex;
            try
            {
                await host.Polls.WaitAsync(group, waiter.Woken, poll.Wait, cancellation).ConfigureAwait(false);
            }
            finally
            {
                cursor = journal.EndWait(waiter);
            }

            // A leader that applies nothing does not know the changes. The client's read reports the failure.
            if (!waiter.Woken.IsCompleted && host.StatusOf(group)?.AppliedIndex < committed)
            {
                cursor = default;
            }
        }

        // A chunk may have left during the wait. Its new owner reports it as stale, so this region need not.
        if (OwnedPartOf(poll.Keys, region.Report) is not { } kept)
        {
            return new PollAnswer(poll.Cursor);
        }

        kept = kept.Within(owned);
        return journal.Read(kept, cursor) with { Rest = poll.Keys.EndsAfter(kept) ? poll.Keys.After(kept) : null };
    }

    // Returns null if the region lacks the first key.
    private static KeyRange? OwnedPartOf(in KeyRange keys, in RegionReport report) =>
        report.Range is { } range && range.Contains(keys.Start.Span) ? keys.Within(range) : null;
}
